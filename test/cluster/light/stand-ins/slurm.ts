/**
 * What lets many nodes' SLURM share one machine. slurmctld reads the agent's slurm.conf unchanged. Each slurmd is the real
 * program with a port of its own, but has no control groups, and reads a copy of that file instead of fetching it.
 */
import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import * as path from 'node:path';
import type { UnitSpec } from '../../../../agent/cluster/engine/units.ts';
import { GPUS_FILE } from '../../../../agent/workloads/slurm/config.ts';
import { configFile, configFolder } from '../../../../agent/workloads/slurm/programs.ts';
import { FOLDER, type Machine } from '../machine.ts';

/** Where SLURM's commands look. */
const SHARED = '/etc/slurm';
const SLURMD = path.join(FOLDER, 'slurmd');
const NOT_FOR_SLURMD =
  /^(Slurmd(SpoolDir|PidFile)|ProctrackType|Task\w+|JobAcctGatherType|Epilog|MpiDefault|TmpFS)=.*\n/gm;
const FOR_SLURMD = `SlurmdSpoolDir=${SLURMD}/%n
SlurmdPidFile=${SLURMD}/%n.pid
ProctrackType=proctrack/linuxproc
`;

/** Once, in a container of the image: one munged serves all nodes, and its key never changes. */
export function prepareSlurm(): void {
  for (const folder of ['/run/munge', '/run/slurmctld', SLURMD, SHARED])
    mkdirSync(folder, { recursive: true });
  const key = path.join(FOLDER, 'munge.key');
  writeFileSync(path.join(SLURMD, 'cgroup.conf'), 'CgroupPlugin=disabled\n');
  for (const [program = '', ...words] of [
    // systemd would give the state's folder to this user.
    ['usermod', '--non-unique', '--uid', '0', 'slurm'],
    ['mungekey', '--create', `--keyfile=${key}`],
    ['munged', '--force', '--num-threads=4', `--key-file=${key}`],
  ]) {
    const { status, stderr } = spawnSync(program, words, { encoding: 'utf8' });
    if (status !== 0) throw new Error(`${program} failed: ${stderr}`);
  }
}

export function controllerUnit(spec: UnitSpec, { paths }: Machine): UnitSpec {
  // The image creates it at each boot.
  writeFileSync(path.join(configFolder(paths), GPUS_FILE), '', { flag: 'a' });
  const text = readFileSync(configFile(paths), 'utf8');
  cpSync(configFolder(paths), SHARED, { recursive: true, filter: (file) => file !== configFile(paths) });
  replace(path.join(SHARED, 'slurm.conf'), text);
  replace(path.join(SLURMD, 'slurm.conf'), text.replace(NOT_FOR_SLURMD, '') + FOR_SLURMD);
  const [program, ...words] = spec.argv;
  return { ...spec, argv: [program, ...words.map((word) => (word === '--systemd' ? '-D' : word))] };
}

export function slurmdUnit(spec: UnitSpec, { name, number }: Machine): UnitSpec {
  const registration = `${spec.environment?.SLURMD_CONF} Port=${22_000 + number}`;
  const file = path.join(SLURMD, 'slurm.conf');
  mkdirSync(path.join(SLURMD, name), { recursive: true });
  return { ...spec, argv: [spec.argv[0], '-D', '-Z', '-N', name, '-f', file, '--conf', registration] };
}

/** Commands read it at any moment. */
function replace(file: string, text: string): void {
  writeFileSync(`${file}.new`, text);
  renameSync(`${file}.new`, file);
}
