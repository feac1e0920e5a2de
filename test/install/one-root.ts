/** A node of a539aac, whose disk has one root: booted from that release's own image, and kept in .cache/ of the clone. */
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import * as path from 'node:path';
import { run } from '../../build/host.ts';
import type { DiskSpec } from '../../qemu/argv.ts';
import { waitUntilBooted } from '../../qemu/booted.ts';
import type { Machine } from '../../qemu/machine.ts';
import { macOf } from '../../qemu/prepare.ts';
import { newKey } from '../cluster/forming.ts';
import { eventually } from '../cluster/waits.ts';
import { lastEvent, TEST_IMAGES } from '../images.ts';
import { agentStatus, makeNode } from '../nodes.ts';
import { release } from '../promises/release.ts';
import { LIVE_LIMIT_MS } from './machines.ts';

const FOLDER = path.join(TEST_IMAGES, 'one-root');
const NAME = 'one-root';
const SLOWLY = { timeoutMs: LIVE_LIMIT_MS };

/** With set-name, the address depends on a name that cloud-init gives the interface at each boot. */
const definitionFor = (mac: string): string => `name: lab
seed:
  network:
    version: 2
    ethernets:
      lan0: {match: {macaddress: "${mac}"}, set-name: lan0, addresses: [10.0.2.15/24], gateway4: 10.0.2.2}
`;

const USE = `useradd --create-home --uid 1234 student
runuser -u student -- sh -c 'head -c 30M /dev/urandom >/home/student/results'`;

const WHO = `cat /etc/machine-id /etc/ssh/ssh_host_ed25519_key.pub
hostname
sha256sum /var/lib/clusteros/cluster.key /home/student/results /home/clusteros/.ssh/authorized_keys
stat --format '%U %G %a %y' /home/student/results
getent passwd clusteros student
runuser -u clusteros -- sudo -n id -u
ip -4 -o address show dev lan0 scope global permanent | grep -o 'inet [^ ]*'`;

interface OneRoot {
  readonly disk: string;
  /** The private SSH key of the account `clusteros`. */
  readonly key: string;
  readonly seed: string;
  readonly facts: unknown;
}

export async function oneRootNode(): Promise<OneRoot> {
  const at = (name: string): string => path.join(FOLDER, name);
  if (!existsSync(at('facts.json'))) {
    rmSync(FOLDER, { recursive: true, force: true });
    mkdirSync(FOLDER, { recursive: true });
    const old = await release('a539aac');
    writeFileSync(at('cluster.yaml'), definitionFor(macOf(NAME, 0)));
    writeFileSync(at('cluster.key'), newKey(), { mode: 0o600 });
    await run(['ssh-keygen', '-q', '-t', 'ed25519', '-N', '', '-f', at('id')]);
    const { image } = lastEvent(await old.build(FOLDER, 'image', '--json', '--base', 'debian-13'));
    await old.build(FOLDER, 'seed', '--ssh-key', 'id.pub', '--hostname', 'old', '--expect', '1');
    await run(['qemu-img', 'convert', '-O', 'raw', image, at('disk.raw')]);
    await run(['truncate', '--size', '20G', at('disk.raw')]);
    const machine = await machineOn(at('disk.raw'), { seed: at('seed.iso') });
    try {
      await machine.start();
      await waitUntilBooted(machine);
      await machine.guest.must(['sh', '-ec', USE], SLOWLY);
      const facts = await factsOf(machine);
      await machine.powerdown(LIVE_LIMIT_MS);
      writeFileSync(at('facts.json'), JSON.stringify(facts));
    } finally {
      await machine.dispose();
    }
  }
  return {
    disk: at('disk.raw'),
    key: at('id'),
    seed: at('seed.iso'),
    facts: JSON.parse(readFileSync(at('facts.json'), 'utf8')),
  };
}

/** The machine of that node, off. The caller disposes it. */
export function machineOn(file: string, more: { seed?: string; medium?: DiskSpec } = {}): Promise<Machine> {
  const disk = { file, format: 'raw', bus: 'virtio', readonly: false, serial: 'OLD', bootIndex: 1 } as const;
  return makeNode({
    name: NAME,
    folder: `${file}.machine`,
    firmware: 'bios',
    memoryMiB: 3072,
    seed: more.seed,
    moreDisks: more.medium === undefined ? [disk] : [disk, more.medium],
    network: [{ kind: 'user', isolated: true, guestPorts: [22] }],
  });
}

/** What must be the same afterwards, once the node is ready. */
export async function factsOf(machine: Machine): Promise<unknown> {
  const { id, name, cluster } = await eventually(
    'the node is ready',
    async () => {
      const status = await agentStatus(machine);
      if (status.state !== 'ready') throw new Error(JSON.stringify(status.conditions));
      return status;
    },
    { deadlineMs: LIVE_LIMIT_MS, everyMs: 10_000 },
  );
  return { id, name, cluster: cluster.uuid, who: await machine.guest.must(['sh', '-ec', WHO], SLOWLY) };
}
