// needs: images, cpu 1.5, memory 5 GiB, deadlines, heavy
/** What people meet on a cluster that they share, in containers with local home directories. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after, afterEach, before, describe, test } from 'node:test';
import { holderOf } from '../cluster/leadership.ts';
import { type Classroom, classroom, user } from '../cluster/notebooks/classroom.ts';
import { hubSession } from '../cluster/notebooks/session.ts';
import { allIdle } from '../cluster/slurm/cluster.ts';
import { eventuallyHolds } from '../cluster/waits.ts';
import { depth } from '../depth.ts';

const PASSWORD = 'a long password';
const LIMIT_MS = 120_000;
const skip = depth('first jobs, mail, wrong passwords, a shutdown and home gather', 7);

describe('the first day of a shared cluster', { skip }, () => {
  let room: Classroom;
  const node = (number) => room.cluster.machine(`node${number}`);
  const as = (name, command, input) =>
    node(1).exec(['su', '-', name, '-c', command], { input, timeoutMs: LIMIT_MS });
  const until = (what, check) => eventuallyHolds(what, check, { deadlineMs: LIMIT_MS, everyMs: 1_000 });
  const queue = async (...options) => (await node(1).must(['squeue', '--noheader', ...options])).trim();
  const add = (name, ...options) =>
    node(1).must(['node-agent', 'user', 'add', name, '--password', ...options], { input: `${PASSWORD}\n` });
  const cancel = async () => {
    await node(1).must(['scancel', '--user=anna']);
    await allIdle(room.cluster);
  };

  before(async () => {
    room = await classroom('cosfirstday', '10.121');
    // As in a cluster whose first account is older than its volume.
    await node(1).must(['mv', '/run/clusteros/home/volume', '/run/volume']);
    await add('anna');
    await node(1).must(['mv', '/run/volume', '/run/clusteros/home/volume']);
  });
  afterEach(cancel);
  after(() => room?.end());

  test('the first job of an account runs where it never logged in, and sbatch warns', async () => {
    for (const words of [
      ['add', 'first.last'],
      ['remove', 'first.last', '--yes'],
      ['add', 'first.last'],
    ])
      await user(node(1), ...words);
    const { code, stderr } = await as('first.last', 'sbatch --wait -wnode2 -oout --wrap "stat -c %U:%a ."');
    assert.equal(code, 0, stderr);
    assert.match(stderr, /home directory is not shared/);
    assert.equal(await node(2).readText('/home/first.last/out'), 'first.last:700\n');
    for (const option of ['--parsable', '--quiet', '--chdir=/tmp'])
      assert.equal((await as('anna', `sbatch ${option} --wrap true`)).stderr, '', option);
    await user(node(1), 'remove', 'first.last', '--yes');
    await user(node(1), 'add', 'first.last');
    assert.equal(await node(2).readText('/home/first.last/out'), 'first.last:700\n', 'a used home stays');
  });

  test('no option of a job adds a line or a state to the log of ended jobs', async () => {
    for (const option of ['account', 'wckey', 'chdir'])
      assert.match((await as('anna', `sbatch --${option}='a\nb' --wrap true`)).stderr, /control character/);
    await as('anna', "sbatch --hold -J 'lr=0.1 JobState=PENDING' --wrap true");
    assert.match(await queue('--format=%j'), /^lr=0\.1 JobState\?PENDING$/m);
  });

  test('sbatch warns of mail without a relay, and a relay gets it', async () => {
    const submit = (options) => as('anna', `sbatch -D/tmp --mail-type=END ${options} --wrap true`);
    assert.match((await submit('--wait')).stderr, /sends no mail/);
    assert.equal((await submit('--wait --parsable')).stderr, '');
    const holder = await holderOf(room.cluster.machines, 'slurm-controller');
    await holder.writeFile(
      '/run/relay.py',
      readFileSync(new URL('../cluster/slurm/relay.py', import.meta.url)),
    );
    await holder.must(['systemd-run', 'python3', '/run/relay.py', '2525', '/run/mails']);
    await holder.writeFile(
      '/etc/clusteros/node.yaml',
      'mail: {relay: 127.0.0.1, port: 2525, from: lab@example.invalid}\n',
    );
    await until('slurmctld has it', async () =>
      assert.match(await holder.must(['scontrol', 'show', 'config']), /job-mail/),
    );
    assert.equal((await submit('-J first')).stderr, '');
    await submit("-J 'größer =?utf-8?q?=0ABcc:_x?=' --mail-user=a@b.invalid,ben");
    await until('both arrive', async () => {
      const mails = await holder.readText('/run/mails');
      const recipients = [...mails.matchAll(/^rcpt to:<(.*)>/gim)].map(([, address]) => address);
      assert.deepEqual(recipients.sort(), ['a@b.invalid', 'anna@example.invalid', 'ben@example.invalid']);
      assert.match(mails, /^Subject:\s+Slurm Job_id=\d+ Name=first Ended/m);
      assert.doesNotMatch(mails, /^Bcc/m);
    });
  });

  test('the form says that homes are local, and offers the node of the last notebook', async (t) => {
    const hub = hubSession(t, room);
    assert.match(await hub.logIn('anna', PASSWORD), /^set-cookie: jupyterhub-hub-login=.*; Secure/im);
    assert.match(await hub.get('/hub/spawn'), /not shared/);
    await hub.submit('/hub/spawn', { memory: 1, node: 'node3' });
    await until('it is ready', async () =>
      assert.match(await hub.get('/hub/spawn-pending/anna'), /^location: .*\/user\/anna/im),
    );
    assert.equal(await queue('--user=anna', '--format=%P %N'), 'all node3');
    await cancel();
    await until('the form is back', async () =>
      assert.match(await hub.get('/hub/spawn'), /id="node"><option value="node3">/),
    );
  });

  test('the hub limits wrong passwords, logs their address, and refuses administrators', async (t) => {
    await add('ben');
    const logIn = (name, password) => hubSession(t, room, ['X-Real-IP: 192.0.2.7']).logIn(name, password);
    const answers = await Promise.all(Array.from({ length: 12 }, () => logIn('ben', 'wrong')));
    assert.equal(answers.filter((answer) => /^HTTP\S+ 429/.test(answer)).length, 2);
    assert.match(await logIn('ben', PASSWORD), /Too many wrong passwords/);
    assert.match(await logIn('anna', PASSWORD), /^HTTP\S+ 302/);
    const link = await user(node(1), 'login-link', 'ben');
    assert.match(await logIn('ben', link.replace(/.*:/, '')), /^HTTP\S+ 302/);
    const holder = await holderOf(room.cluster.machines, 'jupyterhub');
    assert.match(
      await holder.must(['journalctl', '-uclusteros-role-jupyterhub']),
      /for ben from 10\.121\.0\.1$/m,
    );

    const earlier = hubSession(t, room);
    await earlier.logIn('ben', PASSWORD);
    assert.match(await earlier.get('/hub/home'), /^HTTP\S+ 200/);
    await user(node(1), 'group', 'add', 'sudo', 'ben');
    assert.match(await logIn('ben', PASSWORD), /Accounts with sudo/);
    await until('his browser is out', async () =>
      assert.match(await earlier.get('/hub/home'), /^location: \/hub\/login/im),
    );
  });

  test('a shutdown lets scripts and tasks save their work, and counts no job as completed', async () => {
    const holder = await holderOf(room.cluster.machines, 'slurm-controller');
    const worker = holder === node(2) ? node(3) : node(2);
    await worker.writeFile('/etc/clusteros/node.yaml', 'shutdown: {wait: 1}\n');
    const work = (name) =>
      `trap "sleep 3; echo saved >${name}; wait; exit 0" TERM; : >${name}; sleep 900 & wait`;
    const script = `#!/bin/bash\nsrun bash -c '${work('task')}' &\n${work('script')}\n`;
    const job = (await as('anna', `sbatch --parsable -w${worker.name}`, script)).stdout.trim();
    await until(
      'it runs',
      async () => void (await worker.must(['ls', '/home/anna/task', '/home/anna/script'])),
    );
    await worker.restart();
    assert.doesNotMatch(
      await worker.must(['journalctl', '-uclusteros-node-slurm']),
      /slurmstepd.*remains running/,
    );
    assert.equal(await worker.must(['cat', '/home/anna/task', '/home/anna/script']), 'saved\nsaved\n');
    assert.equal(await queue('--states=all', `--jobs=${job}`, '--format=%T'), 'NODE_FAIL');
    await allIdle(room.cluster);
  });

  test('home gather loses no file, also of a node that is off, and a second one brings only changes', async () => {
    await add('gus');
    const on = (number, input) => node(number).must(['su', '-', 'gus', '-c', 'bash -e'], { input });
    const gather = () => node(1).exec(['node-agent', 'home', 'gather', '--yes'], { timeoutMs: LIMIT_MS });
    for (const number of [1, 2, 3])
      await on(
        number,
        `mkdir work; echo ${number} >work/x; chmod 555 work; echo same >same; echo ${number} >'-n ${number}'`,
      );
    await on(2, "echo '# mine' >>.bashrc; ln -s /etc/shadow link; echo odd >$'a\\nb'; ln ./'-n 2' hard");
    await node(2).must(['install', '--mode=0600', '/etc/hostname', '/home/gus/of-root']);
    await node(3).powerCut();
    await until('a file that gus cannot read is reported', async () =>
      assert.match((await gather()).stderr, /not copied: gus on node2/),
    );
    await node(2).must(['chown', 'gus', '/home/gus/of-root']);
    assert.match((await gather()).stdout, /Not copied from node3/);
    await node(3).powerOn();
    await until('node3 follows', async () =>
      assert.equal(await on(1, 'cat work/x from-*/work*/x | sort; cat ./-n*'), '1\n2\n3\n1\n2\n3\n'),
    );
    assert.equal(
      await on(
        3,
        'pwd; tail -1 .bashrc; readlink link; cat a?b of-root; stat -c %h hard; stat -c %a work; find -name same',
      ),
      '/home/shared/gus\n# mine\n/etc/shadow\nodd\nnode2\n2\n555\n./same\n',
    );
    await on(2, 'rm same; echo late >/home/gus/late');
    assert.equal((await gather()).code, 0);
    assert.equal(await on(1, 'test ! -e same; cat late /home/gus/same'), 'late\nsame\n');
  });
});
