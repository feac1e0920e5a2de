import { type Command, Option } from 'commander';
import { readHostFacts } from '../definition/host-facts.ts';
import { loadDefinition } from '../definition/load.ts';
import { makePlans, type PlanFlags, warningsOf } from '../definition/make-plan.ts';
import { BUNDLE_TARGETS, type Plan, TARGETS } from '../definition/plan.ts';
import type { Context } from './context.ts';

/**
 * The flags that override the definition: the same on every command that makes a plan.
 *
 * @param targets what is built without --target
 */
export function withPlanOptions(command: Command, targets = 'from the definition'): Command {
  return command
    .addOption(
      new Option(
        '--target <targets>',
        `targets to build: ${TARGETS.join(', ')}, all (these four), ${Object.keys(BUNDLE_TARGETS).join(', ')}; comma-separated (default: ${targets})`,
      ).argParser((words: string, before: readonly string[] = []) => [...before, words]),
    )
    .option('--base <base>', 'the base system: debian-13, debian-12, ubuntu-24.04, ubuntu-26.04')
    .option('--mirror <url>', 'the package mirror');
}

/** The plans for a command line, one for each target: definition, this machine's facts, flags. @throws OperatorError */
export async function plansFor(context: Context, flags: PlanFlags): Promise<Plan[]> {
  const [definition, host] = await Promise.all([
    loadDefinition(context.globals().definition),
    readHostFacts(),
  ]);
  for (const warning of warningsOf(definition)) context.note(`clusteros: ${warning}`);
  return makePlans(definition, host, flags);
}
