/** All that can be refused is refused here, while the machine still runs its own system. Pure. */
import { ZodError } from 'zod';
import { type Disk, parseLsblk } from '../../../agent/base/media/disks.ts';
import { namesOne } from '../../../agent/base/media/same-disk.ts';
import { chooseDisk } from '../../../agent/node/installer/choose.ts';
import { diskScreen } from '../../../agent/node/installer/screens.ts';
import { lackOfRoom } from '../../../agent/node/installer/take-over/room.ts';
import { INSTALL_SETTINGS, SEED_FOLDER } from '../../../agent/node/seed/names.ts';
import { checkHostname, checkSeed } from '../../../firstboot/checks.ts';
import { SEED_LABEL, type SeedInput, seedFiles } from '../../../firstboot/seed.ts';
import { hasFixedAddress } from '../../../settings/netplan-devices.ts';
import { readKeyFile } from '../../../settings/ssh-keys.ts';
import { keyOf } from '../../cache.ts';
import { OperatorError } from '../../errors.ts';
import { factsIn, sayingsIn } from '../facts.ts';
import type { Machine } from '../machine.ts';
import { whyNoKexec } from '../readiness.ts';
import type { Disc } from './disc.ts';
import type { Handover } from './initramfs.ts';
import { installerNetworks, type Network, networkIn, nodeNetwork } from './network.ts';
import { MARK } from './scripts.ts';

export interface Wish {
  readonly disc: Disc;
  /** For all machines; each adds its name, its keys and its addresses. */
  readonly seed: SeedInput;
  readonly meshRange: string;
  /** Leave to erase a node. */
  readonly reinstall: boolean;
  /** Keep the node of a disk with one root, and erase nothing. */
  readonly takeOver?: boolean;
}

interface Plan {
  readonly disk: Disk;
  readonly handover: Handover;
  /** Of this very installation: an old node that starts again has another. */
  readonly mark: string;
  /** DHCP decides where the node will be. */
  readonly leased: boolean;
}

export const USE_A_MEDIUM = 'install it from a stick or a disc: docs/guides/install.md';

/** The same for one image and one cluster. */
export function markOf({ disc, seed, takeOver }: Wish): string {
  // Another mark: a command that may erase never continues a takeover.
  if (takeOver) return keyOf(['rollout install --take-over', disc.file.sha256]);
  return keyOf(['rollout install', disc.file.sha256, seed.clusterName, seed.clusterKey ?? '']);
}

/** The text of install.yaml. */
function settingsOf({ disk, wipe }: Pick<Machine, 'disk' | 'wipe'>, takeOver = false): string {
  return `${JSON.stringify({ unattended: true, disk, ...(takeOver ? { take_over: true } : { wipe }) })}\n`;
}

/** The same for an installer that has failed. @throws OperatorError `install.disk` */
export function settingsToRetry(machine: Machine, takeOver = false): string {
  if (takeOver) return settingsOf(machine, true);
  // Leave to wipe is not enough: the first run may have chosen an empty disk, and shown only that one.
  const isNamed = machine.disk?.serial !== undefined || isByPlace(machine.disk);
  if (machine.wipe === undefined || isNamed) return settingsOf(machine);
  throw no(
    'disk',
    'the installer might choose another disk now, and erase it',
    'name it in the inventory: disk: {serial: SERIAL}, or disk: {path: /dev/disk/by-path/...}',
  );
}

/** @param output of `looking` @throws OperatorError `install.*` */
export function planInstall(output: string, machine: Machine, wish: Wish): Plan {
  try {
    return planFrom(output, machine, wish);
  } catch (cause) {
    if (!(cause instanceof SyntaxError || cause instanceof ZodError)) throw cause;
    const message = 'lsblk or ip is missing or too old there: cannot read its disks and addresses';
    throw new OperatorError({ code: 'install.system', message, fix: USE_A_MEDIUM, cause });
  }
}

