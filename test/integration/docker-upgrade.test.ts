// needs: images, cpu 1.5, memory 3 GiB, deadlines, heavy
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import * as path from 'node:path';
import { test } from 'node:test';
import { listPrevious, removeCluster } from '../../build/docker/cluster.ts';
import { findEngine } from '../../build/docker/engine.ts';
import { findImage } from '../../build/docker/image.ts';
import { nodesOf } from '../../build/docker/spec.ts';
import { run } from '../../build/host.ts';
import { dockerMachine } from '../cluster/docker/machine.ts';
import { type Accepted, eachRanOnce, preparePeople, submit } from '../cluster/slurm/ledger.ts';
import { eventuallyHolds } from '../cluster/waits.ts';
import { depth } from '../depth.ts';
import { testEngine } from '../docker/engine.ts';
import { cli, testImage } from '../images.ts';
import { release } from '../promises/release.ts';

const [NAME, SUBNET] = ['cosupgrade', '10.94.0.0/16'];
const WAIT = { deadlineMs: 120_000, everyMs: 1_000 };
const HOST_KEY = '/etc/ssh/ssh_host_ed25519_key';
const SELF = `node-agent status --json | grep -m 1 '^  "id"'; hostname -i; id alice; id anna
sha256sum /etc/machine-id ${HOST_KEY} ${HOST_KEY}.pub /home/alice/job.sh`;
/** The ledger must outlive the containers. */
const LEDGER = '/home/ledger';
const skip = depth("a quick cluster of e3b34e43 takes today's image node by node, under jobs", 8);

