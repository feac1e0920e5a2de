/** Machines with a plain Debian 13, its systemd and an SSH server, as containers: nothing on them is ours. */
import { existsSync, mkdirSync, renameSync } from 'node:fs';
import * as path from 'node:path';
import { keyOf } from '../../build/cache.ts';
import { DEVICES, rightsOf, TMPFS } from '../../build/docker/spec.ts';
import { run } from '../../build/host.ts';
import { container } from '../../image-layers/container/layer.ts';
import { waitFor } from '../../qemu/wait.ts';
import type { TestEngine } from '../docker/engine.ts';
import { ROOT } from '../images.ts';

const SYSTEM = [
  'systemd-sysv',
  'dbus',
  'iproute2',
  'iputils-ping',
  'libpam-systemd',
  'openssh-server',
  'procps',
];
const MIRROR = 'http://deb.debian.org/debian';
const IMAGE = 'clusteros-test-plain-debian';
const BUILD_LIMIT_MS = 15 * 60_000;
/** What makes control groups writable in a container, as in our own image. */
const INIT = container.files.find(({ path: name }) => name.endsWith('/container-init'))?.text ?? '';

/**
 * Load the system into an engine.
 *
 * @param later packages that its apt can install without a network: their archives are in its cache
 */
export async function loadPlainDebian({ env }: TestEngine, later: readonly string[]): Promise<void> {
  const tar = path.join(ROOT, '.cache', 'plain-debian', `${keyOf([SYSTEM, later]).slice(0, 12)}.tar`);
  if (!existsSync(tar)) {
    mkdirSync(path.dirname(tar), { recursive: true });
    const fetching = `chroot "$1" apt-get install --yes --download-only ${later.join(' ')}`;
    const suites = ['trixie', 'trixie-updates'].map((suite) => `deb ${MIRROR} ${suite} main`);
    await run(
      [
        ...['mmdebstrap', '--mode=root', '--format=tar', '--variant=apt', `--include=${SYSTEM.join(',')}`],
        ...['--aptopt=APT::Install-Recommends "false"', '--skip=cleanup/apt,cleanup/reproducible'],
        ...['--customize-hook=rm -f "$1"/var/cache/apt/archives/*.deb', `--customize-hook=${fetching}`],
        ...['--keyring=/usr/share/keyrings/debian-archive-keyring.gpg', '--architectures=amd64'],
        ...['trixie', `${tar}.new`, ...suites, `deb ${MIRROR}-security trixie-security main`],
      ],
      { timeoutMs: BUILD_LIMIT_MS },
    );
    renameSync(`${tar}.new`, tar);
  }
  await run(['docker', 'import', tar, IMAGE], { env, timeoutMs: BUILD_LIMIT_MS });
}

export interface PlainHost {
  readonly name: string;
  readonly address: string;
  /** Run a shell script on it, without SSH; @returns its stdout. */
  sh(script: string): Promise<string>;
}

/** The caller removes the container. @param publicKey of who may log in as root */
export async function startPlainHost(
  { env }: TestEngine,
  { name, address, network, publicKey }: Record<'name' | 'address' | 'network' | 'publicKey', string>,
): Promise<PlainHost> {
  const { capabilities, security } = rightsOf({ runsPods: false });
  await run(
    [
      ...['docker', 'run', '--detach', '--tty', '--name', name, '--hostname', name],
      ...['--network', network, '--ip', address, '--cgroupns', 'private', '--cap-drop', 'ALL'],
      // AUDIT_WRITE: sshd logs in by PAM.
      ...[...capabilities, 'AUDIT_WRITE'].flatMap((each) => ['--cap-add', each]),
      ...security.flatMap((option) => ['--security-opt', option]),
      ...DEVICES.flatMap((device) => ['--device', device]),
      ...TMPFS.flatMap((place) => ['--tmpfs', place]),
      ...[IMAGE, '/bin/sh', '-c', INIT, 'init', '/sbin/init'],
    ],
    { env },
  );
  const sh = async (script: string) =>
    (await run(['docker', 'exec', name, 'sh', '-c', script], { env, timeoutMs: 120_000 })).stdout;
  await sh(`mkdir -p -m 0700 /root/.ssh && echo '${publicKey}' >/root/.ssh/authorized_keys`);
  await waitFor(
    `${name} to answer on SSH`,
    async () => {
      const saw = await sh('systemctl is-active ssh.service || :');
      return saw === 'active\n' ? { done: true, value: undefined } : { done: false, saw };
    },
    { deadlineMs: 120_000 },
  );
  return { name, address, sh };
}
