import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { test } from 'node:test';
import { eventually } from '../../../test/cluster/waits.ts';
import { SESSIONS } from './sessions.ts';

test('all processes of an account are ended, but not those of its id in a container of root', async (t) => {
  if (process.getuid?.() !== 0) return t.skip('only root can become another user');
  const id = 59_999;
  const run = (argv: readonly string[]) => {
    const [program = '', ...args] = argv;
    const child = spawn(program, args, { stdio: 'ignore' });
    t.after(() => child.kill('SIGKILL'));
  };
  const asUser = ['setpriv', `--reuid=${id}`, `--regid=${id}`, '--clear-groups'];
  run([...asUser, 'sleep', '61']);
  run([...asUser, 'sh', '-c', 'trap "" TERM; while :; do sleep 62; done']);
  run(['unshare', '--pid', '--fork', '--kill-child', ...asUser, 'sleep', '63']);
  run([...asUser, 'unshare', '--user', '--pid', '--fork', 'sleep', '64']);
  const running = () => spawnSync('pgrep', ['--list-full', '--uid', String(id)], { encoding: 'utf8' }).stdout;
  await eventually('all run', () => [61, 62, 63, 64].every((nap) => running().includes(`sleep ${nap}`)), {
    deadlineMs: 30_000,
  });

  assert.ok((await SESSIONS.list()).includes(id));
  await SESSIONS.end(id);
  await eventually('only the container is left', () => /^\d+ sleep 63\n$/.test(running()), {
    deadlineMs: 10_000,
  });
  assert.ok(!(await SESSIONS.list()).includes(id));
});

test('sessions end before jobs, and jobs before notebooks', async (t) => {
  if (process.getuid?.() !== 0) return t.skip('only root can become another user');
  const id = 59_998;
  const script = 'printf $0 >/proc/self/comm; trap "echo $0; exit" TERM; echo; sleep 60 & wait; sleep 1';
  const said: string[] = [];
  for (const name of ['notebook', 'slurmstepd', 'bash']) {
    const child = spawn('sh', ['-c', script, name], { uid: id, cwd: '/' });
    t.after(() => child.kill('SIGKILL'));
    await once(child.stdout, 'data');
    child.stdout.on('data', (text) => said.push(String(text).trim()));
  }
  await SESSIONS.end(id);
  assert.deepEqual(said, ['bash', 'slurmstepd', 'notebook']);
});
