import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RoleContext } from '../../../runtime/contract/workload.ts';
import { requeueUnsent } from './unsent.ts';

const [BOOT_S, NOW_S] = [1_000, 1_003];
const VIEW: Readonly<Record<string, unknown>> = {
  cards: [{ card: { id: 'B', name: 'node2' } }],
  gossip: { members: [{ id: 'B', status: 'alive' }] },
};

/**
 * The commands that change the queue.
 *
 * @param lines of squeue
 * @param unseen what node2 answers, one question after the other
 */
async function changes(
  lines: readonly string[],
  unseen: readonly unknown[],
  triedAtMs = 0,
  onEnd = (_isUrgent: boolean) => {},
): Promise<readonly string[]> {
  const sent: string[] = [];
  const answers = [...unseen];
  const context = {
    paths: { run: '/run' },
    view: { get: (name: string) => VIEW[name] },
    ask: async (_kind: string, ids: readonly string[]) => (ids.join() === 'B' ? [answers.shift()] : []),
  } as unknown as RoleContext;
  const ask = async (...argv: readonly string[]) => {
    if (argv[0] === 'squeue') return `${lines.join('\n')}\n`;
    if (argv[1] === 'show') return `BOOT_TIME               = ${BOOT_S}\n`;
    sent.push(argv.slice(1).join(' '));
    return '';
  };
  const time = { pause: async () => {}, wallClock: () => new Date(NOW_S * 1_000) };
  onEnd(await requeueUnsent(context, new AbortController().signal, { ask, time, triedAtMs }));
  return sent;
}

const PLAIN = '12|12|993|node2|0|1|N/A|';

test('a job that its node has never seen is requeued, and keeps its own rule for requeues', async () => {
  assert.deepEqual(await changes([PLAIN, '13|13|993|node2|0|1|N/A|'], [['12'], ['12']]), [
    'update jobid=12 requeue=1',
    'requeue incomplete 12',
    'update jobid=12 requeue=0',
    'update jobid=12 starttime=now',
  ]);
});

test('of an array only the task is requeued, although it has the number of the array', async () => {
  assert.deepEqual(await changes(['15|15_9|993|node2|1|1|N/A|'], [['15'], ['15']]), [
    'requeue incomplete 15_9',
    'update jobid=15_9 starttime=now',
  ]);
});

test('a heterogeneous job is requeued as a whole', async () => {
  const parts = ['21|21+0|993|node2|1|1|0|', '22|21+1|993|node2|1|1|1|'];
  const all = ['21', '22'];
  assert.deepEqual(await changes(parts, [all, all]), [
    'requeue incomplete 21',
    'update jobid=21 starttime=now',
  ]);
});

test('a launch that is only slow, or whose node does not answer, is left alone', async () => {
  assert.deepEqual(await changes([PLAIN], [['12'], []]), []);
  assert.deepEqual(await changes([PLAIN], [['12']]), []);
});

test('a node can have only its own batch jobs requeued, and none that this controller has launched', async () => {
  const others = [
    '20|20|993|node3|0|1|N/A|',
    '21|21|993|node2|0|0|N/A|',
    '22|21+1|993|node2|0|1|1|',
    '23|23|1001|node2|0|1|N/A|',
    '24|24|600|node2|0|1|N/A|',
  ];
  const all = ['20', '21', '22', '23', '24'];
  assert.deepEqual(await changes([PLAIN, ...others], [all, all]), []);
});

test('a launch that slurmctld dropped to try settings that it then refused is requeued', async () => {
  assert.deepEqual(await changes(['23|23|1001|node2|1|1|N/A|'], [['23'], ['23']], 1_002_000), [
    'requeue incomplete 23',
    'update jobid=23 starttime=now',
  ]);
});

test('a node that misses one question gets it again', async () => {
  assert.equal((await changes([PLAIN], [undefined, ['12'], ['12']])).length, 4);
});

test('the next look is urgent only while a launch from before the restart runs', async () => {
  const urgent: boolean[] = [];
  for (const line of [PLAIN, '23|23|1001|node2|0|1|N/A|', ''])
    await changes([line], [], 0, (it) => urgent.push(it));
  assert.deepEqual(urgent, [true, false, false]);
});
