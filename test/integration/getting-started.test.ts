// needs: images, cpu 1, memory 2 GiB, deadlines
/**
 * The commands of docs/getting-started.md, read from the page, in its order.
 *
 * - Run on this machine: `git clone`, `cd`, `init` and `seed`. `npx` starts the builder of this working tree.
 * - Not run: `npm run setup` (it has run before any test), `image --target usb` and `flash`. The builder's own command
 *   line parses the last two; install.test.ts installs from such a stick.
 * - Three containers stand in for the installed machines. They get the key, the settings and the user-data of that seed.
 * - `ssh` is real, from the third container to the first. Each command up to `exit` runs in a login of its own.
 */
import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import * as path from 'node:path';
import { after, test } from 'node:test';
import type { Command } from 'commander';
import { parse } from 'yaml';
import { USUAL } from '../../agent/base/config/steps.ts';
import { pasteable, run } from '../../build/host.ts';
import { CLOUD_SEED } from '../../firstboot/cloud-config.ts';
import manifest from '../../package.json' with { type: 'json' };
import { settled } from '../cluster/forming.ts';
import type { Machine } from '../cluster/machines.ts';
import { allIdle, containers } from '../cluster/slurm/cluster.ts';
import { told } from '../cluster/transcript.ts';
import { eventuallyHolds } from '../cluster/waits.ts';
import { depth } from '../depth.ts';
import { cacheEnvironment, cli, ROOT } from '../images.ts';
import { describeBuilder } from '../manual/reference.ts';

const LIMIT_MS = 300_000;
const SOON = { deadlineMs: 60_000, everyMs: 1_000 };

const page = readFileSync(path.join(ROOT, 'docs/getting-started.md'), 'utf8');
const commands = [...page.matchAll(/^```sh\n(.*?)\n```/gms)].flatMap(([, block = '']) => block.split('\n'));
const firstLogin = commands.findIndex((line) => line.startsWith('ssh '));

const home = mkdtempSync(path.join(tmpdir(), 'cos-started.'));
after(() => rmSync(home, { recursive: true, force: true }));
const sshKey = path.join(home, '.ssh', 'id_ed25519');
const seed = path.join(home, 'clusteros', 'lab', 'seed.img');
const inSeed = async (file: string): Promise<string> =>
  (await run(['mtype', '-i', seed, `::/${file}`])).stdout;

test("the commands on the operator's computer make a seed for three machines", async () => {
  mkdirSync(path.dirname(sshKey));
  await run(['ssh-keygen', '-q', '-t', 'ed25519', '-N', '', '-C', 'operator', '-f', sshKey]);
  let cwd = home;
  for (const line of commands.slice(0, firstLogin)) {
    const words = line.replace(/^sudo /, '').split(' ');
    if (words[0] === 'cd') cwd = path.join(cwd, words[1] ?? '');
    else if (words[0] === 'npm') assert.ok((words[2] ?? '') in manifest.scripts, line);
    else if (words[2] === 'image' || words[2] === 'flash')
      await withoutActions(describeBuilder()).parseAsync(words.slice(2), { from: 'user' });
    else {
      const typed = line
        .replace('REPOSITORY', pasteable([ROOT]))
        .replace('npx clusteros-build', pasteable(cli()));
      await run(['bash', '-c', typed], {
        cwd,
        env: { ...cacheEnvironment(), HOME: home },
        timeoutMs: LIMIT_MS,
      });
    }
  }
  assert.equal(parse(await inSeed('clusteros/node.yaml')).consensus.expect, 3);
  assert.match(await inSeed('user-data'), /name: "?clusteros\b.*ssh-ed25519 /s);
});

test('an account that is created over SSH runs its first jobs on three nodes', {
  skip: depth('the commands of the getting-started page on three containers', 2),
}, async (t) => {
  const settings = parse(await inSeed('clusteros/node.yaml'));
  const { cluster, end } = await containers({
    name: 'cosstarted',
    subnet: '10.119.0.0/16',
    machines: 3,
    key: (await inSeed('clusteros/cluster.key')).trim(),
    settings: { ...settings, consensus: { ...settings.consensus, timers: USUAL } },
  });
  t.after(end);
  await told(t, cluster, async () => {
    const [node, client] = [cluster.machine('node1'), cluster.machine('node3')];
    await settled(cluster.machines, { deadlineMs: LIMIT_MS });
    await allIdle(cluster);
    await prepareLogins(node, client);

    let printed = '';
    let login: readonly string[] | undefined;
    for (const line of commands.slice(firstLogin)) {
      if (line === 'exit') login = undefined;
      else if (login === undefined) {
        const ssh = line.split(' ');
        assert.equal(ssh[0], 'ssh', line);
        await eventuallyHolds(line, async () => void (await client.must([...ssh, 'true'])), SOON);
        login = ssh;
      } else {
        const output = await client.must([...login, line], { timeoutMs: LIMIT_MS });
        if (line.startsWith('srun '))
          assert.deepEqual(output.trim().split('\n').sort(), ['node1', 'node2', 'node3']);
        for (const machine of line.includes(' user add ') ? cluster.machines : [])
          await machine.must(['id', 'anna']);
        printed += output;
      }
    }
    assert.match(printed, /^all\b.* 3 +idle /m);
    assert.match(printed, /^hello from anna$/m);
  });
});

/** What a first boot does and a container omits: the administrator, and sshd. The page's address leads to `node`. */
async function prepareLogins(node: Machine, client: Machine): Promise<void> {
  for (const file of ['meta-data', 'user-data'])
    await node.writeFile(`${CLOUD_SEED}/${file}`, await inSeed(file));
  assert.match(await node.must(['/usr/lib/clusteros/apply-user-data'], { timeoutMs: LIMIT_MS }), /created/);
  await node.must(['sh', '-c', 'ssh-keygen -A && mkdir -p /run/sshd && systemd-run /usr/sbin/sshd -D']);
  const config = [`HostName ${node.address}`, 'BatchMode yes', 'StrictHostKeyChecking accept-new'];
  await client.writeFile('/root/.ssh/config', `Host 192.168.1.21\n${config.join('\n')}\n`, 0o600);
  await client.writeFile('/root/.ssh/id_ed25519', readFileSync(sshKey, 'utf8'), 0o600);
}

function withoutActions(command: Command): Command {
  for (const inner of command.commands) withoutActions(inner.action(() => {}));
  return command;
}
