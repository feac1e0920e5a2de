import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { AgentStatus } from './agents.ts';
import type { Engine } from './engine.ts';
import { inspectNodes, keptWords, omittedFlags, withKept } from './existing.ts';
import { adviceFor, differentKeys } from './not-whole.ts';

function engineSaying(stdout: string, exitCode = 0): Engine {
  const answer = async () => ({ stdout, stderr: '', exitCode });
  return { run: answer, try: answer };
}

const NODES = ['node1', 'node2'].map((name) => ({
  name,
  container: `lab-${name}`,
  address: '10.90.0.10',
  state: 'running',
  image: 'x',
}));
const container = (Image: string, ...Env: string[]) => ({
  Image,
  Config: { Env: ['PATH=/bin', 'NODE_NAME=n', ...Env] },
  Mounts: [{ Source: '/root/seed', Destination: '/run/clusteros/seed' }],
});
const inspected = [container('old', 'A=b=c', 'NODE_K3S_ENABLED=true'), container('new')];
const made = await inspectNodes(engineSaying(JSON.stringify(inspected)), NODES);

test('each flag that an existing container lacks is named, without the value of a variable', () => {
  assert.deepEqual(keptWords(made, { imageId: 'new', runsPods: true, environment: { A: 'b=c' } }), [
    'not applied to the existing node1: this image',
    'not applied to the existing node2: --k3s, --env A',
  ]);
  assert.deepEqual(keptWords(made.slice(0, 1), { imageId: 'old', runsPods: false, environment: {} }), []);
  assert.deepEqual(omittedFlags(made, { runsPods: false, environment: {} }), ['--k3s', '--env A']);
});

test('a replaced container keeps the flags that are not given again', () => {
  const cluster = {
    name: 'lab',
    image: 'new',
    nodes: 2,
    subnet: '',
    seed: '',
    runsPods: false,
    environment: { B: '1' },
  };
  const [first] = made;
  assert.equal(first?.seed, '/root/seed');
  assert.deepEqual(withKept(cluster, first), {
    ...cluster,
    runsPods: true,
    environment: { A: 'b=c', B: '1' },
  });
});

function apart(second: Partial<AgentStatus> = {}) {
  const alone = (name: string): AgentStatus => ({
    state: 'ready',
    cluster: { keyFingerprint: 'aa' },
    members: [{ name, status: 'alive' }],
  });
  return new Map([
    ['node1', alone('node1')],
    ['node2', { ...alone('node2'), ...second }],
  ]);
}

const LOST = engineSaying('2 packets transmitted, 0 received, 100% packet loss', 1);
const advice = async (engine: Engine, second?: Partial<AgentStatus>) =>
  (await adviceFor(engine, { name: 'lab', limitMs: 300_000 }, NODES, apart(second))).fix;

test('the firewall is blamed only when a ping is lost', async () => {
  assert.match(await advice(LOST), /iptables/);
  assert.match(await advice(engineSaying('')), / --limit 900 \(.*cluster status --name lab\)$/);
});

test('different keys, and a node that knows its trouble, come before the network', async () => {
  const other = { cluster: { keyFingerprint: 'bb' } };
  assert.equal(
    differentKeys(apart(other)),
    'the nodes have different cluster keys: aa on node1; bb on node2',
  );
  assert.match(await advice(LOST, other), /cluster clean --name lab && /);
  const conditions = [{ code: 'config.invalid', state: 'misconfigured', summary: 'invalid settings' }];
  assert.match(await advice(LOST, { conditions }), /cluster exec --name lab node2 -- node-agent status$/);
});
