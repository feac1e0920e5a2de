/** Read testdata/ to see how members come and go, line by line. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { matchesGolden } from '../../../qemu/golden.ts';
import { randomFrom } from '../../testing/random.ts';
import type { MembershipStep } from './membership.ts';
import { createEnsemble, type Ensemble } from './testing/ensemble.ts';

const golden = (name: string, lines: readonly string[]) =>
  matchesGolden(new URL(`testdata/${name}.txt`, import.meta.url), `${lines.join('\n')}\n`);

/** A line for each step that is another one than before, with the members after it. */
function run(ensemble: Ensemble, seconds: number): string[] {
  const lines: string[] = [];
  let last = '';
  for (let second = 0; second < seconds; second++) {
    const step = ensemble.tick();
    const said = step === undefined ? 'no quorum' : describe(step);
    if (said !== last) lines.push(lineOf(ensemble, said));
    last = said;
  }
  return lines;
}

function lineOf({ nowMs, members, nodes }: Ensemble, what: string): string {
  const shown = members.map(({ name, learner, peerUrls }) => {
    const node = nodes.find(({ id }) => peerUrls.includes(`https://${id}:7373`));
    return `${node?.id}${name === '' ? ' (new)' : learner ? ' (learner)' : ''}`;
  });
  return `${String(nowMs / 1000).padStart(5)} s  ${what.padEnd(52)} ${shown.join(', ')}`;
}

function describe(step: MembershipStep): string {
  if (step.kind === 'calm') return 'calm';
  if (step.kind === 'wait') return `wait for ${step.for}`;
  if (step.kind === 'add') return `add ${step.node.id} as a learner`;
  const who = step.kind === 'yield' ? step.to.name : step.member.name;
  return `${step.kind} ${who}${'why' in step ? `: ${step.why}` : ''}`;
}

test('a cluster that grows from one node to five has one voter, then three', async () => {
  const ensemble = createEnsemble(5, randomFrom(1));
  const [, ...later] = ensemble.nodes;
  for (const node of later) node.up = false;
  const lines = run(ensemble, 400);
  for (const node of later) {
    node.up = true;
    lines.push('', lineOf(ensemble, `-- ${node.id} starts`), ...run(ensemble, 400));
  }
  assert.equal(ensemble.voters().length, 3);
  await golden('growth', lines);
});

test('a voter that stays dead is replaced by another node after the grace time', async () => {
  const ensemble = createEnsemble(4, randomFrom(1));
  const lines = run(ensemble, 400);
  const dead = ensemble.nodes.find(({ id }) => id === ensemble.voters()[1]?.name);
  assert.ok(dead);
  dead.up = false;
  lines.push('', lineOf(ensemble, `-- ${dead.id} dies`), ...run(ensemble, 400));
  dead.up = true;
  lines.push('', lineOf(ensemble, `-- ${dead.id} returns`), ...run(ensemble, 400));
  await golden('dead-voter', lines);
});
