// needs: cpu 0.7, memory 2 GiB
/** Settings of the whole cluster, as an operator changes them. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { formCluster, newKey, settled } from '../../cluster/forming.ts';
import type { ExecResult, Machine } from '../../cluster/machines.ts';
import { step } from '../../cluster/step.ts';
import { eventuallyHolds } from '../../cluster/waits.ts';
import { withCluster } from '../../cluster/with-cluster.ts';
import { depth } from '../../depth.ts';

const SOON = { deadlineMs: 120_000, everyMs: 1_000 };
const LONG = { timeoutMs: 300_000 };

const agent = (machine: Machine, ...words: string[]): Promise<string> =>
  machine.must(['node-agent', ...words], LONG);
const config = (machine: Machine, ...words: string[]): Promise<string> => agent(machine, 'config', ...words);
const attempt = (machine: Machine, ...words: string[]): Promise<ExecResult> =>
  machine.exec(['node-agent', 'config', ...words], LONG);

async function print(machines: readonly Machine[], command: string, pattern: RegExp): Promise<void> {
  for (const machine of machines) {
    const check = async () => assert.match(await machine.must(['sh', '-c', command], LONG), pattern);
    await eventuallyHolds(`${machine.name}: ${command}`, check, SOON);
  }
}

const listenOn = (machines: readonly Machine[], port: number): Promise<void> =>
  print(machines, 'wg show wg0 listen-port', new RegExp(`^${port}`));

async function notes(machine: Machine, pattern: RegExp): Promise<void> {
  await machine.until(
    `notes ${pattern}`,
    (it) => it.notes?.some(({ text }) => pattern.test(text)) ?? false,
    SOON.deadlineMs,
  );
}

/** As a firewall between the machines would. */
async function block(machine: Machine, port: number): Promise<void> {
  const rules = `type filter hook input priority -10; udp dport ${port} drop;`;
  await machine.must(['nft', '-f', '-'], { input: `table inet site${port} { chain input { ${rules} }; }\n` });
}

test('settings reach every node of a closed cluster, and follow a restore', {
  skip: depth('cluster settings: edits, workers, a node that was off, a restore', 4),
}, async (t) => {
  const seed = { key: newKey(), nodeYaml: 'consensus: { expect: 4 }\nshutdown: { wait: 30 }\n' };
  await withCluster(t, { hosts: 4, seed }, async ({ machines: all }) => {
    const seen = await formCluster(all);
    const worker = all[seen.findIndex(({ consensus }) => consensus?.place !== 'voter')];
    const [a, b, c] = all.filter((it) => it !== worker);
    assert.ok(a && b && c && worker);
    await agent(a, 'admission', 'close', '--yes');
    await print([worker], 'node-agent status', /this node is a\s+worker/);
    await settled(all);

    await step(t, 'a node whose file differs from the others says so, and stays ready', async () => {
      await worker.writeFile(worker.paths.config, 'workloads: {slurm-controller: {extra: [KillWait=61]}}\n');
      await notes(worker, /differ from those of n., n., n.: workloads.slurm-controller.extra/);
      await notes(a, new RegExp(`differ from those of ${worker.name}:`));
      assert.equal((await worker.agentStatus()).state, 'ready');
    });
    await step(t, 'two changes at once both arrive, and override the seed', async () => {
      const said = await Promise.all([
        config(a, 'set', 'shutdown.wait=600'),
        config(b, 'set', 'mail.port', '587'),
      ]);
      for (const text of said) assert.match(text, /reached 4 of 4 nodes/);
      const shown = await config(worker, 'show', '--origin');
      assert.match(shown, /^shutdown.wait +cluster +600 +\(seed has 30\)$/m);
      assert.match(shown, /^mail.port +cluster +587$/m);
      assert.match((await attempt(worker, 'set', 'mail.port=26')).stderr, /run this on a core node/);
    });
    await step(t, 'an edit applies, unless another change came first', async () => {
      const edit = (editor: string) =>
        a.exec(['env', `EDITOR=${editor}`, 'node-agent', 'config', 'edit'], LONG);
      assert.match((await edit('sed -i s/600/601/')).stdout, /revision 3 .*: shutdown.wait/);
      const { code, stderr } = await edit('node-agent config unset mail; sed -i s/601/602/');
      assert.equal(code, 4);
      assert.match(await a.must(['cat', /saved in (\S+)/.exec(stderr)?.[1] ?? '']), /wait: 602/);
      await config(b, 'undo');
      assert.match(await config(worker, 'history'), /^5 .* current +mail.port=587\n4 .* unset mail.port/m);
    });
    await agent(a, 'snapshot', 'save', '/tmp/before.db');
    await step(t, 'a firewall change passes its trial, also on a worker', async () => {
      assert.match(await config(a, 'set', 'firewall.open=tcp/8081'), /reached 4 of 4/);
      await print(all, 'nft list table inet clusteros', /dport 8081 accept/);
    });
    await step(t, 'a node that was off finds the mesh on its new port', async () => {
      await worker.powerCut();
      assert.match(await config(a, 'set', 'mesh.port=51830'), new RegExp(`Not confirmed by ${worker.name}`));
      await worker.powerOn();
      await listenOn(all, 51830);
      await notes(worker, /^revision 7$/);
    });
    await step(t, 'a node that starts without a quorum uses the copy on its disk', async () => {
      for (const machine of [b, c, worker]) await machine.powerCut();
      await print([a], 'node-agent status', /no quorum: 1 of 3/);
      await a.killAgent();
      await a.startAgent();
      await notes(a, /^revision 7$/);
      assert.equal(await config(a, 'show', 'mesh.port'), '51830\n');
    });
    await step(t, 'an older snapshot brings its settings, and the newer ones can be applied', async () => {
      await agent(a, 'recover', '--from-snapshot', '/tmp/before.db', '--yes');
      await notes(a, /^revision 5$/);
      await listenOn([a], 51820);
      await config(a, 'apply', `${a.paths.state}/settings-before-restore.yaml`);
      await listenOn([a], 51830);
    });
  });
});

