/** Many machines as text. Pure. */
import { humanSize } from '../definition/size.ts';
import { type AgentStatus, lacking } from '../docker/agents.ts';
import type { Facts } from '../rollout/facts.ts';
import { grouped } from '../rollout/outputs.ts';
import { notesOn, prospectOf, sameMachines } from '../rollout/readiness.ts';
import { AGENT_HEADS, agentCells } from './cluster-view.ts';
import type { Answer } from './rollout-each.ts';
import { table } from './table.ts';

const MOST_DISKS = 3;

export function checkAsText(answers: readonly Answer<Facts>[]): string {
  const same = sameMachines(answers.map(({ name, value }) => ({ name, facts: value })));
  const notes = answers.flatMap(({ name, value }) => {
    const other = same.get(name);
    const all = [...(other === undefined ? [] : [`same machine as ${other}`]), ...notesOn(value)];
    return all.map((note) => ({ name, text: `: ${note}` }));
  });
  const rows = answers.map(({ name, value }) => [
    name,
    `${value.system.replace(/ \(.*\)$/, '')} ${value.arch}`,
    String(value.processors),
    humanSize(value.memoryBytes),
    firmwareWords(value),
    disksWords(value),
    value.agent?.state ?? (value.agentInstalled ? 'not responding' : '-'),
  ]);
  return [
    ...table([['MACHINE', 'SYSTEM', 'CPUS', 'MEMORY', 'FIRMWARE', 'DISKS', 'NODE'], ...rows]),
    '',
    ...(notes.length === 0 ? [] : [grouped(notes)]),
    grouped(answers.map(({ name, value }) => ({ name, text: `: ${prospectOf(value)}` }))),
  ].join('\n');
}

function firmwareWords({ firmware, secureBoot, container, lockdown }: Facts): string {
  if (container !== undefined) return container;
  const guard = secureBoot ? ', Secure Boot' : '';
  return `${firmware === 'uefi' ? 'UEFI' : 'BIOS'}${guard}${lockdown === undefined || lockdown === 'none' ? '' : `, lockdown`}`;
}

function disksWords({ disks }: Facts): string {
  const words = disks.slice(0, MOST_DISKS).map(({ name, bytes, contents }) => {
    const found =
      contents.length === 0 ? 'empty' : [...new Set(contents.map((part) => part.split(' ')[0]))].join('+');
    return `${name.replace('/dev/', '')} ${humanSize(bytes)} ${found}`;
  });
  const more = disks.length - words.length;
  return [...words, ...(more > 0 ? [`${more} more`] : [])].join(', ') || '-';
}

export function statusAsText(answers: readonly Answer<AgentStatus>[]): string {
  const lacks = lacking(new Map(answers.map(({ name, value }) => [name, value])));
  return [
    ...table([
      ['MACHINE', ...AGENT_HEADS],
      ...answers.map(({ name, value }) => [name, ...agentCells(value)]),
    ]),
    '',
    lacks ?? `${answers.length === 1 ? 'this node is' : `these ${answers.length} nodes are`} in one cluster`,
  ].join('\n');
}
