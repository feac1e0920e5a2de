// needs: images, cpu 1.5, memory 6 GiB, deadlines, heavy
/** A new cluster of containers: what an account has to work with, and what it cannot take from others. */
import assert from 'node:assert/strict';
import { after, afterEach, before, describe, test } from 'node:test';
import { holderOf } from '../cluster/leadership.ts';
import { classroom, user } from '../cluster/notebooks/classroom.ts';
import { hubSession } from '../cluster/notebooks/session.ts';
import { allIdle } from '../cluster/slurm/cluster.ts';
import { eventuallyHolds } from '../cluster/waits.ts';
import { depth } from '../depth.ts';

const PASSWORD = 'a long password';
const LIMIT_MS = 120_000;
const SCRATCH = '/var/spool/slurmd/scratch';
const SHARED_CORES = 'PartitionName=notebooks Nodes=ALL OverSubscribe=FORCE:8';
const skip = depth('shared homes, tools, scratch space, limits and privacy', 7);

describe('people share a new cluster', { skip }, () => {
  let room: Awaited<ReturnType<typeof classroom>>;
  const node = (number) => room.cluster.machine(`node${number}`);
  const as = (name, input, machine = node(1)) =>
    machine.must(['su', '-', name, '-c', 'set -e; eval "$(cat)"'], { input, timeoutMs: LIMIT_MS });
  const until = (what, check) => eventuallyHolds(what, check, { deadlineMs: LIMIT_MS, everyMs: 1_000 });
  const cancel = async () => {
    for (const name of ['anna', 'ben']) await node(1).must(['scancel', `--user=${name}`]);
    await allIdle(room.cluster);
  };
  const startNotebook = async (hub) => {
    await hub.logIn('anna', PASSWORD);
    await hub.submit('/hub/spawn', { memory: 1, node: 'node2' });
    await until('it is ready', async () =>
      assert.match(await hub.get('/hub/spawn-pending/anna'), /^location: .*\/user\/anna/im),
    );
  };

  before(async () => {
    room = await classroom('cossharing', '10.122', {
      layers: { devel: true, privacy: true },
      node: { workloads: { 'slurm-controller': { user_jobs: 20, user_scripts: 4, extra: [SHARED_CORES] } } },
    });
    for (const name of ['ben', 'anna'])
      await node(1).must(['node-agent', 'user', 'add', name, '--password'], { input: `${PASSWORD}\n` });
  });
  afterEach(cancel);
  after(() => room?.end());

  test('the first job reads and writes the files of the node that submitted it', async () => {
    const said = await as('anna', 'echo 42 >in; sbatch --wait -wnode2 -oout --wrap "cat in" 2>&1; cat out');
    assert.match(said, /^Submitted batch job \d+\n42\n$/);
    assert.match(
      (await node(3).exec(['node-agent', 'status'])).stdout,
      /home: all containers share one volume/,
    );
    await assert.rejects(as('ben', 'ls ~anna'), /Permission denied/);
  });

  test('an account has tools, manuals, environments, compilers and modules', async () => {
    await as(
      'anna',
      'type nano vi curl git rsync tmux htop; python3 -m venv env; srun -wnode3 env/bin/pip --version',
    );
    assert.match(await as('anna', 'man sbatch | head -20'), /Submit a batch script/);
    await user(node(1), 'add', 'software');
    await as(
      'software',
      `chmod 755 .; mkdir -p modules/answer bin; echo 'int main() { return 42; }' | gcc -xc - -o bin/answer
       echo 'prepend_path("PATH", "/home/shared/software/bin")' >modules/answer/1.lua`,
    );
    const job = "printf '#!/bin/bash\\nmodule load answer\\nanswer\\n' | sbatch -Q --wait -wnode2 || echo $?";
    assert.equal(await as('anna', job), '42\n');
  });

  test('each job has scratch space on a disk of each node, until it ends', async () => {
    const work =
      'cd $TMPDIR; head -c 300M /dev/zero >x; mkdir -p a/b; chmod 0 a; ln -s ~ home; stat -c %a:%n $PWD';
    await as(
      'anna',
      `echo '${work}' >work; sbatch --wait -N2 --mem=100M --tmp=1G -oout --wrap 'srun sh -e work'`,
    );
    assert.match(await as('anna', 'cat out'), new RegExp(`^(700:${SCRATCH}/\\d+\\n)\\1$`));
    await allIdle(room.cluster);
    for (const machine of room.cluster.machines) assert.equal(await machine.must(['ls', SCRATCH]), '');
    assert.equal(await as('anna', 'test -e work; TMPDIR=/var/tmp srun printenv TMPDIR'), '/var/tmp\n');
    await assert.rejects(as('anna', 'sbatch --tmp=900T --wrap true'), /disk/i);

    const job = (
      await as('anna', "sbatch --parsable --hold -wnode1 -oout --wrap 'stat -c %U $TMPDIR'")
    ).trim();
    await as('ben', `mkdir -m 777 ${SCRATCH}/${job}`);
    await as('anna', `scontrol release ${job}`);
    await until('it has another folder', async () => assert.equal(await as('anna', 'cat out'), 'anna\n'));
  });

  test('a flood of jobs or scripts is refused, and others still submit', async () => {
    const flood =
      'sbatch --hold --array=1-29:2%4 --wrap true; for _ in {1..8}; do sleep 1.1; timeout 5 sbatch --hold --wrap true; done';
    await assert.rejects(as('ben', flood), /the limit is 20 jobs per user.*retrying/s);
    // The array and five jobs; SLURM's table of jobs may lack those of one second.
    assert.match(await as('ben', 'squeue -ho %F | sort -u | wc -l'), /^[67]$/m);
    await as('anna', 'sbatch --wait --wrap true');
    await as(
      'ben',
      "scancel --me; sleep 2; { echo '#!/bin/sh'; yes '# data' | head -c 3M; } >big; sbatch --hold big; sleep 2",
    );
    await assert.rejects(as('ben', 'sbatch big'), /the limit is 4 MiB/);
  });

  test('a login that starts processes without end stops at its own limit', async () => {
    const flood = `python3 -c '
import _thread, time
_thread.stack_size(65536)
try:
    for count in range(6000): _thread.start_new_thread(time.sleep, (60,))
finally: print(count)' 2>/dev/null || true`;
    const count = Number(await as('ben', flood));
    assert.ok(count > 4000 && count < 4096, `${count}`);
  });

  test('nobody sees the jobs and processes of others', async () => {
    await as('anna', 'sbatch -wnode1 -J 987654 --wrap "sleep 987654"; nohup sleep 987654 >/dev/null 2>&1 &');
    const look = 'squeue; ps -ef; systemctl status 2>&1; systemctl status user.slice 2>&1; true';
    assert.match(await as('anna', look), /987654/);
    assert.doesNotMatch(await as('ben', look), /987654/);
  });

  test('a notebook starts on a node whose cores other notebooks have', async (t) => {
    await until('the partition exists', async () => assert.match(await as('ben', 'sinfo'), /notebooks/));
    await as('ben', 'sbatch -pnotebooks -wnode2 -c $(sinfo -hn node2 -o %c) --mem=1G --wrap "sleep 900"');
    await until('it runs', async () => assert.equal(await as('ben', 'squeue -ho %T'), 'RUNNING\n'));
    const hub = hubSession(t, room);
    await startNotebook(hub);
    assert.equal(await node(1).must(['squeue', '-ho%P %T %N']), 'notebooks RUNNING node2\n'.repeat(2));
    await cancel();
    await until('the form is back', async () =>
      assert.match(await hub.get('/hub/spawn'), /id="partition"><option value="notebooks"/),
    );
  });

  test('a new cluster key ends logins and tokens, and the notebook continues', async (t) => {
    const hub = hubSession(t, room);
    await startNotebook(hub);
    const page = await hub.get('/user/anna/lab', '-L');
    const token = /"token": "(\w+)"/.exec(page)?.[1];
    const program = hubSession(t, room, [`Authorization: token ${token}`]);
    assert.match(await program.get('/hub/api/user'), /^HTTP\S+ 200/);
    const job = await as('anna', 'squeue -h -o %A');
    await node(1).must(['node-agent', 'key', 'rotate', '--yes'], { timeoutMs: 300_000 });
    await until('she is out', async () => {
      room.authority = await node(1).must(['node-agent', 'ca', 'show']);
      assert.match(await hub.get('/hub/home'), /^location: \/hub\/login/im);
    });
    assert.match(await program.get('/hub/api/user'), /^HTTP\S+ 403/);
    const again = hubSession(t, room);
    await again.logIn('anna', PASSWORD);
    await until('she is back', async () =>
      assert.match(await again.get('/user/anna/lab', '-L'), /<title>JupyterLab/),
    );
    assert.equal(await as('anna', 'squeue -h -o %A'), job);
  });

  test("another user's server keeps neither the route of an ended notebook, nor the hub's address", async (t) => {
    const hub = hubSession(t, room);
    await hub.logIn('anna', PASSWORD);
    const hasForm = () =>
      until('the form is back', async () => assert.match(await hub.get('/hub/spawn'), /id="memory"/));
    const serve = (port, machine) =>
      as('ben', `nohup timeout 300 python3 -m http.server ${port} >/dev/null 2>&1 &`, machine);
    await hasForm();
    await startNotebook(hub);
    const [, port] = /0\.0\.0\.0:(\d+) .*"notebook"/.exec(await as('anna', 'ss -Hltnp', node(2)));
    await cancel();
    await serve(port, node(2));
    await hasForm();

    const holder = await holderOf(room.cluster.machines, 'jupyterhub');
    const next = holder === node(2) ? node(3) : node(2);
    await serve(8000, next);
    await until('it listens', async () => void (await next.must(['curl', '-fsS', 'http://127.0.0.1:8000'])));
    const moved = node(1).exec(['node-agent', 'role', 'move', 'jupyterhub', next.name], {
      timeoutMs: LIMIT_MS,
    });
    const answers = [];
    await until('the hub has failed there, and runs elsewhere', async () => {
      answers.push(await hub.get('/hub/health').catch(String));
      assert.match(await next.must(['journalctl', '-unode-agent']), /role ended here.*jupyterhub/);
      assert.match(answers.at(-1), /^HTTP\S+ 200/);
    });
    await moved;
    assert.doesNotMatch(answers.join(), /SimpleHTTP/);
  });
});
