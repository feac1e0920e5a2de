import { Command, CommanderError } from 'commander';
import { buildId } from '../../bin/build-id.mjs';
import manifest from '../../package.json' with { type: 'json' };
import {
  describeError,
  EXIT_CODES,
  type ExitName,
  errorAsJson,
  exitCodeOf,
  OperatorError,
} from '../errors.ts';
import { COMMAND, clock, interrupted, withManual } from '../host.ts';
import { showSteps, silentProgress } from '../progress.ts';
import { secretIn } from '../secrets.ts';
import { registerAgent } from './agent.ts';
import { registerBoot } from './boot.ts';
import { registerCache } from './cache.ts';
import { registerClean } from './clean.ts';
import { registerCluster } from './cluster.ts';
import type { Context, GlobalOptions, Register } from './context.ts';
import { registerDoctor } from './doctor.ts';
import { registerFlash } from './flash.ts';
import { registerImage } from './image.ts';
import { registerInit } from './init.ts';
import { listenForStop } from './interrupt.ts';
import { registerSignKey } from './key.ts';
import { registerOutdated } from './outdated.ts';
import { registerPlan } from './plan.ts';
import { registerCompletion, registerManual } from './reference.ts';
import { registerRelease } from './release.ts';
import { registerRender } from './render.ts';
import { registerRollout } from './rollout.ts';
import { registerSchema } from './schema.ts';
import { registerSeed } from './seed.ts';
import { registerSign } from './sign.ts';
import { registerVerify } from './verify.ts';

/** The commands, in the order of `--help`. */
const COMMANDS: readonly Register[] = [
  registerInit,
  registerPlan,
  registerRender,
  registerImage,
  registerSeed,
  registerFlash,
  registerBoot,
  registerCluster,
  registerRollout,
  registerOutdated,
  registerSignKey,
  registerSign,
  registerVerify,
  registerRelease,
  registerAgent,
  registerDoctor,
  registerCache,
  registerSchema,
  registerClean,
  registerCompletion,
  registerManual,
];

/** Where a run's words go. */
export interface Output {
  readonly stdout: (text: string) => void;
  readonly stderr: (text: string) => void;
}

/**
 * Run one command line to its end.
 *
 * With --json, stdout gets exactly one JSON document: the command's result, or `{ "event": "error", "error": ... }`
 * on one line; `image` writes lines of events, of which these are the last. Without it, results are text on stdout and
 * errors are text on stderr.
 *
 * @returns the exit code
 */
export async function runProgram(args: readonly string[], output: Output = terminal): Promise<number> {
  const stop = listenForStop(clock.monotonicMs, (line) => output.stderr(`${line}\n`));
  let exit: ExitName = 'ok';
  const exitWith = (name: ExitName) => {
    exit = name;
  };
  try {
    assertNoSecret(args);
    await makeProgram({ ...output, signal: stop.signal, stopWithin: stop.allow, exitWith }).parseAsync(args, {
      from: 'user',
    });
    return EXIT_CODES[exit].code;
  } catch (thrown) {
    const error = errorOf(thrown, stop.signal);
    if (error === undefined) return EXIT_CODES.ok.code;
    if (wantsJson(args)) output.stdout(`${JSON.stringify({ event: 'error', error: errorAsJson(error) })}\n`);
    else output.stderr(`${withManual(describeError(error))}\n`);
    return exitCodeOf(error);
  } finally {
    stop.end();
  }
}

/**
 * Every user of a machine sees the arguments of all programs, and messages repeat them.
 *
 * @throws OperatorError `usage.secret`
 */
function assertNoSecret(args: readonly string[]): void {
  for (const arg of ownArguments(args)) {
    const value = arg.replace(/^--[\w-]+=/, '');
    const secret = /\w=\w/.test(value) ? undefined : secretIn(Buffer.from(value));
    if (secret === undefined) continue;
    throw new OperatorError({
      code: 'usage.secret',
      message: `an argument is ${secret}: pass a file instead, because other users of this machine can read command lines`,
      fix: 'save it in a file that only you can read (umask 077), and remove it from your shell history',
    });
  }
}

