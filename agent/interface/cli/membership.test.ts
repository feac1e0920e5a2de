import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import * as path from 'node:path';
import { type TestContext, test } from 'node:test';
import { AgentError } from '../../base/errors.ts';
import type { EvictRequest, TokenView } from '../../cluster/admission/requests.ts';
import { COMMANDS } from '../../program/commands.ts';
import { fakeOperations } from '../../testing/fake-operations.ts';
import { makeSandbox } from '../../testing/sandbox.ts';
import type { Snapshot } from '../api/routes.ts';
import { serveApi } from '../api/server.ts';
import { createProgram } from './program.ts';

const [OLD, NEW] = ['A'.repeat(43), 'B'.repeat(43)];
const MEMBERS = [
  { id: OLD, name: 'n2', self: false, status: 'left' },
  {
    ...{ id: NEW, name: 'n2', self: false, status: 'alive' },
    ...{ meshAddress: '10.42.1.2', lanAddress: '192.168.1.2', labels: { disk: 'ssd', gpu: '' } },
  },
];

const OVER = { id: 'abc', expires: '2001-01-01T00:00:00Z', expired: true, usesLeft: 2, note: undefined };
const TOKENS: readonly TokenView[] = [OVER];
const LIVE: readonly TokenView[] = [
  { ...OVER, id: 'over' },
  { ...OVER, id: 'used', expired: false, usesLeft: 0 },
  { ...OVER, id: 'live', expired: false },
];

/** An agent that only records its requests, and the command line before it. */
async function station(t: TestContext, answer: string | undefined = undefined, tokens = TOKENS) {
  const { environment, paths, put } = makeSandbox(t);
  const asked: unknown[] = [];
  const wishes: (EvictRequest | undefined)[] = [];
  const running = [{ job: '17', user: 'alice', state: 'RUNNING', name: 'nap' }];
  const handlers = {
    'GET /v1/admission': () => ({}),
    'POST /v1/leave': () => asked.push('leave') && { done: 'left', note: 'come back soon' },
    'POST /v1/reset': () => asked.push('reset') && { done: 'forgotten' },
    'POST /v1/join': ({ address }) => asked.push(address) && { done: `asks ${address}` },
    'POST /v1/join/forget': ({ address }) => ({ done: `forgets ${address}` }),
    'POST /v1/recover': (wish) =>
      asked.push(wish) && { done: `begun from ${path.basename(wish.snapshot ?? 'the newest')}` },
    'POST /v1/tokens/revoke': ({ id }) => asked.push(id) && { done: 'revoked' },
    'POST /v1/evict': ({ node, ...wish }) => asked.push(node) && wishes.push(wish) && { done: 'evicted' },
    'POST /v1/labels': ({ node, changes, reset }) =>
      asked.push({ id: node, changes, reset }) && { done: 'labelled' },
    'POST /v1/roles/restore-older': ({ role }) => asked.push([role]) && { done: 'allowed' },
    'POST /v1/roles/move': ({ role, node }) => asked.push([role, node]) && { done: 'moved' },
    'POST /v1/slurm/drain': ({ node, reason }) => asked.push([node, reason]) && { done: 'drained' },
    'POST /v1/drain': () => ({ running: ['job 17', 'pod lab/web'], waitSeconds: 1 }),
    'POST /v1/slurm/jobs': () => ({ jobs: running.splice(0, 1) }),
    'GET /v1/slurm/lost': () => ({
      jobs: [
        { was: '17', at: '2026-01-01T00:00:00Z', user: 20001, name: 'nap', now: '10018' },
        { was: '18', at: '2026-01-01T00:00:00Z', reason: 'not saved in time' },
        { was: '19', at: '2026-01-01T00:00:00Z', user: 20002, userName: 'anna', name: 'nap', now: '19' },
      ],
    }),
    'GET /v1/tokens': () => ({ tokens }),
    'POST /v1/tokens': ({ uses }) => ({ id: 'a', token: 'a.b', expires: 'soon', uses }),
  };
  const operations = fakeOperations((name, request) => handlers[name](request));
  const listener = await serveApi(
    paths,
    () => ({ status: {}, info: {}, view: { members: MEMBERS } }) as unknown as Snapshot,
    {
      operations,
      events: {
        since: async () => [
          { at: '2026-01-01T00:00:00Z', seq: 1, kind: 'member.failed', summary: 'x failed' },
        ],
        follow: async function* () {},
      },
    },
  );
  t.after(() => listener.close());
  let out = '';
  const program = createProgram(COMMANDS, {
    environment,
    paths,
    // The reader stops after the first line: an agent is followed without end.
    print: (_stream, text) => {
      out += text;
      return false;
    },
    asker: { isInteractive: () => answer !== undefined, askLine: async () => answer ?? '' },
  });
  const run = async (...argv: string[]) => {
    out = '';
    await program(argv);
    return out;
  };
  return { run, asked, wishes, put };
}

