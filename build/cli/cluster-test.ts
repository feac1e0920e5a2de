import type { Command } from 'commander';
import { runChecks } from '../docker/checks/run-checks.ts';
import { CHECKS, checksNamed, GROUPS } from '../docker/checks/table.ts';
import { findEngine } from '../docker/engine.ts';
import { OperatorError } from '../errors.ts';
import { COMMAND, thisMachine } from '../host.ts';
import { named } from './cluster-name.ts';
import { countOf, progressLine, reportAsJson, reportAsText } from './cluster-test-view.ts';
import type { Context } from './context.ts';

interface TestFlags {
  readonly name: string;
  readonly only?: string;
}

/** To start a stopped node, heal a cut, and let a new node leave. */
const UNDO_MS = 120_000;

export function addClusterTest(family: Command, context: Context): void {
  named(family.command('test'))
    .description(`run ${CHECKS.length} checks on a running quick cluster, and explain each failure`)
    .option('--only <word>', 'run only some checks: a node, a group or one id')
    .addHelpText(
      'after',
      `
Some checks stop, isolate or add a node. They restore the cluster afterwards, even after Ctrl-C.
The exit code is 7 if a check failed. Skipped checks do not count as failed.

For --only:
  a node      node1 to node5
  a group     ${GROUPS.slice(0, 6).join(', ')},
              ${GROUPS.slice(6).join(', ')}
  one check   its id: wireguard.node1, cluster.election; failures and --json show it

Examples:
  ${COMMAND} cluster test
  ${COMMAND} cluster test --only node3
  ${COMMAND} cluster test --only slurm
  ${COMMAND} cluster test --only cluster.election
  ${COMMAND} --json cluster test
`,
    )
    .action((flags: TestFlags) => test(context, flags));
}

async function test(context: Context, { name, only }: TestFlags): Promise<void> {
  const checks = only === undefined ? undefined : checksNamed(only);
  if (checks?.length === 0) {
    throw new OperatorError({
      code: 'flag.invalid',
      message: `invalid value for --only: "${only}"`,
      fix: `use a node (node1), a group (${GROUPS.join(', ')}) or an id (cluster.election)`,
    });
  }
  const engine = await findEngine(thisMachine.environment(), context.signal);
  context.stopWithin(UNDO_MS);
  const results = await runChecks(engine, name, checks, {
    signal: context.signal,
    onResult: (result, position, all) => context.note(progressLine(result, position, all)),
  });
  context.answer(reportAsJson(name, results), () => reportAsText(results));
  if (countOf(results).failed > 0) context.exitWith('boot');
}