test("a quick cluster of e3b34e43 takes today's image under jobs, and loses nothing", { skip }, async (t) => {
  const old = await release('e3b34e43');
  const [before, after] = [await old.image(old.folder), await testImage('debian-13', 'docker')];
  const folder = mkdtempSync(path.join(tmpdir(), 'cos-upgrade-'));
  const daemon = await testEngine();
  const env = { ...daemon.env, XDG_STATE_HOME: folder };
  const engine = await findEngine(env, new AbortController().signal);
  t.after(async () => {
    await removeCluster(engine, NAME);
    await daemon.end();
    rmSync(folder, { recursive: true });
  });
  const up = ['cluster', 'up', '--name', NAME, '--nodes', '3', '--subnet', SUBNET, '--image', before.image];
  await run([process.execPath, path.join(old.folder, 'bin/clusteros-build.mjs'), ...up], {
    env,
    cwd: folder,
  });
  const image = await findImage(engine, { named: after.image, output: '', say: () => {} });
  const cluster = { name: NAME, image, nodes: 3, subnet: SUBNET, seed: '', runsPods: false, environment: {} };
  const machines = nodesOf(cluster).map((node) =>
    dockerMachine({ engine, cluster, node, ownSeed: false, onPowerOn: async () => {} }),
  );
  const [first] = machines;
  assert.ok(first);
  const onAll = (script: string): Promise<string[]> =>
    Promise.all(machines.map((machine) => machine.must(['sh', '-ec', script])));
  const inspect = async (format: string): Promise<string[]> =>
    (
      await engine.run([
        'container',
        'inspect',
        '--format',
        format,
        ...machines.map(({ node }) => node.container),
      ])
    ).stdout
      .trim()
      .split('\n');
  const drains = async (): Promise<string> =>
    (await first.must(['sinfo', '--list-reasons', '--noheader', '--format=%N %E'])).trim();

  /** @param stopAt Ctrl-C when it says this */
  const upgrade = async (words: readonly string[], stopAt?: RegExp) => {
    const [program = '', ...args] = cli('cluster', 'upgrade', '--name', NAME, ...words);
    const child = spawn(program, args, { env: { ...process.env, ...env }, cwd: folder, signal: t.signal });
    let said = '';
    for (const stream of [child.stdout, child.stderr])
      stream.on('data', (text) => {
        said += text;
        if (!child.killed && stopAt?.test(said)) child.kill('SIGINT');
      });
    const [code] = await once(child, 'close');
    t.diagnostic(said);
    return { code, said };
  };

  await preparePeople(machines);
  await onAll(
    `mv /var/tmp/ledger ${LEDGER}; sed -i s,/var/tmp/ledger,${LEDGER}, /home/alice/job.sh; ssh-keygen -q -t ed25519 -N '' -f ${HOST_KEY}`,
  );
  await first.must(['node-agent', 'user', 'add', 'anna']);
  await eventuallyHolds(
    'all nodes take jobs',
    async () => {
      assert.equal((await first.must(['sinfo', '--noheader', '--format=%D %T'])).trim(), '3 idle');
      await onAll('id anna');
    },
    WAIT,
  );
  const selves = await onAll(SELF);
  const containers = await inspect('{{.Id}}');

  await t.test('a job that outlasts --wait is named, and its node takes jobs again', async () => {
    const job = (
      await first.must([
        'sbatch',
        '--parsable',
        '--nodes=3',
        '--mem=10',
        '--output=/dev/null',
        '--wrap=sleep 300',
      ])
    ).trim();
    await eventuallyHolds(
      'the job runs',
      async () => assert.match(await first.must(['squeue']), / R /),
      WAIT,
    );
    const { said } = await upgrade(['--image', image, '--wait', '1s']);
    await first.must(['scancel', job]);
    assert.match(said, new RegExp(`not drained within 1 s: node\\d runs job ${job} of root`));
    assert.equal(await drains(), '');
  });

  const accepted: Accepted[] = [];
  let flows = true;
  const stream = (async (): Promise<void> => {
    for (let round = 0; flows && round < 2_000; round += 1) {
      const burst = { prefix: `r${round}-`, count: 1, seconds: 4, pauseSeconds: 2 };
      // A node that is being replaced takes no submission.
      const [sent] = await Promise.allSettled([submit(machines[round % 3] ?? first, burst)]);
      if (sent.status === 'fulfilled')
        accepted.push(...sent.value.accepted.filter(({ job }) => /^\d+$/.test(job)));
    }
  })();

  await t.test('a node whose new agent does not start returns to its old container', async () => {
    const work = `${NAME}-broken`;
    await engine.run(['create', '--name', work, '--network', 'none', image]);
    await engine.run(['cp', '--follow-link', '/bin/false', `${work}:/usr/local/bin/node-agent`]);
    const broken = (await engine.run(['commit', work])).stdout.trim();
    await engine.run(['rm', '--volumes', work]);
    const { code, said } = await upgrade(['--image', broken, '--limit', '45']);
    await engine.run(['image', 'rm', '--no-prune', broken]);
    assert.match(
      said,
      /(node\d) returned to its old image, and the upgrade stopped: .*\1: node-agent status failed/,
    );
    assert.equal(code, 7);
    assert.deepEqual(await inspect('{{.Id}}'), containers);
    assert.equal(await drains(), '');
  });

  await t.test("an interrupted upgrade continues, and keeps an operator's drain", async () => {
    await first.must(['node-agent', 'slurm', 'drain', 'node3', '--reason', 'mine']);
    assert.equal((await upgrade(['--image', image], /started with the new image/)).code, 130);
    assert.equal((await listPrevious(engine, NAME)).length, 1);
    const { code, said } = await upgrade(['--image', image]);
    assert.equal(code, 0, said);
    assert.deepEqual(await inspect('{{.Image}}'), [image, image, image]);
    assert.deepEqual(await listPrevious(engine, NAME), []);
    assert.equal(await drains(), 'node3 mine');
  });

  flows = false;
  await stream;
  await t.test('each job ran once, and each node is still itself', async () => {
    await onAll(`ln -s ${LEDGER} /var/tmp/ledger`);
    t.diagnostic(`${accepted.length} jobs, the last with the id ${accepted.at(-1)?.job}`);
    assert.ok(accepted.length >= 10);
    await eachRanOnce(machines, accepted, first);
    assert.deepEqual(await onAll(SELF), selves);
  });

  await t.test('a node that was left without a new container is started again', async () => {
    await engine.run(['rename', first.node.container, `${first.node.container}.previous`]);
    assert.match(
      (await upgrade(['--image', image])).said,
      /node1: continuing.*All nodes already run this image/s,
    );
    assert.deepEqual(await inspect('{{.State.Status}}'), ['running', 'running', 'running']);
  });
});
