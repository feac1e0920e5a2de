import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RoleContext } from '../../../runtime/contract/workload.ts';
import { awaitReports } from './opening.ts';

const VIEW: Readonly<Record<string, unknown>> = {
  cards: [{ card: { id: 'B', name: 'node2' } }, { card: { id: 'C', name: 'node3' } }],
  gossip: {
    members: [
      { id: 'B', status: 'alive' },
      { id: 'C', status: 'failed' },
    ],
  },
};
const node = (name: string, start: string) => `NodeName=${name} State=IDLE SlurmdStartTime=${start} A=b\n`;

test('a recovery waits for the reports of live nodes only, and a dead node gets no jobs', async (t) => {
  const starts = ['None', '2026-12-18T15:00:00'];
  const sent: string[] = [];
  const ask = async (...argv: readonly string[]) => {
    if (argv.includes('show')) return node('node2', starts.shift() ?? assert.fail()) + node('node3', 'None');
    sent.push(argv.join(' '));
    return '';
  };
  await awaitReports({ get: (name) => VIEW[name] } as RoleContext['view'], ask, t.signal);
  assert.deepEqual(sent, ['scontrol update nodename=node3 state=NoResp']);
});
