// needs: cpu 0.7, memory 2 GiB
/** A worker's disk is copied, and the worker evicted: what the copy and the old seeds can still do. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { formCluster, newKey, settled } from '../../cluster/forming.ts';
import { step } from '../../cluster/step.ts';
import { throughout } from '../../cluster/waits.ts';
import { withCluster } from '../../cluster/with-cluster.ts';
import { depth } from '../../depth.ts';

const LIMIT_MS = 180_000;
const keyOf = async (machine) => (await machine.agentStatus()).cluster.keyFingerprint;
const isClosed = (machine) =>
  machine.until('it is closed', (it) => it.admission?.state === 'closed', LIMIT_MS);

async function shows(machine, code) {
  const find = ({ conditions }) => conditions.find((it) => it.code === code);
  return find(await machine.until(code, (status) => find(status) !== undefined, LIMIT_MS));
}

test('evict ends a theft', {
  skip: depth('a copied disk, old seeds and admission by code', 5),
}, async (t) => {
  const seed = { key: newKey() };
  await withCluster(t, { hosts: 4, seed }, async (cluster) => {
    const all = [...cluster.machines];
    const seen = await formCluster(all);
    const worker = all[seen.findIndex(({ consensus }) => consensus.place !== 'voter')];
    const members = all.filter((it) => it !== worker);
    const [operator] = members;
    const agent = (...words) => operator.must(['node-agent', ...words]);
    const oldKey = await keyOf(operator);
    assert.match(await agent('status'), /admission open .*admission close/);

    await worker.stopAgent();
    const disk = await worker.must(['sh', '-c', `tar -C ${worker.paths.state} -cz . | base64`]);
    const [copy, quick] = [await cluster.add({ seed: {} }), await cluster.add({ seed })];
    const { state } = copy.paths;
    await copy.must(['sh', '-c', `mkdir -p ${state}; base64 -d | tar -C ${state} -xz`], { input: disk });
    const hasPeers = async (count) => {
      for (const it of members)
        await it.until(`${count} peers`, ({ mesh }) => mesh.peers === count, LIMIT_MS);
    };

    await step(
      t,
      'one command replaces the key, and a machine that joins meanwhile does not get it',
      async () => {
        await agent('token', 'create');
        assert.match(await agent('evict', worker.name, '--yes'), /Revoked: 1 enrolment token/);
        await quick.startAgent();
        assert.match(await agent('key', 'rotate', '--yes'), /being replaced already/);
        await isClosed(operator);
        for (const machine of members) assert.notEqual(await keyOf(machine), oldKey);
        await hasPeers(2);
        assert.equal(await keyOf(quick), oldKey);
        await quick.powerCut();
      },
    );

    await step(t, 'the copy neither joins nor reads anything new', async () => {
      await agent('user', 'add', 'after-theft');
      await copy.startAgent();
      await shows(copy, 'node.evicted');
      assert.equal(await keyOf(copy), oldKey);
      assert.doesNotMatch((await copy.exec(['node-agent', 'user', 'list'])).stdout, /after-theft/);
      assert.equal((await copy.exec(['grep', '-rq', 'after-theft', state])).code, 1);
    });

    const fresh = await cluster.add({ seed });
    await step(t, 'under a new id it waits, as an old stick does, and the two found nothing', async () => {
      await copy.stopAgent();
      await copy.must(['find', state, '-mindepth', '1', '!', '-name', 'cluster.key', '-delete']);
      await Promise.all([copy.startAgent(), fresh.startAgent()]);
      await operator.until('both are listed', ({ admission }) => admission.waiting.length >= 2, LIMIT_MS);
      assert.match(await agent('status'), new RegExp(`${fresh.name} at ${fresh.address}`));
      await throughout(
        'there is no second cluster',
        async () => (await fresh.agentStatus()).cluster.uuid === undefined,
        { forMs: 25_000 },
      );
    });

    await step(t, 'a code admits one machine, and a token another', async () => {
      const [code] = /\S+$/.exec((await shows(fresh, 'admission.waiting')).endedBy);
      await assert.rejects(agent('admit', code.slice(0, -1)), /no waiting machine has this code/);
      await agent('admit', ...code.toLowerCase().split('-'));
      const invited = await cluster.add({
        seed: { token: JSON.parse(await agent('token', 'create', '--json')).token },
      });
      await invited.startAgent();
      members.push(fresh, invited);
      await settled(members);
      await hasPeers(4);
      assert.equal(await keyOf(copy), oldKey);
      await copy.powerCut();
    });

    await step(
      t,
      'two evictions in a row leave neither with the key, and a readmitted node returns',
      async () => {
        const out = members.splice(3);
        for (const machine of out) await agent('evict', machine.name, '--yes');
        await operator.until('it closes', ({ admission }) => admission.state === 'closing', LIMIT_MS);
        await isClosed(operator);
        assert.equal((await agent('events', '--json')).match(/"key\.rotated"/g).length, 3);
        for (const machine of out) assert.notEqual(await keyOf(machine), await keyOf(operator));
        await agent('readmit', fresh.name);
        await settled([...members, fresh]);
      },
    );
  });
});
