/** The disk of a light node: a folder in memory, with the files that an image and a seed would bring. */
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import * as path from 'node:path';
import type { StepName } from '../../../agent/base/config/settings.ts';
import { type Paths, pathsFrom } from '../../../agent/base/paths.ts';

/** A file system in memory that only the rig sees. */
export const FOLDER = '/run/light';
export const BUILDS = { old: 'light-1', new: 'light-2' } as const;

export interface MachineSpec {
  /** From 1. */
  readonly number: number;
  readonly isThin: boolean;
  /** Its process also runs the thin nodes, and stalls for longer than a lease when they all start a program. */
  readonly takesNoRoles: boolean;
  /** See `stand-ins/workloads.ts`. */
  readonly tendsRarely: boolean;
  /** base64 */
  readonly key: string;
  /** How many nodes found the cluster. */
  readonly expect: number;
  readonly timers: StepName;
  readonly hasSlurm: boolean;
}

export interface Machine extends MachineSpec {
  readonly name: string;
  /** On the stand-in for the LAN; no packet goes there. */
  readonly address: string;
  readonly paths: Paths;
}

export const nameOf = (number: number): string => `n${String(number).padStart(4, '0')}`;
export const addressOf = (number: number): string =>
  `10.99.${Math.floor(number / 250)}.${(number % 250) + 1}`;

export function installMachine(spec: MachineSpec): Machine {
  const { number, key, expect, timers } = spec;
  const name = nameOf(number);
  const at = (file: string) => path.join(FOLDER, name, file);
  const paths = pathsFrom({
    ...{ CLUSTEROS_STATE_DIR: at('state'), CLUSTEROS_RUN_DIR: at('run'), CLUSTEROS_SEED_DIR: at('seed') },
    ...{ CLUSTEROS_CONFIG: at('etc/node.yaml'), CLUSTEROS_HOSTS_FILE: at('etc/hosts') },
    ...{ CLUSTEROS_USERDB_DIR: at('etc/userdb'), CLUSTEROS_ISSUE_DIR: at('issue.d') },
  });
  const machine = {
    ...spec,
    name,
    address: addressOf(number),
    paths: { ...paths, hostKey: at('etc/host.pub') },
  };
  // etcd also listens on 127.0.0.1, which all nodes share.
  const consensus = { expect, timers, client_port: 20_000 + number };
  mkdirSync(at('etc'), { recursive: true });
  writeFileSync(paths.config, JSON.stringify({ name, consensus, users: [{ name: 'ada' }, { name: 'bob' }] }));
  writeFileSync(paths.configKey, `${key}\n`, { mode: 0o600 });
  writeFileSync(paths.hosts, '');
  writeFileSync(machine.paths.hostKey, `ssh-ed25519 ${name.padEnd(68, 'A')}\n`);
  setBuild(machine, BUILDS.old);
  emptyRunFolder(machine);
  return machine;
}

/** The image that the next boot runs. */
export function setBuild({ paths }: Machine, build: string): void {
  writeFileSync(paths.imageRecord, JSON.stringify({ id: build, build, epoch: 1 }));
}

export function buildOf({ paths }: Machine): string {
  return JSON.parse(readFileSync(paths.imageRecord, 'utf8')).build;
}

export function emptyRunFolder({ paths }: Machine): void {
  rmSync(paths.run, { recursive: true, force: true, maxRetries: 5 });
  mkdirSync(paths.run);
}
