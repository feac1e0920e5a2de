import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createLog } from '../../base/log.ts';
import type { Condition, Status } from './status.ts';
import { createStatusLog } from './status-log.ts';

const STARTING: Status = {
  ...{ state: 'starting', since: '', name: 'alpha', id: undefined, version: '1', pid: 1, startedAt: '' },
  ...{ cluster: { name: undefined, keyFingerprint: undefined }, conditions: [], addresses: [], seed: [] },
};

const inState = (state: Condition['state']): Status => ({
  ...STARTING,
  state,
  conditions: [{ code: 'x.y', state, summary: 'etcd does not answer', endedBy: 'retry', since: '' }],
});

function written() {
  const lines: string[] = [];
  const tell = createStatusLog(createLog({ write: (line) => lines.push(line) }), STARTING);
  return { lines, tell };
}

test('a failure is logged as a warning, and as one error when it lasts a minute', () => {
  const { lines, tell } = written();
  for (const forMs of [0, 2_000, 59_000, 61_000, 63_000]) tell(inState('failed'), forMs);
  assert.deepEqual(lines, [
    '<4>failed: etcd does not answer fix=retry\n',
    '<3>failed: etcd does not answer fix=retry\n',
  ]);
});

test('a wrong setting is an error at once, and waiting is none', () => {
  const { lines, tell } = written();
  tell(inState('misconfigured'), 0);
  tell(inState('waiting'), 0);
  assert.deepEqual(
    lines.map((line) => line.slice(0, 3)),
    ['<3>', '<6>'],
  );
});
