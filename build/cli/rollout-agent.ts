import type { Command } from 'commander';
import { digestOf } from '../cache/file-digest.ts';
import { openCache } from '../cache.ts';
import { humanSize } from '../definition/size.ts';
import { OperatorError } from '../errors.ts';
import { files } from '../host.ts';
import { agentProgram } from '../pipeline.ts';
import { newAgent, updateAgent } from '../rollout/agent/update.ts';
import { grouped } from '../rollout/outputs.ts';
import type { Context } from './context.ts';
import { type EachFlags, onMachines, overMachines } from './rollout-each.ts';
import { FINISH_MS } from './rollout-offers.ts';

export function addAgentUpdate(family: Command, context: Context): void {
  overMachines(family.command('agent'))
    .description('update the agent on running nodes, sending only the changes')
    .argument('[file]', 'an agent binary from a release (default: the one that this tool builds)')
    .action((file: string | undefined, flags: EachFlags) => updateAll(context, file, flags));
}

async function updateAll(context: Context, file: string | undefined, flags: EachFlags): Promise<void> {
  context.stopWithin(FINISH_MS);
  const cache = await openCache();
  const program = await (file === undefined ? agentProgram(cache, context.signal, () => {}) : given(file));
  const agent = newAgent(program, cache);
  const words = (bytes: number) =>
    bytes === 0 ? ': already up to date' : `: agent updated; ${humanSize(bytes)} sent`;
  await onMachines(context, flags, {
    work: (ssh, machine, report) => updateAgent(ssh, machine, agent, report),
    say: ({ outcome }) => outcome,
    text: (answers) => grouped(answers.map(({ name, value }) => ({ name, text: words(value.sentBytes) }))),
  });
}

async function given(file: string) {
  const status = await files.statOrUndefined(file);
  if (status?.isFile() && status.size > 0) return { file, ...(await digestOf(file)) };
  throw new OperatorError({
    code: 'agent.missing',
    exit: 'missing',
    message: `agent binary ${file} not found`,
    fix: 'pass the agent binary from a release, or omit the file',
  });
}
