/** Limits, backups, snapshots and the move of the home directories. */
import assert from 'node:assert/strict';
import { HOME_STORE } from '../../../agent/base/config/home.ts';
import type { Machine } from '../machines.ts';
import { eventually, throughout } from '../waits.ts';
import { asUser, HOME, IN_TIME, logsInOn, type Pair, shows } from './pair.ts';

const NO_ROOM = /quota exceeded/;
const LONG = { timeoutMs: IN_TIME.deadlineMs };

export async function limitsHold({ server, client }: Pair): Promise<void> {
  const fill = (name: string, size: string) =>
    client.exec(asUser(name, 'fallocate', '--length', size, `/home/shared/${name}/large`));
  assert.match((await fill('anna', '1300M')).stderr, NO_ROOM);
  await logsInOn(client, /nfs/);

  assert.equal(await server.must(['du', '--block-size=1M', '--summarize', HOME]), `1280\t${HOME}\n`);
  await client.must(asUser('anna', 'truncate', '--size=1000M', `${HOME}/large`));

  await server.must(['node-agent', 'user', 'add', 'ben']);
  await eventually('a new account writes', async () => (await fill('ben', '30M')).code === 0, IN_TIME);
  // Within his own quota, but more than is left for all.
  assert.match((await fill('ben', '1200M')).stderr, NO_ROOM);
  await shows(server, 'home.full');
  await logsInOn(client, /nfs/);
  const free = await server.must(['df', '--block-size=1M', '--output=avail', server.paths.state]);
  assert.ok(Number(free.split('\n')[1]) > 300, free);

  for (const name of ['anna', 'ben']) await client.must(asUser(name, 'rm', `/home/shared/${name}/large`));
  await server.must(['touch', '--date=8 days ago', '/home/shared/.backed-up']);
  await hints(server, /no backup/);
  assert.match(
    await server.must(['node-agent', 'status']),
    /, ready for[\s\S]*hint +home: no backup for 8 days/,
  );
}

const FILES = `set -e
echo thesis >kept; ln -f kept hard; ln -sf /etc/shadow soft; : >gone
python3 -c 'import os; os.setxattr("kept", "user.note", b"draft")'
`;

/** To the client, which has btrfs for them. */
export async function homesMove({ server, client }: Pair): Promise<void> {
  const anna = (...argv: string[]) => asUser('anna', 'env', '-C', HOME, ...argv);
  const move = ['node-agent', 'home', 'move', (await client.agentStatus()).name, '--yes'];
  await client.must(anna('sh'), { input: FILES });
  await client.must(['mkdir', '-p', `${HOME_STORE}/stranger`]);
  assert.match((await server.exec(move, LONG)).stderr, /holds other files[\s\S]*is still the file server/);

  await client.must(['truncate', '--size=1G', '/home/disk']);
  await client.must(['mkfs.btrfs', '--quiet', '/home/disk']);
  await client.must(['mount', '/home/disk', '/home/.server']);
  for (const machine of [server, client]) {
    await machine.writeFile('/run/writer.sh', `exec sleep infinity >open-${machine.name}\n`);
    await machine.must(['systemd-run', '--unit=writer', ...anna('sh', '/run/writer.sh')]);
    await machine.must(['systemd-run', '--unit=idle', ...anna('sleep', 'infinity')]);
  }
  await server.must(['systemd-run', '--unit=move', '--remain-after-exit', ...move]);
  await hints(server, /open for writing/);
  for (const machine of [client, server]) {
    await throughout('the move waits', () => server.must(anna('touch', 'late')), {
      forMs: 8_000,
      everyMs: 2_000,
    });
    await server.must(anna('rm', '-f', 'gone'));
    await machine.must(['systemctl', 'stop', 'writer']);
  }
  await eventually(
    'the command ends',
    () => server.must(['journalctl', '-u', 'move', '-g', 'old copy stays']),
    IN_TIME,
  );
  await logsInOn(client, /btrfs/);
  await logsInOn(server, /nfs/);

  await server.must(anna('touch', 'new'));
  const found = await client.must(anna('stat', '--format=%U %h %N', 'kept', 'soft', 'late', 'new'));
  assert.equal(found, "anna 2 'kept'\nanna 1 'soft' -> '/etc/shadow'\nanna 1 'late'\nanna 1 'new'\n");
  await client.must(anna('test', '!', '-e', 'gone'));
  await client.must(anna('python3'), { input: 'import os; os.getxattr("kept", "user.note")\n' });
  for (const machine of [server, client]) {
    const pid = (await machine.must(['systemctl', 'show', '--value', '--property=MainPID', 'idle'])).trim();
    const { stderr } = await machine.exec(asUser('anna', 'touch', `/proc/${pid}/cwd/lost`));
    assert.match(stderr, /Read-only file system/, `${machine.name}: nobody writes to the old copy`);
  }
}

/** After {@link homesMove}. */
export async function snapshotsRotate({ server: client, client: server }: Pair): Promise<void> {
  const folder = '/home/shared/.snapshots';
  const listed = async () => (await server.must(['ls', folder])).trim().split('\n');
  await shows(server, 'home.no-quota');
  await eventually('there are snapshots', async () => (await listed()).length >= 2, IN_TIME);
  const [daily, hourly] = await listed();
  await client.must(asUser('anna', 'rm', `${HOME}/kept`));
  assert.equal(await client.must(asUser('anna', 'cat', `${folder}/${hourly}/anna/kept`)), 'thesis\n');
  assert.match(
    (await client.exec(asUser('ben', 'ls', `${folder}/${hourly}/anna`))).stderr,
    /Permission denied/,
  );

  const old = [1, 2, 3, 4, 5, 6, 7].map((day) => `daily-2020-01-0${day}`);
  await server.must(['btrfs', 'subvolume', 'create', ...old.map((name) => `${folder}/${name}`)]);
  await server.must(['btrfs', 'subvolume', 'delete', `${folder}/${daily}`]);
  await server.must(['/usr/lib/clusteros/check-homes']);
  assert.deepEqual((await listed()).slice(0, 7), [...old.slice(1), daily]);
}

async function hints(machine: Machine, words: RegExp): Promise<void> {
  await machine.until(
    `status hints ${words}`,
    ({ workloads = [] }) => workloads.some(({ hint = '' }) => words.test(hint)),
    IN_TIME.deadlineMs,
  );
}
