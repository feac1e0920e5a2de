// needs: images, cpu 1.2, memory 2 GiB, heavy
import assert from 'node:assert/strict';
import { mkdirSync, readFileSync } from 'node:fs';
import { test } from 'node:test';
import { keyLine } from '../../agent/node/release/minisign.ts';
import { openCache } from '../../build/cache.ts';
import { run } from '../../build/host.ts';
import { agentProgram } from '../../build/pipeline.ts';
import { signatureText } from '../../build/trust/minisign.ts';
import { createSignKey, readSignKey } from '../../build/trust/sign-key.ts';
import { sha256 } from '../../build/trust/testing/folder.ts';
import { settled } from '../cluster/forming.ts';
import { containers } from '../cluster/slurm/cluster.ts';
import { depth } from '../depth.ts';
import { release } from '../promises/release.ts';
import { operatorDesk } from '../ssh/desk.ts';

const SSHD = `mkdir -p /run/sshd /root/.ssh; cat >/root/.ssh/authorized_keys; ssh-keygen -A
/usr/sbin/sshd -o PermitRootLogin=prohibit-password`;
const skip = depth('a node of e3b34e43 pins the release key, and refuses other agents', 3);

test('a node of e3b34e43 pins the release key, and then verifies each agent', { skip }, async (t) => {
  const old = await release('e3b34e43');
  const agent = await agentProgram(await openCache(), t.signal, () => {});
  const { cluster, beside, end } = await containers({
    name: 'cossigned',
    subnet: '10.95.0.0/16',
    settings: { consensus: { expect: 1 } },
    machines: 1,
    built: await old.image(old.folder),
  });
  t.after(end);
  const [node] = cluster.machines;
  const { at, write, publicKey, rollout } = await operatorDesk(t, 'name: lab\n', beside);
  await settled(cluster.machines, { deadlineMs: 300_000 });
  await node.must(['sh', '-ec', SSHD], { input: publicKey });
  write('machines.yaml', `user: root\nkey: id\nmachines: [{host: ${node.address}, name: one}]\n`);
  const newKey = async (file: string): Promise<string> => {
    const line = keyLine((await createSignKey(at(file))).key);
    write('cluster.yaml', `release: {public_key: ${line}, secret_key_file: ${file}}\n`);
    return line;
  };
  const outcome = async (...words: string[]): Promise<string | undefined> => {
    const { of, stdout } = await rollout('agent', ...words);
    t.diagnostic(JSON.stringify(of.one) ?? stdout);
    return of.one?.outcome ?? of.one?.error?.code;
  };

  await t.test('the old agent is replaced with a warning, and the key is pinned', async () => {
    const line = await newKey('release.key');
    assert.match((await rollout('agent')).stdout, /"updated".*could not check signatures/);
    assert.equal(
      JSON.parse(await node.must(['node-agent', 'release', 'show', '--json'])).key.publicKey,
      line,
    );
    assert.equal(await outcome(), 'unchanged');
  });

  await t.test('an older release is refused until it is signed again', async () => {
    const bytes = Buffer.concat([readFileSync(agent.file), Buffer.from('older')]);
    const sums = Buffer.from(`${sha256(bytes)}  node-agent\n`);
    mkdirSync(at('older'));
    write('older/node-agent', bytes);
    write('older/SHA256SUMS', sums);
    write(
      'older/SHA256SUMS.minisig',
      signatureText(sums, await readSignKey(at('release.key')), 'timestamp:1700000000'),
    );
    assert.equal(await outcome('older/node-agent'), 'release.older');
    assert.equal(await outcome('older/node-agent', '--sign-key', 'release.key'), 'updated');
  });

  await t.test('an unsigned file never runs, even from a definition without a key', async () => {
    write('cluster.yaml', 'name: lab\n');
    write('unsigned', '#!/bin/sh\ntouch /run/it-ran\n');
    assert.equal(await outcome('unsigned'), 'release.unsigned');
    assert.equal((await node.exec(['test', '-e', '/run/it-ran'])).code, 1);
  });

  await t.test('another key is refused until release trust --replace', async () => {
    const line = await newKey('next.key');
    assert.equal(await outcome(), 'release.foreign');
    await node.must(['node-agent', 'release', 'trust', line, '--replace']);
    assert.equal(await outcome(), 'updated');
  });

  await t.test("the node's packages are read over SSH for outdated", async () => {
    // The engine's network may have no way to a mirror.
    const program = `import { systemOfNode } from '${import.meta.resolve('../../build/outdated/installed.ts')}';
      import { loadInventory } from '${import.meta.resolve('../../build/rollout/inventory.ts')}';
      import { withSsh } from '${import.meta.resolve('../../build/rollout/ssh.ts')}';
      const all = await loadInventory('machines.yaml');
      console.log(JSON.stringify(await withSsh(all, new AbortController().signal, (ssh) => systemOfNode(ssh, all.machines[0]))));`;
    const { stdout } = await run([...beside, process.execPath, '--eval', program], { cwd: at('.') });
    const { base, packages } = JSON.parse(stdout);
    assert.equal(base, 'debian-13');
    assert.equal(packages.length, Number(await node.must(['sh', '-c', 'dpkg -l | grep -c ^.i'])));
  });
});
