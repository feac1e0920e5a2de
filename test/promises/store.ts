/** `node test/promises/store.ts COMMIT`: has the real programs of that commit write `stored-COMMIT.tar.xz`. */
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import * as path from 'node:path';
import { SSH_KEY } from '../../agent/testing/ssh-key.ts';
import { run } from '../../build/host.ts';
import { AGENT_STATE } from '../../image-layers/base/state.ts';
import type { Machine } from '../cluster/machines.ts';
import { containers } from '../cluster/slurm/cluster.ts';
import { eventually } from '../cluster/waits.ts';
import { release } from './release.ts';
import { archiveOf, holdings, STORED_CLUSTER } from './stored.ts';

const WAIT = { deadlineMs: 300_000, everyMs: 1_000 };
const [commit] = process.argv.slice(2);
const old = await release(commit);
const top = mkdtempSync(path.join(tmpdir(), 'cos-store-'));
const at = (...names: string[]) => path.join(top, ...names);
const project = at('project');

mkdirSync(project);
await old.build(project, 'init');
await old.build(project, 'seed', '--format', 'iso');
await old.build(project, 'cluster', 'compose', '--nodes', '2', '--env', 'NODE_K3S_ENABLED=false');
await old.build(project, 'sign-key', 'create', 'release.key');
cpSync(path.join(old.folder, 'examples'), at('examples'), {
  recursive: true,
  filter: (file) => !/environments|workflow/.test(file),
});
const built = await old.image(project, '--sign-key', 'release.key', '--output', at('dist'));
cpSync(built.folder, at('artifact'), { recursive: true, filter: (file) => file !== built.image });

const key = readFileSync(at('project', 'cluster.key'), 'utf8').trim();
const { cluster, engine, end } = await containers({ ...STORED_CLUSTER, built, key });
try {
  const [first] = cluster.machines;
  const areTwo = async () => (await holdings(first)).members.length === 2;
  await eventually('the nodes are one cluster', areTwo, WAIT);
  await first.must(['node-agent', 'token', 'create', '--ttl', '365d', '--uses', '3', '--note', 'rack 3']);
  if ((await first.exec(['which', 'sbatch'])).code === 0) await useAsPeopleDo(first);
  writeFileSync(at('holdings.json'), JSON.stringify(await holdings(first), undefined, 2));
  await engine.run(['stop', ...cluster.machines.map(({ node }) => node.container)], { timeoutMs: 600_000 });
  for (const { name, node } of cluster.machines) {
    const tar = ['tar', 'cf', `/out/${name}.tar`, '--sparse', '--numeric-owner', '-C', AGENT_STATE, '.'];
    const volumes = ['--volumes-from', node.container, '--volume', `${top}:/out`];
    await engine.run([
      'run',
      '--rm',
      '--network=none',
      '--entrypoint=env',
      ...volumes,
      cluster.image,
      ...tar,
    ]);
  }
} finally {
  await end();
}
rmSync(at('dist'), { recursive: true });
await run(['tar', '--create', '--xz', '--file', archiveOf(commit), '--directory', top, '.'], {
  timeoutMs: 600_000,
});
rmSync(top, { recursive: true });

async function useAsPeopleDo(machine: Machine): Promise<void> {
  await machine.writeFile('/tmp/anna.pub', SSH_KEY);
  await machine.must(['node-agent', 'user', 'group', 'add', 'students']);
  await machine.must([
    'node-agent',
    'user',
    'add',
    'anna',
    '--ssh-key',
    '/tmp/anna.pub',
    '--group',
    'students',
  ]);
  await machine.must(['node-agent', 'label', 'node2', 'disk=ssd']);
  const runs = () => machine.must(['srun', '--nodes=2', '--immediate=10', 'id', 'anna']);
  await eventually('both nodes run jobs', runs, WAIT);
  for (const name of ['first', 'second']) {
    const sbatch = [
      'sbatch',
      '--hold',
      `--job-name=${name}`,
      '--chdir=/tmp',
      '--output=/dev/null',
      '--wrap=exit 7',
    ];
    await machine.must(['runuser', '--user', 'anna', '--', ...sbatch]);
  }
  // A move hands over the last state, so that both nodes have a copy.
  for (const node of ['node2', 'node1'])
    await machine.must(['node-agent', 'role', 'move', 'slurm-controller', node], {
      timeoutMs: WAIT.deadlineMs,
    });
  await eventually('the queue answers', () => machine.must(['squeue']), WAIT);
  const { file } = JSON.parse(
    await machine.must(['node-agent', 'snapshot', 'save', '/root/saved.db', '--json']),
  );
  writeFileSync(at('snapshot.db'), Buffer.from(await machine.must(['base64', file]), 'base64'));
}