function planFrom(output: string, machine: Machine, wish: Wish): Plan {
  const said = sayingsIn(output);
  const facts = factsIn(output, { nowSeconds: 0, meshRange: wish.meshRange });
  // By its agent, not by its key: that of this cluster may have been rotated.
  if (facts.agentInstalled && !wish.reinstall && !wish.takeOver)
    throw no(
      'node',
      'it is already a node, and would lose its identity and data',
      /"partlabel": ?"root"/.test(said('devices'))
        ? 'keep them with --take-over, or erase them with --reinstall'
        : 'allow it with --reinstall',
    );
  const reason = whyNoKexec(
    facts,
    Object.values(wish.disc.parts).reduce((sum, { length }) => sum + length, 0),
  );
  if (reason !== undefined) throw no('kexec', `kexec is not possible: ${reason}`, USE_A_MEDIUM);
  if (!facts.agentInstalled && facts.meshConflicts.length > 0)
    throw no(
      'range',
      `its addresses conflict with the mesh range: ${facts.meshConflicts.join(', ')}`,
      'set another node.mesh.range in the definition, and rebuild',
    );
  if (said('hostkey') === '')
    throw no('login', 'it has no Ed25519 host key for the node to keep', 'create one there: ssh-keygen -A');
  if (said('port') === '')
    throw no(
      'login',
      'its SSH server is not on port 22, where the node will answer',
      'make sshd listen on port 22, and use that port in the inventory',
    );
  const network = networkIn(said);
  if (network.obstacle !== undefined) throw no('network', network.obstacle, USE_A_MEDIUM);
  if (wish.takeOver) return planTakeOver(said, machine, wish, network);
  if (hasFixedAddress(wish.seed.network))
    throw no(
      'network',
      'seed.network would give the same addresses to every machine',
      'omit it: each machine keeps its own',
    );
  // An Ansible inventory may call a machine what no host name can be, such as web_1.
  const hasName = machine.name !== machine.host && !/^\d+\./.test(machine.name);
  const hostname = [...(hasName ? [machine.name] : []), facts.hostname]
    .map((name) => name.toLowerCase().split('.')[0] ?? '')
    .find((name) => checkHostname(name).length === 0);
  const input: SeedInput = {
    ...wish.seed,
    hostname,
    authorizedKeys: keysOf(said, wish),
    network: wish.seed.network === 'dhcp' ? nodeNetwork(network) : wish.seed.network,
  };
  const { user, authorizedKeys } = input;
  if (authorizedKeys.length === 0)
    throw no('login', 'nobody could log in to the node', 'pass your public key with --ssh-key');
  const mistakes = checkSeed(input);
  if (mistakes.length > 0)
    throw no('network', "the node cannot keep the machine's addresses", USE_A_MEDIUM, mistakes.join('\n'));
  const { disk, rule } = diskOf(said, machine, wish.disc.smallestDisk);
  // A disk that was shown as empty is not erased if the installer finds data on it.
  const wipe = disk.contents.length === 0 ? undefined : machine.wipe;
  const mark = `${markOf(wish)} ${said('boot')}`;
  const seed = [
    ...seedFiles(input).map(({ path, text }) => ({
      path,
      text: path === 'meta-data' ? `${text}${MARK}${mark}\n` : text,
    })),
    { path: `${SEED_FOLDER}/${INSTALL_SETTINGS}`, text: settingsOf({ disk: rule, wipe }) },
  ];
  const handover = { seed, user, authorizedKeys, networks: installerNetworks(network) };
  return { disk, handover, mark, leased: !hasFixedAddress(input.network) };
}

function keysOf(said: (name: string) => string, { seed }: Wish): string[] {
  return [...new Set([...seed.authorizedKeys, ...readKeyFile(Buffer.from(said('keys'))).keys])];
}