test('without a terminal, a dangerous command is refused, and the error names its --yes form', async (t) => {
  const { run, asked } = await station(t);
  for (const argv of [
    ['leave'],
    ['reset'],
    ['recover', '--force-new-cluster'],
    ['evict', 'n2'],
    ['key', 'rotate'],
  ]) {
    await assert.rejects(run(...argv), { code: 'confirm.needed', exit: 'usage', fix: /--yes$/ });
  }
  assert.deepEqual(asked, []);
  assert.equal(await run('leave', '--yes'), 'left\ncome back soon\n');
  assert.deepEqual(JSON.parse(await run('reset', '-y', '--json')), { done: 'forgotten' });
  assert.deepEqual(asked, ['leave', 'reset']);
});

test('on a terminal, only yes continues', async (t) => {
  const no = await station(t, 'maybe');
  await assert.rejects(no.run('leave'), { code: 'confirm.declined', exit: 'notDone' });
  assert.deepEqual(no.asked, []);
  const yes = await station(t, ' Yes ');
  assert.match(await yes.run('leave'), /hand over its roles[\s\S]*left/);
  assert.deepEqual(yes.asked, ['leave']);
});

test('evict finds the node first, and asks with its name, id and addresses', async (t) => {
  for (const node of ['n3', '']) {
    const typo = await station(t, 'yes');
    await assert.rejects(typo.run('evict', node), { code: 'node.unknown', exit: 'usage' });
    await assert.rejects(typo.run('evict', node, '--yes'), { code: 'node.unknown' });
    assert.deepEqual(typo.asked, []);
  }
  const no = await station(t, 'no');
  await assert.rejects(no.run('evict', 'n2'), { code: 'confirm.declined' });
  assert.deepEqual(no.asked, []);
  const yes = await station(t, 'y');
  const text = await yes.run('evict', 'n2');
  assert.match(
    text,
    new RegExp(`^n2 \\(${NEW}, 10\\.42\\.1\\.2, 192\\.168\\.1\\.2, alive\\) will be removed`),
  );
  assert.deepEqual(yes.asked, [NEW]);
  assert.match(await yes.run('evict', OLD.slice(0, 6), '--yes'), /^evicted/);
  assert.deepEqual(yes.asked, [NEW, OLD]);
});

test('evict lists valid tokens and offers to revoke them; scripts use a flag', async (t) => {
  const yes = await station(t, 'y', LIVE);
  const text = await yes.run('evict', 'n2');
  assert.match(text, /^Valid enrolment tokens [\s\S]*\nlive /m);
  assert.doesNotMatch(text, /\n(over|used) /);
  assert.deepEqual(yes.wishes, [{ revokeTokens: true }]);
  await yes.run('evict', 'n2', '--yes');
  await yes.run('evict', 'n2', '--yes', '--revoke-tokens');
  assert.deepEqual(
    yes.wishes.map((wish) => wish?.revokeTokens),
    [true, undefined, true],
  );
});

test('recover requires exactly one mode; --from-snapshot takes an optional file', async (t) => {
  const { run, asked } = await station(t);
  for (const argv of [
    ['recover', '-y'],
    ['recover', '-y', '--from-snapshot', '--force-new-cluster'],
  ]) {
    await assert.rejects(run(...argv), (error) => error instanceof AgentError && error.exit === 'usage');
  }
  await run('recover', '--yes', '--from-snapshot');
  await run('recover', '--yes', '--force-new-cluster');
  assert.deepEqual(asked, [{ mode: 'from-snapshot' }, { mode: 'force-new-cluster' }]);
});

test('a snapshot file may be unreadable for the agent, and is named before confirmation', async (t) => {
  const { run, asked, put } = await station(t);
  const [inside, outside] = [put('state/snapshots/s.db', 'data'), put('home/s.db', 'data')];
  const missing = run('recover', '--yes', '--from-snapshot', `${outside}.old`);
  await assert.rejects(missing, { code: 'recover.no-snapshot', exit: 'usage' });
  await run('recover', '--yes', '--from-snapshot', inside);
  assert.equal(
    await run('recover', '--yes', '--from-snapshot', path.relative('.', outside)),
    'begun from s.db\n',
  );
  assert.deepEqual(asked[0], { mode: 'from-snapshot', snapshot: inside });
  const { snapshot: copy } = asked[1] as { snapshot: string };
  assert.match(copy, /\/state\/recover-from\.db\.\d+\.[0-9a-f]{12}\.tmp$/, 'as leftovers are named');
  assert.ok(!existsSync(copy), 'the copy is gone');
});

test('tokens are created with limits, listed without secrets, and revoked by id or full text', async (t) => {
  const { run, asked } = await station(t);
  assert.match(await run('token', 'create', '--uses', '3'), /^a\.b\nIt admits 3 machines until /);
  assert.match(await run('token', 'list'), /abc {4}2 {10}expired 2001/);
  await run('token', 'revoke', 'abc.secret');
  assert.deepEqual(asked, ['abc']);
  await assert.rejects(run('token', 'create', '--ttl', 'ever'), { exit: 'usage' });
  await assert.rejects(run('token', 'create', '--uses', '0'), { exit: 'usage' });
  await assert.rejects(run('token', 'lisst'), { exit: 'usage' });
});

