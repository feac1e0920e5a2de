import { InvalidArgumentError } from 'commander';
import { loadDefinition } from '../definition/load.ts';
import { COMMAND, clock } from '../host.ts';
import { FACTS_SCRIPT, factsIn } from '../rollout/facts.ts';
import { groupedOutputs } from '../rollout/outputs.ts';
import { notesOn, prospectOf } from '../rollout/readiness.ts';
import { statusOf } from '../rollout/until-ready.ts';
import type { Context, Register } from './context.ts';
import { addAdoption } from './rollout-adopt.ts';
import { addAgentUpdate } from './rollout-agent.ts';
import { type EachFlags, onMachines, overMachines } from './rollout-each.ts';
import { addInstall } from './rollout-install.ts';
import { addOffers } from './rollout-offers.ts';
import { addUpgrade } from './rollout-upgrade.ts';
import { checkAsText, statusAsText } from './rollout-view.ts';

/** Of what only looks: a machine that hangs is given up. */
const LOOK_LIMIT_MS = 60_000;

export const registerRollout: Register = (program, context) => {
  const family = program
    .command('rollout')
    .description('manage the machines in machines.yaml over SSH')
    .addHelpText(
      'after',
      `
Examples:
  ${COMMAND} rollout check                          show the machines; changes nothing
  ${COMMAND} rollout run -- uname -r                run a command on all of them
  ${COMMAND} rollout run --only rack-1 --root -- apt-get update
  ${COMMAND} rollout status                         show the nodes and their cluster
  ${COMMAND} rollout settings node.yaml --only rack-1
  ${COMMAND} rollout upgrade dist/lab-debian-13-amd64-upgrade --check
  ${COMMAND} rollout adopt --check                  show what adopt would change
  ${COMMAND} rollout install lab.iso --check        show which disk the image would replace

docs/guides/machines.md shows how to write machines.yaml.
`,
    );
  overMachines(family.command('check'))
    .description("show each machine's hardware, system and problems, without changing anything")
    .action((flags: EachFlags) => check(context, flags));
  overMachines(family.command('run'))
    .description('run a command on each machine and group identical output')
    .argument('<command...>', 'after --')
    .option('--root', 'run the command as root, with sudo')
    .option('--timeout <seconds>', 'stop the command after this time', seconds)
    .action((command: string[], flags: RunFlags) => run(context, command, flags));
  overMachines(family.command('status'))
    .description('show the state of each node and of its cluster')
    .action((flags: EachFlags) => status(context, flags));
  addOffers(family, context);
  addAgentUpdate(family, context);
  addUpgrade(family, context);
  addAdoption(family, context);
  addInstall(family, context);
};

interface RunFlags extends EachFlags {
  readonly root?: true;
  readonly timeout?: number;
}

function seconds(text: string): number {
  if (/^[1-9]\d{0,5}$/.test(text)) return Number(text);
  throw new InvalidArgumentError('expected a whole number of seconds above 0.');
}

async function check(context: Context, flags: EachFlags): Promise<void> {
  const { node } = await loadDefinition(context.globals().definition);
  const program = { script: FACTS_SCRIPT, whenAlone: 'end' } as const;
  await onMachines(context, flags, {
    work: async (ssh, machine) => {
      const { stdout } = await ssh.run(machine, program, { timeoutMs: LOOK_LIMIT_MS });
      const nowSeconds = Math.floor(clock.wallClock().getTime() / 1000);
      return factsIn(stdout, { nowSeconds, meshRange: node.mesh.range });
    },
    say: ({ system }) => system,
    document: (facts) => ({ ...facts, notes: notesOn(facts), prospect: prospectOf(facts) }),
    text: checkAsText,
  });
}

async function run(context: Context, command: readonly string[], flags: RunFlags): Promise<void> {
  const program = { script: 'exec "$@"', args: command, whenAlone: 'end' } as const;
  await onMachines(context, flags, {
    work: (ssh, machine, onLine) =>
      ssh.run(machine, program, {
        onLine,
        asRoot: flags.root === true,
        timeoutMs: flags.timeout === undefined ? undefined : flags.timeout * 1000,
      }),
    say: ({ exitCode }) => (exitCode === 0 ? '' : `exit code ${exitCode}`),
    text: (answers) =>
      groupedOutputs(
        answers.map(({ name, value }) => ({
          name,
          exitCode: value.exitCode,
          text: `${value.stdout}${value.stderr}`,
        })),
      ),
    failed: ({ exitCode }) => exitCode !== 0,
  });
}

async function status(context: Context, flags: EachFlags): Promise<void> {
  await onMachines(context, flags, {
    work: statusOf,
    say: ({ state }) => state,
    text: statusAsText,
  });
}
