/** A server of home directories and its client, with their own kernels: containers have no NFS. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import * as path from 'node:path';
import { buildWithCli } from '../../images.ts';
import { newKey } from '../forming.ts';
import type { Cluster, Machine } from '../machines.ts';
import type { QemuOptions } from '../qemu/cluster.ts';
import { eventually, eventuallyHolds } from '../waits.ts';

export interface Pair {
  readonly cluster: Cluster;
  readonly server: Machine;
  readonly client: Machine;
}

/** Emulated processors are twenty times slower, on a host with much to do more. */
export const IN_TIME = { deadlineMs: 10 * 60_000, everyMs: 3_000 };
export const HOME = '/home/shared/anna';

const CLUSTER_YAML = `name: coshome
layers: { home: true, slurm: false }
packages: [btrfs-progs]
disk: { size: 8GiB }
node: { workloads: { home: { server: serves=home, quota: 1.25 } } }
`;
const NODE_YAML = `consensus: { expect: 2, timers: slowest }
users: [{ name: anna }]
workloads:
  node-metrics: { enabled: false }
  page: { enabled: false }
`;

/** Builds the image into the folder. @param more lines of node.yaml */
export async function pairOptions(folder: string, more = ''): Promise<QemuOptions> {
  writeFileSync(path.join(folder, 'cluster.yaml'), CLUSTER_YAML);
  const args = ['--base', 'debian-13', '--target', 'qcow2'];
  const { image } = await buildWithCli({ output: folder, cwd: folder, args });
  return { machines: 2, image, seed: { key: newKey(), nodeYaml: NODE_YAML + more } };
}

/** The only voter serves: its failure takes the quorum too. */
export async function shareHomes(cluster: Cluster): Promise<Pair> {
  const { machines } = cluster;
  const seen = await Promise.all(
    machines.map((it) =>
      it.until('has a quorum', ({ consensus }) => !!consensus?.quorum, IN_TIME.deadlineMs),
    ),
  );
  const at = seen.findIndex(({ consensus }) => consensus?.place === 'voter');
  const [server, client] = [machines[at], machines[1 - at]];
  assert.ok(server && client);
  await server.must(['node-agent', 'label', seen[at]?.name ?? '', 'serves=home']);
  for (const machine of machines) await mounted(machine);
  await eventually('anna has a home directory', () => client.must(['test', '-d', HOME]), IN_TIME);
  return { cluster, server, client };
}

export async function mounted(machine: Machine): Promise<void> {
  await machine.until(
    'home runs',
    ({ workloads }) => workloads?.find(({ name }) => name === 'home')?.state === 'running',
    IN_TIME.deadlineMs,
  );
}

export async function shows(machine: Machine, code: string, wanted = true): Promise<void> {
  await machine.until(
    `status ${wanted ? 'shows' : 'no longer shows'} ${code}`,
    ({ conditions }) => conditions.some((it) => it.code === code) === wanted,
    IN_TIME.deadlineMs,
  );
}

/** Without a login. */
export function asUser(name: string, ...argv: string[]): string[] {
  return ['setpriv', `--reuid=${name}`, `--regid=${name}`, '--init-groups', ...argv];
}

const SSH = ['ssh', '-T', '-i', '/root/key', '-o', 'StrictHostKeyChecking=no', 'anna@127.0.0.1'];

/** @returns what anna sees, the type of file system of her home directory, and a last line with the machine's own seconds */
export function login(machine: Machine, by: 'su' | 'ssh' = 'su'): Promise<string> {
  const input = 'stat --file-system --format=%T .\n';
  const timed = ['bash', '-c', 'TIMEFORMAT=%R; { time "$@" 2>&3; } 3>&2 2>&1', 'bash'];
  return machine.must([...timed, ...(by === 'ssh' ? SSH : ['su', '--login', 'anna'])], { input });
}

export async function logsInOn(machine: Machine, type: RegExp, by?: 'ssh'): Promise<void> {
  await eventuallyHolds(
    `a login on ${type}`,
    async () => assert.match(await login(machine, by), type),
    IN_TIME,
  );
}
