/** The server of the home directories is away. */

import assert from 'node:assert/strict';
import { parse } from 'yaml';
import { eventually } from '../waits.ts';
import { asUser, HOME, IN_TIME, login, logsInOn, mounted, type Pair, shows } from './pair.ts';

interface Outage {
  begin(pair: Pair): Promise<unknown>;
  end(pair: Pair): Promise<unknown>;
}

/** Writes to a file that stays open, and notes on its own machine each line that the server has confirmed. */
const JOB = `import itertools, os, time
log = os.open('log', os.O_WRONLY | os.O_CREAT | os.O_TRUNC)
confirmed = os.open('/tmp/confirmed', os.O_WRONLY | os.O_CREAT)
for n in itertools.count(1):
    os.write(log, b'%d\\n' % n)
    os.fsync(log)
    os.pwrite(confirmed, b'%d' % n, 0)
    time.sleep(0.2)
`;
const TEMPORARY = /does not answer[\s\S]*temporary home directory[\s\S]*tmpfs/;

export const OUTAGES: Readonly<Record<string, Outage>> = {
  'is killed': {
    async begin({ server }) {
      // It would start the server again before the logins.
      await server.stopAgent();
      await server.must(['systemctl', 'kill', '--signal=KILL', 'clusteros-node-home-server']);
      const hasEnded = async () => Number(await server.must(['cat', '/proc/fs/nfsd/threads'])) === 0;
      await eventually('NFS has ended', hasEnded, IN_TIME);
    },
    end: ({ server }) => server.startAgent(),
  },
  'is cut off': {
    begin: ({ cluster, server }) => cluster.cutLink(server),
    end: ({ cluster, server }) => cluster.restoreLink(server),
  },
  'loses its power': { begin: ({ server }) => server.powerCut(), end: ({ server }) => server.powerOn() },
};

export async function onlyOwnersEnter({ server, client }: Pair): Promise<void> {
  await client.must(['ssh-keygen', '-q', '-t', 'ed25519', '-N', '', '-f', '/root/key']);
  await client.must(['node-agent', 'user', 'key', 'add', 'anna', '/root/key.pub']);
  await logsInOn(client, /nfs/, 'ssh');
  await logsInOn(server, /ext/);
  assert.equal(await client.must(['stat', '--format=%a %U', HOME]), '700 anna\n');
  assert.match((await client.exec(['ls', HOME])).stderr, /Permission denied/);
  const input = `: </dev/tcp/${(await server.agentStatus()).mesh?.address}/2049\n`;
  await client.must(['bash'], { input });
  assert.match((await client.exec(asUser('anna', 'bash'), { input })).stderr, /No route to host/);
}

/** By su and SSH in turn. @returns ms of each */
async function temporaryLogins(client: Pair['client'], count: number): Promise<number[]> {
  const tookMs: number[] = [];
  while (tookMs.length < count) {
    const seen = await login(client, tookMs.length % 2 === 0 ? 'su' : 'ssh');
    assert.match(seen, TEMPORARY);
    tookMs.push(Math.round(1000 * Number(seen.trim().split('\n').at(-1))));
  }
  return tookMs;
}

/** @returns how long each of ten logins took meanwhile, in ms */
export async function jobSurvives(pair: Pair, outage: Outage): Promise<number[]> {
  const { server, client } = pair;
  const confirmed = async () => Number(await client.readText('/tmp/confirmed'));
  await client.writeFile('/run/job.py', JOB);
  await client.must(['rm', '-f', '/tmp/confirmed']);
  await client.must([
    'systemd-run',
    '--unit=job',
    ...asUser('anna', 'env', '-C', HOME, 'python3', '/run/job.py'),
  ]);
  await eventually('the job writes', async () => (await confirmed()) > 3, IN_TIME);
  await outage.begin(pair);

  const tookMs = await temporaryLogins(client, 10);
  await client.must(['sudo', '--user=anna', 'true']);
  await shows(client, 'home.silent');
  assert.match(await client.must(['node-agent', 'status']), /home\.silent/);

  const before = await confirmed();
  await outage.end(pair);
  await eventually('the job continues', async () => (await confirmed()) > before + 3, IN_TIME);
  await client.must(['systemctl', 'stop', 'job']);
  await mounted(server);
  const wanted = Array.from({ length: await confirmed() }, (_, at) => String(at + 1));
  assert.deepEqual((await server.readText(`${HOME}/log`)).split('\n').slice(0, wanted.length), wanted);
  await logsInOn(client, /nfs/);
  return tookMs;
}

/** The server stands for a NAS: the client knows its address only, and its port drops all packets. */
export async function bootsWithoutNas({ server, client }: Pair): Promise<void> {
  const source = `${(await server.agentStatus()).mesh?.address}:/`;
  const settings = await client.readText(client.paths.config);
  const workloads = { home: { mount: { source } } };
  await client.writeFile(client.paths.config, JSON.stringify({ ...parse(settings), workloads }));
  const input =
    'table inet away { chain input { type filter hook input priority -1; tcp dport 2049 drop; }; }\n';
  await server.must(['nft', '--file', '-'], { input });
  await client.must([
    'systemd-run',
    '--no-block',
    '--on-active=1',
    '--timer-property=AccuracySec=1',
    'systemctl',
    'poweroff',
  ]);
  await eventually('the client shuts down without its server', () => !client.on, IN_TIME);
  await client.powerOn();
  await shows(client, 'home.silent');
  await eventually(
    'a mount has failed',
    () => client.must(['journalctl', '-b', '-u', 'home-shared.mount', '-g', 'Failed to mount']),
    IN_TIME,
  );
  assert.match(await login(client, 'ssh'), TEMPORARY);
  assert.match(await client.must(['node-agent', 'status']), /not mounted yet/);
  await server.must(['nft', 'delete', 'table', 'inet', 'away']);
  await mounted(client);
  await logsInOn(client, /nfs/);
  // The default of NFS, not the options of a server among the nodes.
  assert.match(await client.must(['findmnt', '--types=nfs4', '--output=OPTIONS']), /timeo=600/);

  await client.writeFile(client.paths.config, settings);
  await client.must(['systemctl', 'restart', 'node-agent']);
  await eventually('it is a usual client', () => client.must(['findmnt', '--options=timeo=100']), IN_TIME);
}
