// needs: cpu 1.5, memory 2 GiB, heavy
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { openCache } from '../../build/cache.ts';
import { clock } from '../../build/host.ts';
import { agentProgram } from '../../build/pipeline.ts';
import { waitFor } from '../../qemu/wait.ts';
import { chance } from '../chance.ts';
import { eventually } from '../cluster/waits.ts';
import { depth } from '../depth.ts';
import { plainLab } from '../ssh/plain-lab.ts';

const LIMIT_MS = 15 * 60_000;
const SOON = { deadlineMs: 180_000, everyMs: 2_000 };
const AGENT = '/usr/local/bin/node-agent';
const USELESS_AGENT = `#!/bin/sh
[ "$1" != start ] || exec systemd-notify --ready --exec ';' sleep infinity
[ "$1" = version ]
`;

/** A package that apt takes for one that nothing needs any more. */
const ORPHAN = `mkdir -p /tmp/orphan/DEBIAN && cd /tmp
printf 'Package: orphan\\nVersion: 1\\nArchitecture: all\\nMaintainer: me\\nDescription: mine\\n' >orphan/DEBIAN/control
dpkg-deb --build orphan && dpkg --install orphan.deb && apt-mark auto orphan
`;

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
  skip: depth('two plain Debian machines adopted, interrupted, updated and removed', 10),
}, async (t) => {
  if (process.getuid?.() !== 0) return t.skip('containers with systemd need root');
  const { hosts, docker, at, write, rollout } = await plainLab(t, {
    name: 'adopt',
    net: '10.92.0',
    hosts: ['one', 'two'],
  });
  const [one, two] = hosts;
  assert.ok(one && two);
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

  const halfInstalled = (host: typeof one) =>
    waitFor(
      'packages to be half installed',
      async () => {
        const saw = await host.sh("dpkg -l | grep -c '^i[UFH]' || :");
        return Number(saw) > 5 ? { done: true, value: undefined } : { done: false, saw };
      },
      { deadlineMs: LIMIT_MS, everyMs: 200 },
    );

  await t.test('an adoption that loses its connection finishes its packages alone', async () => {
    const ended = rollout('adopt', '--replace', '--only', 'one');
    await halfInstalled(one);
    await one.sh('pkill -KILL -x sshd-session');
    assert.equal((await ended).of.one?.error?.code, 'ssh.lost');
    assert.equal(await one.sh('flock /run/clusteros-rollout.lock dpkg --audit'), '');
    assert.equal(await one.sh('systemctl is-active node-agent'), 'active\n');
  });

  await t.test('an adoption that loses its power in the middle goes on when it is repeated', async () => {
    const ended = rollout('adopt', '--replace', '--only', 'two');
    await halfInstalled(two);
    await docker('kill', 'two');
    assert.notEqual((await ended).exitCode, 0);
    await docker('start', 'two');
    const repeated = await rollout('adopt', '--replace');
    assert.deepEqual(outcomes(repeated), ['updated', 'updated'], repeated.stdout);
    const { of } = await rollout('status');
    assert.ok(of.one?.cluster?.uuid);
    assert.equal(of.one.cluster.uuid, of.two?.cluster?.uuid);
  });

  await t.test('a second adoption changes nothing, and the status says what the node is', async () => {
    assert.deepEqual(outcomes(await rollout('adopt')), ['unchanged', 'unchanged']);
    assert.match(await one.sh('node-agent status'), /^system +adopted: /m);
  });

  const agent = await agentProgram(await openCache(), t.signal, () => {});
  const digestOn = async (host: typeof one) => (await host.sh(`sha256sum ${AGENT}`)).slice(0, 64);
  write('changed', Buffer.concat([readFileSync(agent.file), Buffer.from('another version')]));

  await t.test('a changed agent is sent as a difference, also by two rollouts at once', async () => {
    const both = await Promise.all([1, 2].map(() => rollout('agent', 'changed', '--only', 'one')));
    assert.ok(
      both.some(({ of }) => of.one?.outcome === 'updated'),
      both[0]?.stdout ?? '',
    );
    for (const { of, stdout } of both)
      assert.ok(of.one?.error?.code === 'ssh.busy' || Number(of.one?.sentBytes) < 128 * 1024, stdout);
    assert.equal(
      await one.sh(`tail -c 15 /proc/$(systemctl show -P MainPID node-agent)/exe`),
      'another version',
    );
    assert.deepEqual(outcomes(await rollout('adopt')), ['updated', 'unchanged']);
    assert.equal(await digestOn(one), agent.sha256);
  });

  await t.test('an agent that does not start is taken back', async () => {
    write('broken', '#!/bin/sh\n[ "$1" = version ]\n');
    assert.equal((await rollout('agent', 'broken', '--only', 'two')).of.two?.error?.code, 'agent.failed');
    assert.equal(await digestOn(two), agent.sha256);
    assert.equal(await two.sh('systemctl is-active node-agent'), 'active\n');
  });

  await t.test('an agent that starts and does not work reaches one node only', async () => {
    assert.equal((await rollout('adopt')).exitCode, 0);
    write('useless', USELESS_AGENT);
    const { of } = await rollout('agent', 'useless');
    assert.deepEqual([of.one?.error?.code, of.two?.error?.code].sort(), ['agent.withheld', 'node.silent']);
    assert.deepEqual(outcomes(await rollout('adopt')).sort(), ['unchanged', 'updated']);
  });

  await t.test('a changed definition updates all nodes', async () => {
    write('cluster.yaml', `${readFileSync(at('cluster.yaml'))}\nnode: { shutdown: { wait: 100 } }\n`);
    assert.deepEqual(outcomes(await rollout('adopt')), ['updated', 'updated']);
    assert.deepEqual(outcomes(await rollout('adopt')), ['unchanged', 'unchanged']);
  });

  await t.test('SSH that drops at random moments of an update leaves a whole agent', async (inner) => {
    const random = chance(inner);
    for (const file of ['changed', agent.file, 'changed']) {
      const running = rollout('agent', file, '--only', 'two');
      await two.sh('until pgrep -x sshd-session; do sleep 0.05; done');
      await clock.pause(random.below(4_000));
      await two.sh('pkill -KILL -x sshd-session || :');
      inner.diagnostic((await running).of.two?.error?.code ?? 'between two connections');
      assert.match(await two.sh(`${AGENT} version`), /^node-agent /);
      const repeated = await rollout('agent', file, '--only', 'two');
      assert.equal(repeated.exitCode, 0, repeated.stdout);
    }
    assert.equal(
      await two.sh('flock /run/clusteros-rollout.lock sh -c "ls /usr/local/bin/node-agent*"'),
      `${AGENT}\n`,
    );
  });

  await t.test('a node without a key joins by a token', async () => {
    const isReady = async () => (await rollout('status', '--only', 'two')).of.two?.state === 'ready';
    await eventually('two is ready', isReady, SOON);
    await two.sh('node-agent leave --yes --wait 0 && node-agent reset --yes --wait 0');
    await eventually(
      'two has no key',
      async () => /waiting for a cluster key/.test(await two.sh('node-agent status || :')),
      SOON,
    );
    write('token', JSON.parse(await one.sh('node-agent token create --json')).token);
    const { exitCode, stdout } = await rollout('token', 'token', '--only', 'two');
    assert.equal(exitCode, 0, stdout);
    await eventually('two is ready', isReady, SOON);
  });

  await t.test('a removal keeps volumes of pods, and packages that the operator has installed', async () => {
    const data = '/var/lib/rancher/k3s';
    await two.sh(
      `mkdir -p ${data}/storage && echo mine >${data}/storage/file && touch ${data}/clusteros-membership`,
    );
    await two.sh(ORPHAN);
    const { of, stdout } = await rollout('remove', '--only', 'two');
    assert.equal(of.two?.removed, true, stdout);
    assert.equal(await two.sh(`cat ${of.two.volumes?.[0]}/file`), 'mine\n');
    assert.equal(await two.sh('dpkg --status orphan | grep ^Status'), 'Status: install ok installed\n');
    await two.sh(`dpkg --purge orphan && rm -r /var/lib/rancher ${of.two.kept}`);
  });

  await t.test('removed machines are what they were before', async () => {
    const { of, stdout } = await rollout('remove', '--purge');
    assert.deepEqual([of.one?.removed, of.two?.removed], [true, false], stdout);
    const after = await Promise.all([one.sh(LISTING), two.sh(LISTING)]);
    for (const index of [0, 1]) assert.deepEqual(after[index]?.split('\n'), before[index]?.split('\n'));
    assert.equal(await one.sh('serf'), 'mine\n');
    assert.deepEqual((await rollout('remove')).of.one?.removed, false);
  });
});
