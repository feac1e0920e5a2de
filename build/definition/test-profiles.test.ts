import assert from 'node:assert/strict';
import { test } from 'node:test';
import { diskFiles } from '../assemble/qcow2-image.ts';
import { loadDefinition } from './load.ts';
import { makePlan, type PlanFlags } from './make-plan.ts';

const definition = await loadDefinition('examples/minimal.yaml');

function planWith(testProfile: string | undefined, flags: PlanFlags = { base: 'debian-13' }) {
  return makePlan(
    definition,
    { family: 'debian', aptSources: [], sourceDateEpoch: undefined, testProfile },
    flags,
  );
}

function menuOf(testProfile: string | undefined, flags: PlanFlags): string {
  return (
    diskFiles(planWith(testProfile, flags)).find(({ path }) => path.endsWith('clusteros.cfg'))?.text ?? ''
  );
}

test('a test profile comes on top of the packages of the usual image', () => {
  const { packages, ownPackages } = planWith('like-26.04');
  assert.ok(ownPackages.includes('sudo-rs'));
  assert.deepEqual(
    packages.filter((name) => !ownPackages.includes(name)),
    planWith(undefined).packages,
  );
});

test('an unknown test profile, or one on another base, is refused without naming any', () => {
  const refusal = { code: 'environment.invalid', fix: 'unset CLUSTEROS_TEST_PROFILE' };
  assert.throws(() => planWith('other'), { ...refusal, message: /^(?!.*like-)/ });
  assert.throws(() => planWith('like-24.04', { base: 'debian-12' }), refusal);
});

test('the boot menu names the kernel links in /boot on Ubuntu and in / on Debian', () => {
  const named = (menu: string) => [...new Set(menu.match(/\S*(vmlinuz|initrd\.img)\S*/g))];
  const links = ['vmlinuz', 'initrd.img', 'vmlinuz.old', 'initrd.img.old'];
  const inBoot = links.map((name) => `/boot/${name}`);
  assert.deepEqual(
    named(menuOf(undefined, { base: 'debian-13' })),
    links.map((name) => `/${name}`),
  );
  assert.deepEqual(named(menuOf(undefined, { base: 'ubuntu-24.04' })), inBoot);
  assert.deepEqual(named(menuOf(undefined, { base: 'ubuntu-26.04' })), inBoot);
  assert.deepEqual(named(menuOf('like-24.04', { base: 'debian-13' })), inBoot);
});

test('the last console is the screen on real machines, and the serial line on virtual ones', () => {
  const consoles = (target: string) => /console=\S+ console=\S+/.exec(menuOf(undefined, { target }))?.[0];
  assert.equal(consoles('usb'), 'console=ttyS0,115200 console=tty0');
  assert.equal(consoles('qcow2'), 'console=tty0 console=ttyS0,115200');
});