test('join sends its address, and events prints one line per event', async (t) => {
  const { run } = await station(t);
  assert.equal(await run('join', '[2001:db8::7]:7947'), 'asks [2001:db8::7]:7947\n');
  assert.equal(await run('join', '--forget', '192.0.2.7'), 'forgets 192.0.2.7\n');
  assert.match(await run('events'), /^2026-01-01T00:00:00Z {2}member\.failed {6}x failed\n$/);
  assert.equal(JSON.parse(await run('events', '-f', '--json')).seq, 1);
});

test('key show prints the key in the format of a seed, only after confirmation', {
  skip: process.getuid?.() !== 0,
}, async (t) => {
  const { run, put } = await station(t);
  const key = Buffer.alloc(32, 7).toString('base64');
  await assert.rejects(run('key', 'show', '-y'), { code: 'key.none' });
  put('state/cluster.key', `${key}\n`);
  await assert.rejects(run('key', 'show'), { code: 'confirm.needed' });
  assert.equal(await run('key', 'show', '--yes'), `${key}\n`);
});

test('label shows the labels of a node, and changes them only by valid changes', async (t) => {
  const { run, asked } = await station(t);
  assert.equal(await run('label', 'n2'), 'disk=ssd gpu=\n');
  assert.deepEqual(JSON.parse(await run('label', 'n2', '--json')).labels, { disk: 'ssd', gpu: '' });
  for (const word of ['disk', 'Disk=ssd', '-', '=ssd', 'disk=a b', 'a=b=c', '__proto__=x']) {
    await assert.rejects(run('label', 'n2', 'rack=7', word), { code: 'label.wrong', exit: 'usage' }, word);
  }
  await assert.rejects(run('label', 'n9', 'rack=7'), { code: 'node.unknown' });
  assert.deepEqual(asked, []);
  assert.equal(await run('label', 'n2', 'rack=7', 'gpu-', 'empty='), 'labelled\n');
  await run('label', NEW, '--reset');
  assert.deepEqual(asked, [
    { id: NEW, changes: { rack: '7', gpu: null, empty: '' }, reset: undefined },
    { id: NEW, changes: {}, reset: true },
  ]);
});

test('role move sends the role and the node, which the agent checks', async (t) => {
  const { run, asked } = await station(t);
  assert.equal(await run('role', 'move', 'page', 'n2'), 'moved\n');
  await run('role', 'move', 'p'.repeat(40), NEW);
  assert.deepEqual(asked, [
    ['page', 'n2'],
    ['p'.repeat(40), NEW],
  ]);
});

test('evict --wait drains the node and waits for its jobs; a wrong time is refused first', async (t) => {
  const { run, asked } = await station(t);
  await assert.rejects(run('evict', 'n2', '--wait', 'long'), { code: 'usage', message: /--wait/ });
  assert.equal(
    await run('evict', 'n2', '--yes', '--wait', '1m'),
    'waiting for jobs on n2: 17 (nap, alice)\nevicted\n',
  );
  assert.deepEqual(asked, [[NEW, 'to be evicted'], NEW]);
});

test('role restore loses no changes without --older', async (t) => {
  const { run, asked } = await station(t);
  await assert.rejects(run('role', 'restore', 'page', '--yes'), { code: 'usage', exit: 'usage' });
  assert.deepEqual(asked, []);
  assert.equal(await run('role', 'restore', 'page', '--older', '--yes'), 'allowed\n');
  assert.deepEqual(asked, [['page']]);
});

test('slurm drain requires a reason, and lists the jobs it waits for', async (t) => {
  const { run, asked } = await station(t);
  await assert.rejects(run('slurm', 'drain', 'n2'), { code: 'usage', fix: /--reason/ });
  await assert.rejects(run('slurm', 'drain', 'n2', '--reason', 'a\nb'), { exit: 'usage' });
  assert.deepEqual(asked, []);
  const text = await run('slurm', 'drain', 'n2', '--reason', 'new disk', '--wait');
  assert.equal(text, 'waiting for jobs on n2: 17 (nap, alice)\ndrained, and no job is running there\n');
  assert.deepEqual(asked, [['n2', 'new disk']]);
});

test('slurm lost shows the outcome of each job that a crash removed', async (t) => {
  const { run } = await station(t);
  const text = await run('slurm', 'lost');
  assert.match(text, /^17 +nap +20001 +2026-01-01T00:00:00Z +resubmitted as 10018$/m);
  assert.match(text, /^18 +- +- +2026-01-01T00:00:00Z +lost: not saved in time$/m);
  assert.match(text, /^19 +nap +anna /m);
  assert.equal(JSON.parse(await run('slurm', 'lost', '--json')).jobs.length, 3);
});

test('a shutdown names the jobs and pods that outlast its limit, and continues', async (t) => {
  const { run } = await station(t);
  assert.match(
    await run('before-shutdown'),
    /timed out after 1 s; shutting down with job 17, pod lab\/web\n$/,
  );
});
