// needs: cpu 1.5, memory 2 GiB
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import * as path from 'node:path';
import { test } from 'node:test';
import { loadDefinition } from '../../build/definition/load.ts';
import { run, tryRun } from '../../build/host.ts';
import { hostSoftware } from '../../build/rollout/adopt/host-software.ts';
import { waitFor } from '../../qemu/wait.ts';
import { depth } from '../depth.ts';
import { testEngine } from '../docker/engine.ts';
import { cacheEnvironment, cli, eventsIn } from '../images.ts';
import { loadPlainDebian, type PlainHost, startPlainHost } from '../ssh/plain-debian.ts';

const NETWORK = 'clusteros-test-adopt';
const LIMIT_MS = 15 * 60_000;

/** What a run says of one machine. */
interface Told {
  readonly outcome?: string;
  readonly removed?: boolean;
  readonly changes?: { readonly replaces: readonly string[] };
  readonly error?: { readonly code: string };
  readonly cluster?: { readonly uuid: string };
}

/** All that somebody may notice of a system, but for logs, caches and what packages leave for their return. */
const LISTING = `
for place in bin boot etc home opt root srv usr var/lib var/spool; do
  find /$place -xdev \\( -path /var/lib/apt -o -path /var/lib/dpkg -o -path '/var/lib/systemd/*' -o -path '/etc/*-' \\) -prune -o \\
    \\( -type l -printf '%p -> %l\\n' -o -type d -printf '%p/ %m\\n' -o -printf '%p %m\\n' \\)
done | sort
cat /etc/hosts /etc/nsswitch.conf
systemctl list-unit-files --no-legend | sort
systemctl list-units --no-legend --plain --type=service --state=running --quiet | cut -d ' ' -f 1 | grep -v '^user' | sort
ip -brief address | cut -d @ -f 1
nft list ruleset 2>/dev/null || :
cut -d : -f 1 /etc/passwd | grep -v -x prometheus
`;

test('machines with a plain Debian become a cluster, and removal restores them', {
  skip: depth('two plain Debian machines adopted, interrupted and removed', 8),
}, async (t) => {
  if (process.getuid?.() !== 0) return t.skip('containers with systemd need root');
  const folder = mkdtempSync(path.join(tmpdir(), 'adopt-test.'));
  t.after(() => rmSync(folder, { recursive: true, force: true }));
  const at = (name: string) => path.join(folder, name);
  const write = (name: string, text: string) => writeFileSync(at(name), text, { mode: 0o600 });
  write(
    'cluster.yaml',
    'name: lab\nlayers: {slurm: false, accounting: false, mpi: false, k3s: false, home: false}\n',
  );
  write('cluster.key', Buffer.alloc(32, 77).toString('base64'));
  await run(['ssh-keygen', '-q', '-t', 'ed25519', '-N', '', '-f', at('id')]);
  const engine = await testEngine();
  const docker = (...words: string[]) => tryRun(['docker', ...words], { env: engine.env });
  t.after(async () => {
    await docker('rm', '--force', '--volumes', 'one', 'two');
    await docker('network', 'rm', NETWORK);
    await engine.end();
  });
  const { packages } = hostSoftware(await loadDefinition(at('cluster.yaml')), 'debian-13');
  await loadPlainDebian(engine, packages);
  await docker('network', 'create', '--subnet', '10.92.0.0/24', NETWORK);
  const publicKey = readFileSync(at('id.pub'), 'utf8').trim();
  const start = (name: string, address: string) =>
    startPlainHost(engine, { name, address, network: NETWORK, publicKey });
  const [one, two] = await Promise.all([start('one', '10.92.0.11'), start('two', '10.92.0.12')]);
  const machine = ({ name, address }: PlainHost) => `  - {host: ${address}, name: ${name}}\n`;
  write('machines.yaml', `user: root\nkey: id\nmachines:\n${machine(one)}${machine(two)}`);

  const argv = (...args: string[]) => [...engine.beside, ...cli('rollout', ...args)];
  const rollout = async (...args: string[]) => {
    const options = { cwd: folder, env: cacheEnvironment(), timeoutMs: LIMIT_MS };
    const { exitCode, stdout } = await tryRun(argv(...args, '--json'), options);
    const machines = eventsIn(stdout).filter(({ event }) => event === 'machine');
    return {
      exitCode,
      stdout,
      of: Object.fromEntries(machines.map((each) => [each.machine, each])) as Record<string, Told>,
    };
  };
  const outcomes = ({ of }: Awaited<ReturnType<typeof rollout>>) => [of.one?.outcome, of.two?.outcome];
  await one.sh("printf '#!/bin/sh\\necho mine\\n' >/usr/local/bin/serf && chmod 755 /usr/local/bin/serf");
  const before = await Promise.all([one.sh(LISTING), two.sh(LISTING)]);

  await t.test('a file of the machine itself is listed, and not replaced without leave', async () => {
    const { of } = await rollout('adopt', '--check');
    assert.deepEqual(of.one?.changes?.replaces, ['the file /usr/local/bin/serf']);
    assert.deepEqual(of.two?.changes?.replaces, []);
    const refused = (await rollout('adopt', '--only', 'one')).of.one?.error;
    assert.equal(refused?.code, 'adopt.replaces');
    assert.deepEqual(await Promise.all([one.sh(LISTING), two.sh(LISTING)]), before);
  });

  await t.test('an adoption that loses its power in the middle goes on when it is repeated', async () => {
    const [program = '', ...args] = argv('adopt', '--replace', '--only', 'two');
    const child = spawn(program, args, { cwd: folder, stdio: 'ignore', env: { ...process.env } });
    const ended = new Promise((resolve) => child.once('exit', resolve));
    await waitFor(
      'packages to be half installed',
      async () => {
        const saw = await two.sh("dpkg -l | grep -c '^i[UFH]' || :");
        return Number(saw) > 5 ? { done: true, value: undefined } : { done: false, saw };
      },
      { deadlineMs: LIMIT_MS, everyMs: 200 },
    );
    await docker('kill', 'two');
    assert.notEqual(await ended, 0);
    await docker('start', 'two');
    const repeated = await rollout('adopt', '--replace');
    assert.deepEqual(outcomes(repeated), ['adopted', 'updated'], repeated.stdout);
    const { of } = await rollout('status');
    assert.ok(of.one?.cluster?.uuid);
    assert.equal(of.one.cluster.uuid, of.two?.cluster?.uuid);
  });

  await t.test('a second adoption changes nothing, and the status says what the node is', async () => {
    assert.deepEqual(outcomes(await rollout('adopt')), ['unchanged', 'unchanged']);
    assert.match(await one.sh('node-agent status'), /^system +adopted: /m);
  });

  await t.test('removed machines are what they were before', async () => {
    const { of, stdout } = await rollout('remove', '--purge');
    assert.deepEqual([of.one?.removed, of.two?.removed], [true, true], stdout);
    const after = await Promise.all([one.sh(LISTING), two.sh(LISTING)]);
    for (const index of [0, 1]) assert.deepEqual(after[index]?.split('\n'), before[index]?.split('\n'));
    assert.equal(await one.sh('serf'), 'mine\n');
    assert.deepEqual((await rollout('remove')).of.one?.removed, false);
  });
});
