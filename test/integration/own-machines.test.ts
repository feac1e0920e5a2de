// needs: cpu 1.5, memory 2 GiB, heavy
import assert from 'node:assert/strict';
import { chmodSync } from 'node:fs';
import { test } from 'node:test';
import { tryRun } from '../../build/host.ts';
import { step } from '../cluster/step.ts';
import { depth } from '../depth.ts';
import { cacheEnvironment, ROOT } from '../images.ts';
import { plainLab } from '../ssh/plain-lab.ts';

test('npm run test:machines works on containers that it reaches only by SSH', {
  skip: depth('test:machines on three plain Debian machines', 8),
}, async (t) => {
  if (process.getuid?.() !== 0) return t.skip('containers with systemd need root');
  const names = ['own1', 'own2', 'own3'];
  const { at, write, engine, docker, hosts } = await plainLab(t, {
    name: 'own',
    net: '10.92.1',
    hosts: names,
  });
  // A reboot ends a container.
  await docker('update', '--restart', 'unless-stopped', ...names);
  write(
    'power',
    `#!/bin/sh\n[ "$1" = on ] && verb=start || verb=kill\nDOCKER_HOST=${engine.env.DOCKER_HOST ?? ''} exec docker $verb "$2"\n`,
  );
  chmodSync(at('power'), 0o700);
  const tested = async (more: Readonly<Record<string, string>>) => {
    const env = { ...cacheEnvironment(), CLUSTEROS_TEST_MACHINES: at('machines.yaml'), ...more };
    const onLine = (line: string) => process.stdout.write(`| ${line}\n`);
    const { exitCode, stdout } = await tryRun([...engine.beside, 'npm', 'run', 'test:machines'], {
      cwd: ROOT,
      env,
      onLine,
    });
    assert.equal(exitCode, 0);
    return stdout;
  };
  const agents = () => Promise.all(hosts.map((host) => host.sh('systemctl show -P MainPID node-agent')));

  await step(t, 'plain machines are adopted, disturbed, and stay a cluster', async () => {
    assert.match(await tested({}), /adopted as test-machines.*elect a leader/s);
  });
  await step(t, 'a cluster with another name is only read, and never purged', async () => {
    const before = await agents();
    assert.doesNotMatch(
      await tested({ CLUSTEROS_TEST_PREFIX: 'other', CLUSTEROS_TEST_PURGE: '1' }),
      /elect a leader/,
    );
    assert.deepEqual(await agents(), before);
  });
  await step(t, 'the cluster is used again, loses its power, and is purged on request', async () => {
    const said = await tested({ CLUSTEROS_TEST_POWER: at('power'), CLUSTEROS_TEST_PURGE: '1' });
    assert.doesNotMatch(said, /adopted as/);
    assert.match(said, /live through/);
    assert.deepEqual(await agents(), ['0\n', '0\n', '0\n']);
  });
});
