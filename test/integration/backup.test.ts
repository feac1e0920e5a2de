// needs: images, cpu 1.5, memory 3 GiB, deadlines, heavy
/** A closed cluster backs itself up to an SSH server, loses all machines, and returns on empty ones with another key. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import * as path from 'node:path';
import { test } from 'node:test';
import type { DockerCluster } from '../cluster/docker/cluster.ts';
import type { DockerMachine } from '../cluster/docker/machine.ts';
import { newKey, settled } from '../cluster/forming.ts';
import type { Machine } from '../cluster/machines.ts';
import { containers } from '../cluster/slurm/cluster.ts';
import { told } from '../cluster/transcript.ts';
import { eventuallyHolds } from '../cluster/waits.ts';
import { depth } from '../depth.ts';
import { buildWithCli } from '../images.ts';

const DEFINITION = 'name: cosbackup\nlayers: { accounting: true, jupyterhub: true }\npackages: [age]\n';
const SOON = { deadlineMs: 150_000, everyMs: 2_000 };
const LONG = { timeoutMs: 180_000 };
const FILE = '/root/lab.age';
const RESTORE = `node-agent backup restore ${FILE} --identity /root/key --yes`;
const SSHD = 'ssh-keygen -A; mkdir -p /run/sshd; systemd-run --unit=vault /usr/sbin/sshd -D';
const FACTS = `id alice; getent shadow alice | cut -d: -f2; node-agent ca show; node-agent key show --yes
squeue --noheader --sort=i --format='%i %j %u %T'; sacct -aXnP -S now-1days -E now -s CD -o JobID,JobName,User`;
const HUB = 'curl -fsS -b /root/cookies -c /root/cookies http://jupyter:8000/hub';
const LOG_IN = `${HUB}/login >/dev/null
${HUB}/login -d "username=alice&password=First-choice-1&_xsrf=$(awk '/_xsrf/ { print $7 }' /root/cookies)"`;

const sh = (machine: Machine, script: string): Promise<string> => machine.must(['sh', '-ec', script], LONG);
const shows = (machine: Machine, script: string, wanted: RegExp): Promise<unknown> =>
  eventuallyHolds(
    `${script} shows ${wanted}`,
    async () => assert.match(await sh(machine, script), wanted),
    SOON,
  );
const fails = async (machine: Machine, script: string, wanted: RegExp): Promise<void> => {
  const { code, stderr } = await machine.exec(['sh', '-ec', script], LONG);
  assert.match(stderr, wanted);
  assert.ok(code > 1);
};

test('a scheduled backup restores the same cluster on empty machines', {
  skip: depth('backups to an SSH server, and a restore onto empty containers', 8),
}, async (t) => {
  const folder = mkdtempSync(path.join(tmpdir(), 'cos-backup-'));
  t.after(() => rmSync(folder, { recursive: true, force: true }));
  writeFileSync(path.join(folder, 'cluster.yaml'), DEFINITION);
  const built = await buildWithCli({
    output: folder,
    cwd: folder,
    env: { NODE_EXTRA_CA_CERTS: process.env.NODE_EXTRA_CA_CERTS ?? '' },
    args: ['--base', 'debian-13', '--target', 'docker'],
  });
  const { cluster, end } = await containers({
    name: 'cosbackup',
    subnet: '10.113.0.0/16',
    settings: {},
    machines: 0,
    built,
  });
  t.after(end);
  await told(t, cluster, async () => {
    const vault = await cluster.add({ name: 'vault', seed: {} });
    const [a, b, c] = await install(cluster);
    await vault.stopAgent();
    await useCluster(a);
    await settled([a, b, c], SOON);
    await shows(a, `${LOG_IN}; ${HUB}/home`, /alice/);
    const cookies = await a.readText('/root/cookies');
    const before = await sh(a, FACTS);
    assert.match(before, /uid=20001.*BEGIN CERTIFICATE.*\d waits alice PENDING.*\d\|ran\|alice/s);

    await sh(vault, 'useradd --create-home --password "*" keeper; age-keygen -o /root/key');
    await sh(vault, SSHD);
    const recipients = [(await sh(vault, 'age-keygen -y /root/key')).trim()];
    const homes = { repository: `sftp:keeper@${vault.address}:homes`, keep: 2 };
    const backup = { to: `keeper@${vault.address}:my backups`, recipients, keep: 2, hours: 0.01, homes };
    await configure(a, { ...backup, homes: {} });
    await shows(
      b,
      'node-agent status || true',
      /cluster: \d min ago, \S+first.age; failed on node\d: .*Permission\s+denied/s,
    );
    await vault.writeFile('/home/keeper/.ssh/authorized_keys', await sh(a, 'node-agent backup ssh-key'));
    await sh(vault, 'mkdir "/home/keeper/my backups"; chown -R keeper /home/keeper');
    await configure(a, backup);
    await shows(
      b,
      'node-agent status || true',
      /cluster: \d min ago, keeper@\S+\s+\S+age\n.*homes: \d min ago, \S+\n/,
    );
    await sh(a, 'node-agent backup run');
    await refusesBadInput(a);

    await a.powerCut();
    await sh(vault, 'touch /root/mark');
    await shows(vault, 'find /home/keeper -name "*.age" -newer /root/mark', /age/);
    await shows(vault, 'ls /home/keeper/my*/ | wc -l', /^2$/m);
    await sh(b, 'rm -r /home/shared/*');
    for (const machine of [a, b, c]) await cluster.remove(machine);
    await sh(vault, `cp "$(ls /home/keeper/my*/*.age | tail -1)" ${FILE}`);
    assert.match(
      await sh(vault, `age -d -i /root/key ${FILE} | tar tz`),
      /etcd.db.*slurm-accounting.*slurm-controller/s,
    );

    const fresh = await install(cluster);
    const [first, second] = fresh;
    await first.writeFile('/root/key', await vault.readText('/root/key'));
    await first.writeFile(FILE, Buffer.from(await sh(vault, `base64 ${FILE}`), 'base64'));
    const said = await sh(first, RESTORE);
    assert.match(said, /^restored .* on 3 nodes/);
    assert.doesNotMatch(said, /differ.*backup\.to/);
    await eventuallyHolds(
      'it is the same cluster',
      async () => assert.equal(await sh(second, FACTS), before),
      SOON,
    );
    await settled(fresh, SOON);
    await shows(second, 'node-agent config show --origin', /^backup\.keep +cluster +2$/m);
    await sh(first, 'node-agent config set backup.hours=24');
    // The hub's database has the id that the cookie names.
    await second.writeFile('/root/cookies', cookies);
    await shows(second, `${HUB}/home`, /alice/);
    await shows(first, 'node-agent status || true', /homes: .*jobs\s+wait/s);
    await sh(second, 'scontrol release $(squeue -h -o %i)');
    await shows(second, 'node-agent status || true', /0 jobs running, 1 pending; nodes: 3 idle/);
    await shows(second, 'squeue -h -o %r', /PartitionDown/);
    await sh(first, 'node-agent backup homes restore --yes');
    assert.equal(await sh(second, 'stat -c %U ~alice/thesis; cat ~alice/thesis'), 'alice\ndraft\n');
    await sh(first, 'node-agent backup homes restore alice --to /root/one; test "$(ls /root/one)" = alice');
    await shows(second, 'cat ~alice/slurm-*.out', /draft/);
    await fails(first, RESTORE, /this cluster has accounts/);
    await sh(vault, 'systemctl stop vault');
    await fails(first, 'node-agent backup run', /Connection refused/);
    await fails(first, 'node-agent backup homes run', /Connection refused/);
  });
});

