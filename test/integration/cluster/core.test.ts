// needs: cpu 0.7, memory 2 GiB
/** Core nodes and workers of a closed cluster: what each holds, and how one becomes the other. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { formCluster, newKey, settled } from '../../cluster/forming.ts';
import { etcdctl, holderOf } from '../../cluster/leadership.ts';
import { withState } from '../../cluster/role-state.ts';
import { step } from '../../cluster/step.ts';
import { eventually, eventuallyHolds } from '../../cluster/waits.ts';
import { withCluster } from '../../cluster/with-cluster.ts';
import { depth } from '../../depth.ts';

const SOON = { deadlineMs: 180_000, everyMs: 500 };
const nodeYaml = 'consensus: { expect: 4, grace: 10 }\nexpose: { page: 443 }\n';
const [HASH, QUEUE] = ['$y$j9T$', 'a job script'];

const agent = (machine, ...words) => machine.must(['node-agent', ...words], { timeoutMs: SOON.deadlineMs });
const setPassword = (machine, ...words) =>
  machine.must(['node-agent', 'user', ...words], { input: 'correct horse\n' });
const isClosed = ({ admission }) => admission?.state === 'closed';

/** Files with a hash, the role's state or the core secret. */
async function secretsOf(machine) {
  const texts = [HASH, QUEUE, '"secrets"'].map((text) => `-e${text}`);
  const { stdout } = await machine.exec(['grep', '-rlF', ...texts, machine.paths.state, '/run/userdb']);
  return stdout.split('\n').filter(Boolean);
}

async function isWorker(machine) {
  await eventuallyHolds(
    `${machine.name} has no secret`,
    async () => assert.deepEqual(await secretsOf(machine), []),
    SOON,
  );
  assert.match(await agent(machine, 'status'), /this node is a\s+worker/);
}

function isCore(machine) {
  const has = async () => {
    const found = (await secretsOf(machine)).join();
    for (const file of [/core\.json/, /anna\.user-privileged/]) assert.match(found, file);
  };
  return eventuallyHolds(`${machine.name} has the secrets`, has, SOON);
}

async function placed(machines) {
  const seen = await settled(machines);
  const where = (isVoter) => machines.filter((_, at) => (seen[at].consensus.place === 'voter') === isVoter);
  return { voters: where(true), workers: where(false) };
}

async function showsPage(client, door) {
  await client.writeFile('/tmp/ca', await agent(client, 'ca', 'show'));
  const to = ['--resolve', `clusteros.local:443:${door.address}`, 'https://clusteros.local/'];
  await eventually(
    'the page',
    () => client.must(['curl', '-fsS', '-m', '20', '--cacert', '/tmp/ca', ...to]),
    SOON,
  );
}