/** The node has its name, key and accounts: the seed only instructs the installer. */
function planTakeOver(said: (name: string) => string, machine: Machine, wish: Wish, network: Network): Plan {
  const { disk, rule } = diskOf(said, machine, wish.disc.smallestDisk, true);
  const authorizedKeys = keysOf(said, wish);
  if (authorizedKeys.length === 0)
    throw no('login', 'nobody could log in to the installer', 'pass your public key with --ssh-key');
  assertRoom(said, disk, wish.disc);
  const mark = `${markOf(wish)} ${said('boot')}`;
  const seed = [
    { path: 'meta-data', text: `${MARK}${mark}\n` },
    { path: `${SEED_FOLDER}/${INSTALL_SETTINGS}`, text: settingsOf({ disk: rule }, true) },
  ];
  const handover = { seed, user: wish.seed.user, authorizedKeys, networks: installerNetworks(network) };
  return { disk, handover, mark, leased: nodeNetwork(network) === 'dhcp' };
}

/** An estimate. The installer counts the files. */
function assertRoom(said: (name: string) => string, disk: Disk, disc: Disc): void {
  const [block = 0, blocks = 0, free = 0, inodes = 0, freeInodes = 0] = said('usage').split(' ').map(Number);
  const replaced = (said('replaced').match(/^\d+/gm) ?? []).reduce((sum, bytes) => sum + Number(bytes), 0);
  const usage = {
    bytes: Math.max(0, (blocks - free) * block - replaced),
    files: inodes - freeInodes,
    freeBytes: Math.max(0, free * block - (said('sent') === '' ? disc.file.bytes : 0)),
  };
  const lack = lackOfRoom(usage, disk.size, disc.stateOffset ?? disc.smallestDisk);
  if (lack !== undefined) throw no('room', lack.message, lack.fix);
}

/** By the installer's own rules. It judges again, and then also reads the disks themselves. */
function diskOf(
  said: (name: string) => string,
  { disk: rule = {}, wipe }: Machine,
  smallest: number,
  takeOver = false,
) {
  // Also in a drive for discs, which is no disk.
  if (!takeOver && new RegExp(`"label": ?"${SEED_LABEL}"`, 'i').test(said('devices')))
    throw no(
      'seed',
      `it has a volume labelled ${SEED_LABEL}, which the node would mistake for its seed`,
      'detach that volume',
    );
  // Nothing uses them once the old system has stopped.
  const disks = parseLsblk(said('devices')).map((disk) => ({ ...disk, uses: [] }));
  const resolved = rule.path === undefined ? {} : { [rule.path]: said('resolved') || rule.path };
  const choice = chooseDisk(
    disks,
    { disk: rule, wipe, take_over: takeOver },
    { smallest, medium: [], resolved },
  );
  const { chosen: disk, reason = '', fix = '' } = choice;
  const evidence = diskScreen(choice).join('\n');
  if (disk === undefined)
    throw no(
      'disk',
      reason.replace(INSTALL_SETTINGS, 'the inventory'),
      fix.replace(`${INSTALL_SETTINGS},`, 'in the inventory,').replace(INSTALL_SETTINGS, 'the inventory'),
      evidence,
    );
  // Another kernel may give the name /dev/sda to another disk.
  const all = choice.judged.map((it) => it.disk);
  if (namesOne(all, disk.serial)) return { disk, rule: { serial: disk.serial } };
  if (disks.length === 1 || isByPlace(rule)) return { disk, rule };
  if (namesOne(all, disk.wwn)) return { disk, rule: { serial: disk.wwn } };
  throw no(
    'disk',
    `${disk.path} has no unique serial, and may have another name in the installer`,
    'select it by path: disk: {path: /dev/disk/by-path/...}',
    evidence,
  );
}

function isByPlace(rule: Machine['disk']): boolean {
  return rule?.path?.startsWith('/dev/disk/') === true;
}

function no(code: string, message: string, fix: string, evidence?: string): OperatorError {
  return new OperatorError({ code: `install.${code}`, message: `refused: ${message}`, fix, evidence });
}