/** The program with all its commands. Parsing a command line runs one. */
export function makeProgram(
  output: Output & Pick<Context, 'signal' | 'stopWithin' | 'exitWith'>,
  commands: readonly Register[] = COMMANDS,
): Command {
  const program = new Command('clusteros-build')
    .description('Build and boot an image that turns machines into a cluster')
    .option('--version', 'print the version and the build id')
    // Not .version(): the id takes a read of all sources.
    .on('option:version', () => {
      output.stdout(`${manifest.version}+${buildId()}\n`);
      throw new CommanderError(0, 'commander.version', '');
    })
    .option(
      '--definition <file>',
      'the definition (default: cluster.yaml in this folder, else the built-in one)',
    )
    .option(
      '--json',
      'print the result or {"error": ...} as one JSON document on stdout; image and rollout print one event per line',
      false,
    )
    .helpOption('-h, --help', 'show help')
    .configureHelp({ showGlobalOptions: true })
    .configureOutput({
      writeOut: (help) => output.stdout(withManual(help)),
      writeErr: output.stderr,
      outputError: () => {},
    })
    .exitOverride()
    .addHelpText('after', helpEpilogue());
  const context: Context = {
    signal: output.signal,
    stopWithin: output.stopWithin,
    exitWith: output.exitWith,
    globals: () => program.opts<GlobalOptions>(),
    answer: (document, text) => {
      const asJson = program.opts<GlobalOptions>().json;
      output.stdout(`${asJson ? JSON.stringify(document, undefined, 2) : text().trimEnd()}\n`);
    },
    emit: (event) => {
      if (program.opts<GlobalOptions>().json) output.stdout(`${JSON.stringify(event)}\n`);
    },
    note: (line) => output.stderr(`${line}\n`),
    showSteps: (work) =>
      program.opts<GlobalOptions>().json ? work(silentProgress) : showSteps(work, output),
  };
  for (const register of commands) register(program, context);
  return program;
}

/** What was thrown as an error to report; undefined when commander only wanted to leave after --help. */
function errorOf(thrown: unknown, signal: AbortSignal): unknown {
  // Whatever fails after a stop was asked for fails because of it.
  if (signal.aborted)
    return thrown instanceof OperatorError && thrown.exit === 'interrupted' ? thrown : interrupted(thrown);
  if (!(thrown instanceof CommanderError)) return thrown;
  if (thrown.exitCode === 0) return undefined;
  const [message = '', ...hints] = thrown.message.replace(/^error: /, '').split('\n');
  return new OperatorError({
    code: 'usage',
    message:
      thrown.code === 'commander.help'
        ? 'no command given'
        : `${message}${hints.length > 0 ? ` ${hints.join(' ')}` : ''}`,
    fix: `see: ${COMMAND} --help`,
  });
}

function wantsJson(args: readonly string[]): boolean {
  return ownArguments(args).includes('--json');
}

/** What follows `--` is another program's. */
function ownArguments(args: readonly string[]): readonly string[] {
  const end = args.indexOf('--');
  return args.slice(0, end === -1 ? undefined : end);
}

function helpEpilogue(): string {
  const codes = Object.values(EXIT_CODES).map(
    ({ code, meaning }) => `  ${String(code).padEnd(4)} ${meaning}`,
  );
  return `
Examples:
  ${COMMAND} init mycluster            write a definition and a cluster key
  ${COMMAND} plan                      show what would be built
  ${COMMAND} doctor --fix              install missing programs

Exit codes:
${codes.join('\n')}
`;
}

const terminal: Output = {
  stdout: (text) => void process.stdout.write(text),
  stderr: (text) => void process.stderr.write(text),
};