async function install(cluster: DockerCluster): Promise<[DockerMachine, DockerMachine, DockerMachine]> {
  const seed = { key: newKey(), nodeYaml: 'consensus: { expect: 3, timers: normal }' };
  const add = (name: string): Promise<DockerMachine> =>
    cluster.add({ name, seed, environment: { NODE_JOIN: cluster.machines[1]?.address ?? '' } });
  const nodes = [await add('node1'), await add('node2'), await add('node3')] as const;
  await settled(nodes, SOON);
  return [...nodes];
}

async function configure(node: Machine, backup: object): Promise<void> {
  await node.writeFile('/root/settings.yaml', JSON.stringify({ backup }));
  await sh(node, 'node-agent config apply /root/settings.yaml');
}

async function useCluster(node: Machine): Promise<void> {
  await sh(node, 'node-agent admission close --yes');
  await shows(node, 'echo long-enough | node-agent backup create /root/first.age', /^saved/);
  await sh(node, 'node-agent user add bob; echo First-choice-1 | node-agent user add alice --password');
  await shows(node, 'scontrol show config', /accounting_storage\/slurmdbd/);
  await sh(
    node,
    `cd ~alice; runuser -u alice -- sh -ec 'echo draft >thesis; sbatch -J ran --wrap=true; sbatch -J waits --hold --wrap="cat thesis"'`,
  );
  await shows(node, 'sacct -aXnP -o JobName,State', /ran\|COMPLETED/);
}

async function refusesBadInput(node: Machine): Promise<void> {
  await fails(node, 'echo mistyped | node-agent backup verify /root/first.age', /wrong passphrase/);
  await fails(node, 'node-agent backup create /root/first.age', /already exists/);
  await sh(node, 'mkdir /root/small; mount -t tmpfs -o size=8k none /root/small');
  await fails(node, 'node-agent backup create /root/small/x.age', /no space left/);
  const interrupt = `node-agent backup create /root/small/y.age & until ls -d /var/lib/clusteros/backup/work.$!.* 2>&1; do sleep 0.01; done; kill -INT $!; wait $!`;
  await fails(node, interrupt, /interrupted/);
  assert.equal(await sh(node, 'ls -A /root/small'), '');
}
