// needs: images, cpu 2, memory 3 GiB
/** What containers cannot show of a cluster without settings: NFS, quotas, Charliecloud, and the limits of cgroup v2. */
import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import * as path from 'node:path';
import { test } from 'node:test';
import { newKey } from '../cluster/forming.ts';
import { asUser, IN_TIME, mounted } from '../cluster/home/pair.ts';
import { withMachines } from '../cluster/qemu/with-machines.ts';
import { eventuallyHolds } from '../cluster/waits.ts';
import { depth } from '../depth.ts';
import { buildWithCli, TEST_IMAGES } from '../images.ts';

const LONG = { timeoutMs: IN_TIME.deadlineMs };
const nodeYaml = `consensus: { expect: 2, timers: slowest }
workloads: { node-metrics: { enabled: false }, page: { enabled: false } }
`;
const UNITS = ['systemctl', 'show', '--property=InvocationID', 'node-agent', 'clusteros-etcd', 'ssh'];

const ssh = (machine, input, name = 'anna') =>
  machine.exec(['ssh', '-qT', '-i/root/key', '-oStrictHostKeyChecking=no', `${name}@127.0.0.1`, 'sh -e'], {
    input,
    ...LONG,
  });

async function prints(machine, input, expected) {
  const { stdout, stderr } = await ssh(machine, input);
  assert.match(stdout, expected, `${stdout}${stderr}`);
}

test('two machines share homes without a setting, and outlast their users', {
  skip: depth('default homes, scratch space and runaway logins, on two emulated machines', 6),
}, async (t) => {
  const folder = path.join(TEST_IMAGES, 'cosdevel');
  mkdirSync(folder, { recursive: true });
  writeFileSync(path.join(folder, 'cluster.yaml'), 'base: debian-13\nlayers: {devel: true}\n');
  const { image } = await buildWithCli({ output: folder, cwd: folder, args: ['--target', 'qcow2'] });
  await withMachines(t, { image, machines: 2, seed: { key: newKey(), nodeYaml } }, async ({ machines }) => {
    const isIdle = async () => assert.equal(await machines[0].must(['sinfo', '-h', '-o%D,%T']), '2,idle\n');
    await eventuallyHolds('both take jobs', isIdle, IN_TIME);
    const seen = await Promise.all(machines.map((it) => it.agentStatus()));
    const voter = machines[seen.findIndex(({ consensus }) => consensus.place === 'voter')];
    await voter.must(['ssh-keygen', '-q', '-t', 'ed25519', '-N', '', '-f', '/root/key']);
    await voter.must(['node-agent', 'user', 'add', 'anna'], LONG);
    await voter.must(['node-agent', 'user', 'key', 'add', 'anna', '/root/key.pub'], LONG);
    for (const machine of machines) await mounted(machine);
    const before = await voter.must(UNITS);
    const leavesRoom = async (machine) => {
      const free = await machine.must(['df', '--block-size=1M', '--output=avail', machine.paths.state]);
      assert.ok(Number(free.split('\n')[1]) > 300, free);
    };

    await t.test('status names the server, and a job has the same home on both', async () => {
      const shown = await Promise.all(machines.map((it) => it.exec(['node-agent', 'status'])));
      const asked = await Promise.all(machines.map((it) => it.exec(['node-agent', 'leave'])));
      assert.equal(asked.filter(({ stderr }) => /the only copy/.test(stderr)).length, 1);
      for (const words of [/this node is the file server/, /the file server is \S+/])
        assert.equal(shown.filter(({ stdout }) => words.test(stdout)).length, 1);
      await prints(
        voter,
        "echo 42 >in; srun -N2 sh -c 'echo $(stat -fc %T .) $(cat in)' | sort",
        /^ext\S+ 42\nnfs 42\n$/,
      );
    });
    await t.test('neither scratch space nor a home fills the disk of etcd', async () => {
      const fill =
        "srun -N2 --tmp=1G sh -c 'fallocate -l 9G $TMPDIR/x; df -m --output=avail /var/spool/slurmd' 2>&1";
      await prints(
        voter,
        `${fill} | awk '/quota/ { q++ } $1 + 0 > 300 { f++ } END { print q, f }'`,
        /^2 2\n$/,
      );
      await prints(voter, 'fallocate -l 9G large 2>&1', /quota exceeded/);
      for (const machine of machines) await leavesRoom(machine);
      await prints(voter, 'rm large; echo gone', /gone/);
    });
    await t.test('a container image runs as a job, without root', async () => {
      const input = `mkdir root; cd root; mkdir bin dev etc proc sys tmp; touch etc/passwd etc/group; echo inside >mark
        cp --parents /bin/cat $(ldd /bin/cat | grep -o '/[^ ]*') .; tar -czf ../image.tar.gz .; cd
        ch-convert image.tar.gz ./image >&2; srun -N2 ch-run ./image -- /bin/cat /mark`;
      await prints(voter, input, /^inside\ninside\n$/);
    });
    await t.test('a runaway process ends alone', async () => {
      await prints(
        voter,
        'tail /dev/zero || echo $?; cat /proc/self/cgroup',
        /^137\n0::.*user-accounts-20000/,
      );
      assert.match(await voter.must(['dmesg']), /oom_memcg=\S*user-accounts-20000/);
    });
    await t.test('a local home joins the quota, and is gathered by NFS', async () => {
      for (const machine of machines) {
        // As in a cluster from before the choice.
        const input = `install -d -o anna -g anna /home/anna; su anna -c 'hostname >/home/anna/old'
          sed 's,/home/shared/,/home/,' /etc/userdb/anna.user >/run/anna.user
          unshare --mount sh -c 'mount --bind /run/anna.user /etc/userdb/anna.user; /usr/lib/clusteros/make-local-homes'`;
        await machine.must(['sh', '-e'], { input, ...LONG });
        assert.match(
          (await machine.exec(asUser('anna', 'fallocate', '-l9G', '/home/anna/x'))).stderr,
          /quota/,
        );
        await leavesRoom(machine);
        await machine.must(['rm', '/home/anna/x']);
      }
      await voter.must(['node-agent', 'home', 'gather', '--yes'], LONG);
      await prints(voter, 'sort -u old from-*/old | wc -l', /^2\n$/);
    });
    assert.equal(await voter.must(UNITS), before, 'no service was restarted');
  });
});
