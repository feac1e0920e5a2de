// needs: cpu 1, memory 2 GiB
/** Kubernetes is a stand-in (test/cluster/k3s/stand-in-program.ts), unless CLUSTEROS_K3S names a real k3s. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { formCluster, newKey, settled } from '../../cluster/forming.ts';
import { k3sHosts } from '../../cluster/k3s/files.ts';
import type { Machine, Seed } from '../../cluster/machines.ts';
import { eventuallyHolds } from '../../cluster/waits.ts';
import { withCluster } from '../../cluster/with-cluster.ts';
import { depth } from '../../depth.ts';

const SOON = { deadlineMs: 120_000, everyMs: 1_000 };
const WITH_PASSPHRASE = { input: 'stored for tests\n', timeoutMs: 120_000 };
const RESTORE = 'node-agent backup restore /tmp/lab.age --yes';

const sh = (machine: Machine, script: string): Promise<string> =>
  machine.must(['sh', '-ec', script], WITH_PASSPHRASE);
const shows = (machine: Machine, wanted: RegExp): Promise<unknown> =>
  eventuallyHolds(
    `status shows ${wanted}`,
    async () => assert.match(await sh(machine, 'node-agent status || true'), wanted),
    SOON,
  );
const seedFor = (expect: number): Seed => ({ key: newKey(), nodeYaml: `consensus: { expect: ${expect} }\n` });
const tokenOf = async (machine: Machine): Promise<string> =>
  JSON.parse(await machine.readText(`${machine.paths.state}/k3s.json`)).serverToken;

test('a restore with Kubernetes survives a power cut, and replaces a used cluster by force', {
  skip: depth('a restore through a power cut of all machines', 4),
}, async (t) => {
  await withCluster(t, { hosts: 1, seed: seedFor(1), ...k3sHosts() }, async (cluster) => {
    const lost = cluster.machine('n1');
    await formCluster([lost]);
    await shows(lost, /1 of 1 nodes? ready, 1 server/);
    await sh(lost, 'node-agent user add alice');
    const { recipient } = JSON.parse(
      await sh(lost, 'node-agent backup keygen /tmp/key --json; mkdir /tmp/to'),
    );
    await lost.writeFile(
      lost.paths.config,
      `backup: { to: /tmp/to, recipients: [${recipient}], hours: 0.01 }`,
      0o600,
    );
    await shows(lost, /cluster: 0 min ago, n1:\/tmp\/to\//);
    assert.match(await sh(lost, 'node-agent backup verify /tmp/to/*.age -i /tmp/key'), /intact.*kubernetes/s);
    await sh(lost, 'node-agent backup create /tmp/lab.age --passphrase-file -');
    const backup = Buffer.from(await sh(lost, 'base64 /tmp/lab.age'), 'base64');
    const [token, accounts] = [await tokenOf(lost), await sh(lost, 'node-agent user list')];
    await lost.powerCut();

    const seed = seedFor(3);
    const fresh = [
      await cluster.add({ seed }),
      await cluster.add({ seed }),
      await cluster.add({ seed }),
    ] as const;
    const [first, second] = fresh;
    const isRestored = async (): Promise<void> => {
      await shows(second, /cluster: \d+ min ago, restored/);
      await settled(fresh, SOON);
      await shows(second, /3 of 3 nodes ready, 3 servers/);
      assert.equal(await sh(second, 'node-agent user list'), accounts);
      assert.equal(await tokenOf(second), token);
    };
    await formCluster(fresh);
    await first.writeFile('/tmp/lab.age', backup);
    const cut = sh(first, RESTORE).catch(String);
    await sh(first, `until [ -e ${first.paths.state}/backup/restore.json ]; do sleep 0.01; done`);
    await Promise.all(fresh.map((machine) => machine.powerCut()));
    assert.doesNotMatch(await cut, /^restored/);
    await Promise.all(fresh.map((machine) => machine.powerOn()));
    await isRestored();

    await sh(second, 'node-agent user add bob');
    await second.writeFile('/tmp/lab.age', backup);
    await assert.rejects(sh(second, RESTORE), /refusing to restore: this cluster has accounts/);
    assert.match(await sh(second, `${RESTORE} --force`), /keeps the replaced data/);
    await isRestored();
    await sh(first, `test -d ${first.paths.state}/backup/replaced-*/etcd/member`);
    await sh(first, 'node-agent user add carol');
    assert.match(await sh(first, 'node-agent user list'), /carol +20002/);
  });
});