test('a closed cluster keeps its secrets on core nodes, and heals itself', {
  skip: depth('core nodes: closing, promotion, demotion, a new key, recovery on a worker', 9),
}, async (t) => {
  const seed = { key: newKey(), nodeYaml };
  await withCluster(t, { hosts: 4, seed, edit: withState }, async (cluster) => {
    const all = [...cluster.machines];
    await formCluster(all);
    let {
      voters,
      workers: [worker],
    } = await placed(all);

    await step(t, 'after the closing a worker has no hash, snapshot, state or authority', async () => {
      await setPassword(worker, 'add', 'anna', '--password');
      await agent(worker, 'snapshot', 'save', '/tmp/open.db');
      await agent(worker, 'role', 'move', 'page', worker.name);
      await worker.until(
        'it has begun',
        // Until the state changes, the former holder has it too.
        ({ roles }) => roles[0].replica?.copies.length >= 2,
        SOON.deadlineMs,
      );
      await worker.writeFile(`${worker.paths.state}/page/state/queue`, QUEUE);
      await agent(worker, 'role', 'move', 'page', voters[0].name);
      for (const file of [/snapshots/, /page\/state/, /userdb/])
        assert.match((await secretsOf(worker)).join(), file);

      await agent(worker, 'admission', 'close', '--yes');
      await worker.until('it is closed', isClosed, SOON.deadlineMs);
      await isWorker(worker);
      for (const voter of voters) await isCore(voter);
      await settled(all);
      await showsPage(voters[0], worker);
      await showsPage(worker, voters[0]);
    });

    await step(t, 'a worker learns of accounts, and can change neither them nor etcd', async () => {
      await setPassword(voters[0], 'add', 'ben', '--password');
      const { users } = JSON.parse(await agent(worker, 'user', 'list', '--json'));
      assert.deepEqual(
        users.map(({ name, password }) => `${name} ${password}`),
        ['anna true', 'ben true'],
      );
      await isWorker(worker);
      for (const words of [
        'user add carl',
        'token create',
        `evict ${voters[0].name} --yes`,
        'key rotate --yes',
      ])
        await assert.rejects(agent(worker, ...words.split(' ')), /run this on a core node: n\d, n\d/);
      await assert.rejects(
        agent(voters[0], 'role', 'move', 'page', worker.name),
        /only core nodes hold roles/,
      );

      const { address } = (await voters[0].agentStatus()).mesh;
      const tls = `${worker.paths.run}/etcd/tls`;
      const curl = ['curl', '-sSk', '-m', '10', '--cert', `${tls}/node.pem`, '--key', `${tls}/node.key`];
      const body = JSON.stringify({ key: btoa('/clusteros/v1/accounts/anna') });
      const ask = (port, path) =>
        worker.exec([...curl, '-d', body, `https://${address}:${port}/v3/kv/${path}`]);
      assert.match((await ask(7374, 'range')).stderr, /certificate|unknown ca|reset|broken pipe/i);
      assert.match(
        atob(JSON.parse((await ask(7372, 'range')).stdout).kvs[0].value),
        /^[^$]*"hasPassword":true/,
      );
      assert.match((await ask(7372, 'deleterange')).stdout, /permission denied/);
    });

    await step(t, 'a wiped worker is admitted by its code, and gets its name back', async () => {
      await worker.powerCut();
      await worker.wipe();
      await worker.setSeed({ ...seed, nodeYaml: `${nodeYaml}discovery: { join: [${voters[0].address}] }\n` });
      await worker.powerOn();
      const codeIn = ({ conditions }) =>
        conditions
          .find(({ code }) => code === 'admission.waiting')
          ?.endedBy.split(' ')
          .at(-1);
      await agent(voters[0], 'admit', codeIn(await worker.until('it waits', codeIn, SOON.deadlineMs)));
      await settled(all);
      await isWorker(worker);
    });

    await step(t, 'a worker replaces a dead voter, which erases its secrets on its return', async () => {
      const lost = await holderOf(all);
      await lost.powerCut();
      await settled(all.filter((it) => it !== lost));
      await isCore(worker);
      await lost.powerOn();
      await isWorker(lost);
      const holder = await holderOf(all);
      assert.equal(await holder.readText(`${holder.paths.state}/page/state/queue`), QUEUE);
      ({
        voters,
        workers: [worker],
      } = await placed(all));
      assert.equal(worker, lost);
    });

    await step(t, 'a voter with the label core=no hands its place to a worker', async () => {
      // The wiped node's former identity has the same name.
      await agent(voters[1], 'label', (await voters[0].agentStatus()).id, 'core=no');
      await isWorker(voters[0]);
      await isCore(worker);
      ({
        voters,
        workers: [worker],
      } = await placed(all));
    });

    await step(t, 'a voter that was off during a rotation gets the new secret', async () => {
      const [operator, off] = voters;
      const before = await operator.readText(`${operator.paths.state}/core.json`);
      await off.powerCut();
      await agent(operator, 'key', 'rotate', '--yes');
      const rotations = async () =>
        (await agent(operator, 'events', '--json')).match(/"key\.rotated"/g).length;
      await eventuallyHolds('the key is replaced', async () => assert.equal(await rotations(), 2), SOON);
      // The only spare node is barred.
      assert.equal((await worker.agentStatus()).consensus.place, 'client');
      await off.powerOn();
      await settled(all);
      await eventually('its etcd answers', () => off.must(etcdctl(off, ['get', 'x'])), SOON);
      assert.notEqual(await off.readText(`${off.paths.state}/core.json`), before);
      await isWorker(worker);
    });

    await step(t, 'with all core nodes lost, a worker recovers from a saved snapshot', async () => {
      await agent(voters[0], 'snapshot', 'save', '/tmp/closed.db');
      const saved = await voters[0].must(['base64', '/tmp/closed.db']);
      await worker.writeFile('/tmp/closed.db', Buffer.from(saved, 'base64'));
      const other = await cluster.add({
        seed: { token: JSON.parse(await agent(voters[0], 'token', 'create', '--json')).token, nodeYaml },
      });
      await other.startAgent();
      await settled([...all, other]);
      await isWorker(other);
      for (const voter of voters) await voter.powerCut();
      await worker.until('it has no quorum', ({ consensus }) => !consensus.quorum, SOON.deadlineMs);
      await agent(worker, 'recover', '--from-snapshot', '/tmp/closed.db', '--yes');
      for (const machine of [worker, other]) await isCore(machine);
      await other.until('it has the data', ({ consensus }) => consensus.place === 'learner', SOON.deadlineMs);
      await setPassword(other, 'add', 'carl', '--password');
    });
  });
});