test('a change that cuts nodes off is taken back', {
  skip: depth('cluster settings: a lost node, a lost quorum, restarts during a trial', 5),
}, async (t) => {
  const seed = { key: newKey(), nodeYaml: 'consensus: { expect: 3 }\n' };
  await withCluster(t, { hosts: 3, seed }, async ({ machines: all }) => {
    await formCluster(all);
    const [a, b, c] = all;
    assert.ok(a && b && c);
    await block(c, 51831);
    for (const machine of all) await block(machine, 51832);
    const isRefused = async (port: number, reason: RegExp) => {
      const { code, stdout, stderr } = await attempt(a, 'set', `mesh.port=${port}`);
      assert.equal(code, 4, stdout + stderr);
      assert.match(stderr, reason);
      await listenOn(all, 51820);
      await settled(all, SOON);
    };

    await step(t, 'when it costs one node', () => isRefused(51831, /taken back\n +n3: lost contact/));
    await step(t, 'when it costs the quorum', () => isRefused(51832, /taken back\n +n1, n2, n3: /));
    await step(t, 'when all agents are killed during the trial', async () => {
      const command = attempt(a, 'set', 'mesh.port=51832');
      await listenOn([a], 51832);
      for (const machine of all) await machine.killAgent();
      await command;
      for (const machine of all) await machine.startAgent();
      await print([b], 'node-agent config history', /^3 .* taken-back .*\n.*agent restarted/m);
      await listenOn(all, 51820);
      await settled(all, SOON);
    });
    await step(t, 'on a node that missed the trial, which keeps the harmless part', async () => {
      await c.powerCut();
      await config(a, 'set', 'mesh.port=51833', 'shutdown.wait=7');
      await c.powerOn();
      await block(c, 51833);
      await c.until(
        'is back in the quorum, and says why it differs',
        (it) => it.consensus?.quorum === true && it.conditions.some(({ code }) => code === 'config.cut-off'),
        SOON.deadlineMs,
      );
      await listenOn([c], 51820);
      assert.equal(await config(c, 'show', 'shutdown.wait'), '7\n');
    });
  });
});
