// needs: cpu 0.4, deadlines
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import * as path from 'node:path';
import { type TestContext, test } from 'node:test';
import { digestOf } from '../../build/cache/file-digest.ts';
import { runCli } from '../../build/cli/testing/run-cli.ts';
import { loadInventory } from '../../build/rollout/inventory.ts';
import { withSsh } from '../../build/rollout/ssh.ts';
import { waitFor } from '../../qemu/wait.ts';
import { installAgent } from '../cluster/agent-bundle.ts';
import { runWell } from '../cluster/namespaces/programs.ts';
import { eventually } from '../cluster/waits.ts';
import { cli, eventsIn } from '../images.ts';
import { type SshHost, startHost } from '../ssh/hosts.ts';

/** One machine of the events of a run. */
interface Told {
  readonly exitCode?: number;
  readonly stdout?: string;
  readonly removed?: boolean;
  readonly error?: {
    readonly code: string;
    readonly message: string;
    readonly evidence?: string;
    readonly fix?: string;
  };
}

test('rollout works on hosts with a real SSH server, whatever some of them do', async (t) => {
  if (process.getuid?.() !== 0) return t.skip('hosts in namespaces need root');
  const folder = mkdtempSync(path.join(tmpdir(), 'rollout-test.'));
  t.after(() => rmSync(folder, { recursive: true, force: true }));
  const at = (name: string) => path.join(folder, name);
  await runWell(['ssh-keygen', '-q', '-t', 'ed25519', '-N', '', '-f', at('id')]);
  const [one, two, silent] = await Promise.all([
    startHost(t, 'one', at('id.pub')),
    startHost(t, 'two', at('id.pub')),
    silentPort(t),
  ]);
  const machines = (...lines: string[]) =>
    writeFileSync(at('machines.yaml'), ['user: root', 'key: id', 'machines:', ...lines].join('\n'));
  const machine = (name: string, port: number, more = '') =>
    `- {host: 127.0.0.1, port: ${port}, name: ${name}${more}}`;
  const rollout = (...args: string[]) =>
    runCli('rollout', ...[args[0] ?? '', '--inventory', at('machines.yaml')], ...args.slice(1));
  const told = async (...args: string[]) => {
    const { code, stdout } = await rollout(args[0] ?? '', '--json', ...args.slice(1));
    const events = eventsIn(stdout);
    assert.equal(events.at(-1)?.event, 'result', stdout);
    const answers = events.filter(({ event }) => event === 'machine');
    return {
      code,
      of: Object.fromEntries(answers.map((each) => [each.machine, each])) as Record<string, Told>,
    };
  };

  // It takes as long as ssh has patience, and the others go on meanwhile.
  machines(machine('two', two.port), machine('silent', silent));
  renameSync(at('machines.yaml'), at('hanging.yaml'));
  const hanging = rollout('check', '--inventory', at('hanging.yaml'));

  await t.test('a host that is listed twice is a mistake with its line', async () => {
    machines(machine('one', one.port), machine('two', two.port), machine('again', one.port, ', user: ops'));
    const { code, stderr } = await rollout('check');
    assert.equal(code, 2);
    assert.match(stderr, /machines\.yaml:6:3: machines\[2\]: 127\.0\.0\.1 is listed twice/);
  });

  await t.test('a killed command and a lost connection have different errors', async () => {
    machines(machine('one', one.port));
    const killed = (await told('run', '--', 'sh', '-c', 'kill -9 $$')).of.one;
    assert.equal(killed?.exitCode, 137);
    const shell = (await told('run', '--', 'sh', '-c', 'kill -9 $PPID')).of.one;
    assert.equal(shell?.error?.code, 'ssh.killed');
    const marker = 'sleep 4321';
    const lost = told('run', '--', ...marker.split(' '));
    await running(one, marker);
    // sshd gives each connection a process, whose title says whose it is.
    await one.run('pkill', '-KILL', '-f', '^sshd.*: root@notty');
    assert.equal((await lost).of.one?.error?.code, 'ssh.lost');
    await ended(one, marker);
  });

  await t.test('Ctrl-C ends what runs on the hosts', async () => {
    const marker = 'sleep 8765';
    const [program = '', ...args] = cli('rollout', 'run', '--', ...marker.split(' '));
    const child = spawn(program, args, { cwd: folder, stdio: 'ignore' });
    const exit = new Promise((resolve) => child.once('exit', resolve));
    await running(one, marker);
    child.kill('SIGINT');
    assert.equal(await exit, 130);
    await ended(one, marker);
  });

  await t.test('rollout asks for root without a password, and reports why it is refused', async () => {
    machines(machine('one', one.port, ', user: ops'), machine('two', two.port));
    const { code, of } = await told('run', '--root', '--', 'id', '-u');
    assert.equal(code, 2);
    assert.equal(of.one?.error?.code, 'ssh.no-root');
    assert.equal(of.two?.stdout, '0\n');
  });

  await t.test('a file arrives whole or not at all, and is sent once', async () => {
    machines(machine('one', one.port));
    const inventory = await loadInventory(at('machines.yaml'));
    const [target] = inventory.machines;
    assert.ok(target);
    const file = { path: at('machines.yaml'), ...(await digestOf(at('machines.yaml'))) };
    const place = `/var/cache/clusteros/${file.sha256}`;
    await withSsh(inventory, new AbortController().signal, async (ssh) => {
      await ssh.send(target, file, () => {});
      assert.equal(await one.run('cat', place), readFileSync(file.path, 'utf8'));
      await ssh.send(target, { ...file, path: at('id') }, () => {});
      assert.equal(await one.run('cat', place), readFileSync(file.path, 'utf8'));
      const other = { ...file, sha256: 'a'.repeat(64) };
      await assert.rejects(
        ssh.send(target, other, () => {}),
        { code: 'ssh.damaged' },
      );
    });
    assert.equal(await one.run('ls', '/var/cache/clusteros'), `${file.sha256}\n`);
  });

  await t.test('calls in one login share its connection, and log in again when it is lost', async () => {
    const inventory = await loadInventory(at('machines.yaml'));
    const [target] = inventory.machines;
    assert.ok(target);
    const connection = { script: 'echo $SSH_CONNECTION', whenAlone: 'end' } as const;
    const cut = { script: `pkill -KILL -f '^sshd.*: root@notty'; sleep 60`, whenAlone: 'end' } as const;
    await withSsh(inventory, t.signal, async (ssh) => {
      await ssh.inOneLogin(target, async ({ run }) => {
        const { stdout: first } = await run(target, connection);
        assert.equal((await run(target, connection)).stdout, first);
        assert.notEqual((await ssh.run(target, connection)).stdout, first);
        await assert.rejects(run(target, { ...cut, script: 'kill -9 $PPID' }), { code: 'ssh.killed' });
        await assert.rejects(run(target, cut), { code: 'ssh.lost' });
        assert.notEqual((await run(target, connection)).stdout, first);
      });
      // It outlives the end of its input, as a sudo that hangs does.
      const hangs = { script: 'sleep 1357', whenAlone: 'finish' } as const;
      const late = ssh.inOneLogin(target, ({ run }) => run(target, hangs, { timeoutMs: 10_000 }));
      await assert.rejects(late, { code: 'ssh.timeout' });
      await running(one, hangs.script);
      await one.run('pkill', '-f', `^${hangs.script}`);
      await ssh.inOneLogin(target, ({ run }) => run(target, connection));
      await eventually(
        'no connection is left',
        async () => !/^sshd.*: root@notty/m.test(await commandsOn(one)),
        { deadlineMs: 60_000 },
      );
    });
  });

  await t.test('a file that does not fit is reported, and leaves the disk as it was', async () => {
    await one.run('mount', '-t', 'tmpfs', '-o', 'size=64k', 'small', '/var/cache/clusteros');
    writeFileSync(at('large'), Buffer.alloc(1024 * 1024));
    const file = { path: at('large'), ...(await digestOf(at('large'))) };
    const inventory = await loadInventory(at('machines.yaml'));
    const sending = withSsh(inventory, t.signal, (ssh) =>
      Promise.all(inventory.machines.map((each) => ssh.send(each, file, () => {}))),
    );
    await assert.rejects(sending, { code: 'disk.full' });
    assert.equal(await one.run('ls', '/var/cache/clusteros'), '');
  });

  await t.test('a machine without systemd is not adopted, and has nothing to remove', async () => {
    writeFileSync(at('any.key'), Buffer.alloc(32, 7).toString('base64'), { mode: 0o600 });
    assert.equal((await told('adopt', '--key', at('any.key'))).of.one?.error?.code, 'adopt.systemd');
    assert.equal((await told('remove')).of.one?.removed, false);
  });

  await t.test('machines behind another one are reached through it, by one connection for all', async () => {
    const behind = `, jump: "ops@127.0.0.2:${one.port}"`;
    machines(
      machine('two', two.port, behind),
      `- {host: 127.0.0.3, port: ${two.port}, name: again${behind}}`,
    );
    const marker = 'sleep 2468';
    const answers = told('run', '--', 'sh', '-c', `uname -n; ${marker}; true`);
    await running(two, marker, 2);
    assert.equal((await commandsOn(one)).match(/^sshd.*: ops \[priv\]/gm)?.length, 1);
    await two.run('pkill', '-f', `^${marker}`);
    const { of } = await answers;
    assert.deepEqual([of.two?.stdout, of.again?.stdout], ['two\n', 'two\n']);
    assert.match(readFileSync(at('machines.known_hosts'), 'utf8'), /-through-127\.0\.0\.2 ssh-ed25519/);
  });

  await t.test('a host that hangs is given up, and the others answer', async () => {
    const { code, stdout, stderr } = await hanging;
    assert.equal(code, 4, stderr);
    assert.match(stdout, /^MACHINE +SYSTEM.*\ntwo +\S/);
    assert.match(stderr, /^silent: no connection: .*timed out/m);
  });

  await t.test('a running node takes a cluster key and settings, and refuses another key', async () => {
    machines(machine('one', one.port));
    const program = path.join((await installAgent(folder)).bin, 'node-agent');
    // In a network of its own, where it hears nobody.
    const start =
      'ln -s "$1" /usr/local/bin/ && mkdir /run/clusteros && (setsid unshare --net "$1" start >/dev/null 2>&1 </dev/null &)';
    await one.run('sh', '-c', start, 'sh', program);
    await waitFor(
      'the status of the node',
      async () => {
        const { stdout, stderr } = await rollout('status');
        return stdout.includes('waiting for a cluster key')
          ? { done: true, value: undefined }
          : { done: false, saw: stderr };
      },
      { deadlineMs: 60_000 },
    );
    for (const [name, byte] of [
      ['first.key', 1],
      ['other.key', 2],
    ] as const)
      writeFileSync(at(name), Buffer.alloc(32, byte * 77).toString('base64'), { mode: 0o600 });
    writeFileSync(at('node.yaml'), 'labels: {disk: ssd}\n');
    assert.equal((await told('seed', '--key', at('first.key'))).code, 0);
    assert.equal((await told('seed', '--key', at('other.key'))).of.one?.error?.code, 'seed.refused');
    assert.equal((await told('settings', at('node.yaml'))).code, 0);
    assert.match((await told('run', '--', 'node-agent', 'info')).of.one?.stdout ?? '', /"disk":"ssd"/);
  });

  await t.test(
    'another host key at a known address is refused until the operator forgets the old one',
    async () => {
      machines(machine('one', one.port), machine('two', two.port));
      const pinned = readFileSync(at('machines.known_hosts'), 'utf8');
      await two.end();
      const other = await startHost(t, 'other', at('id.pub'), two.port);
      const { of } = await told('run', '--', 'uname', '-n');
      assert.equal(of.one?.stdout, 'one\n');
      assert.equal(of.two?.error?.code, 'ssh.host-key');
      assert.equal(readFileSync(at('machines.known_hosts'), 'utf8'), pinned);
      const [, file = '', host = ''] = /ssh-keygen -f "(.*)" -R "(.*)"$/.exec(of.two?.error?.fix ?? '') ?? [];
      await runWell(['ssh-keygen', '-f', file, '-R', host]);
      assert.equal((await told('run', '--', 'uname', '-n')).of.two?.stdout, 'other\n');
      await other.end();
    },
  );
});

/** Accepts connections and never says a word. */
async function silentPort(t: TestContext): Promise<number> {
  const server = createServer();
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  t.after(() => server.close());
  return (server.address() as { port: number }).port;
}

const commandsOn = (host: SshHost) => host.run('ps', '-eo', 'args');

const running = (host: SshHost, command: string, times = 1) => seen(host, command, times);
const ended = (host: SshHost, command: string) => seen(host, command, 0);

async function seen(host: SshHost, command: string, times: number): Promise<void> {
  await waitFor(
    `${command} to run ${times} times`,
    async () => {
      const saw = await commandsOn(host);
      return saw.split('\n').filter((line) => line === command).length === times
        ? { done: true, value: undefined }
        : { done: false, saw };
    },
    { deadlineMs: 60_000 },
  );
}
