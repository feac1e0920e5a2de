/** What all commands of `rollout` have in common: which machines, how many at once, and the report at the end. */

import { type Command, InvalidArgumentError } from 'commander';
import { count } from '../../agent/base/plural.ts';
import { type ExitName, errorAsJson } from '../errors.ts';
import { eventProgress } from '../events.ts';
import type { Detail, Progress } from '../progress.ts';
import { type Choice, chooseMachines } from '../rollout/choose.ts';
import { type Outcome, onEachMachine } from '../rollout/each-machine.ts';
import { INVENTORY_NAME, loadInventory } from '../rollout/inventory.ts';
import type { Machine } from '../rollout/machine.ts';
import { inOneRow, MOST_ROWS } from '../rollout/one-row.ts';
import { groupedFailures } from '../rollout/outputs.ts';
import { type Ssh, withSsh } from '../rollout/ssh.ts';
import type { Context } from './context.ts';

export interface EachFlags extends Choice {
  readonly inventory: string;
  readonly parallel: number;
}

/** The options of every command of the family. */
export function overMachines(command: Command): Command {
  return command
    .option('--inventory <file>', 'machines.yaml, an Ansible inventory or a list of hosts', INVENTORY_NAME)
    .option('--only <machine...>', 'names, hosts or groups, also ranges such as node-[01-20,25]')
    .option('--where <labels>', 'select only machines with these labels, such as rack=r1,gpu')
    .option('--parallel <n>', 'number of machines to work on in parallel', atOnce, 32);
}

function atOnce(text: string): number {
  if (/^[1-9]\d{0,2}$/.test(text)) return Number(text);
  throw new InvalidArgumentError('expected a whole number from 1 to 999.');
}

interface Verb<T> {
  readonly work: (ssh: Ssh, machine: Machine, report: (detail: Detail) => void) => Promise<T>;
  /** Beside the machine's name, when it is done. */
  readonly say: (value: T) => string;
  /** What of a result stands in the events; all of it unless given. */
  readonly document?: (value: T) => object;
  /** The result of all that answered, for a person. */
  readonly text: (answers: readonly Answer<T>[]) => string;
  /** Whether a machine that answered failed nevertheless. */
  readonly failed?: (value: T) => boolean;
}

export interface Answer<T> {
  readonly name: string;
  readonly value: T;
}

/** Do a verb on the chosen machines, and report. */
export async function onMachines<T extends object>(
  context: Context,
  flags: EachFlags,
  verb: Verb<T>,
): Promise<void> {
  const inventory = await loadInventory(flags.inventory);
  for (const note of inventory.notes ?? []) context.note(`clusteros: ${note}`);
  const machines = chooseMachines(inventory.machines, flags);
  const { signal, emit } = context;
  const document = (outcome: Outcome<T>) => ({
    machine: outcome.machine.name,
    ...(outcome.error === undefined
      ? (verb.document?.(outcome.value) ?? outcome.value)
      : { error: errorAsJson(outcome.error) }),
  });
  const all = (progress: Progress) =>
    withSsh(inventory, signal, (ssh) =>
      onEachMachine(machines, (machine, report) => verb.work(ssh, machine, report), {
        ...{ parallel: flags.parallel, signal, progress, say: verb.say },
        onOutcome: (outcome) => emit({ event: 'machine', ...document(outcome) }),
      }),
    );
  const { json } = context.globals();
  if (json) emit({ event: 'plan', machines: machines.map(({ name }) => name) });
  const shown = (progress: Progress) =>
    machines.length > MOST_ROWS ? inOneRow(progress, machines.length, all) : all(progress);
  const outcomes = await (json ? all(eventProgress(emit)) : context.showSteps(shown));
  report(context, outcomes, verb);
}

function report<T extends object>(context: Context, outcomes: readonly Outcome<T>[], verb: Verb<T>): void {
  const answers = outcomes.flatMap(({ machine, value }) =>
    value === undefined ? [] : [{ name: machine.name, value }],
  );
  const failures = outcomes.flatMap(({ machine, error }) =>
    error === undefined ? [] : [{ name: machine.name, error }],
  );
  const refused = answers.filter(({ value }) => verb.failed?.(value)).length;
  const failed = failures.length + refused;
  if (failed > 0)
    context.exitWith(exitOf([...failures.map(({ error }) => error.exit), ...(refused > 0 ? [COMMAND] : [])]));
  context.emit({ event: 'result', done: outcomes.length - failed, failed });
  if (context.globals().json) return;
  if (answers.length > 0) context.answer(undefined, () => verb.text(answers));
  if (failures.length > 0) context.note(`\n${groupedFailures(failures)}`);
  if (failed > 0 && outcomes.length > 1)
    context.note(`\nclusteros: ${failed} of ${count(outcomes.length, 'machine')} failed`);
}

const COMMAND: ExitName = 'command';

/** What all failures have in common, else that commands failed. */
export function exitOf([first, ...others]: readonly ExitName[]): ExitName {
  return first !== undefined && others.every((exit) => exit === first) ? first : 'command';
}
