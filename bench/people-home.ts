/** NFS through the mesh beside NFS over the bare link: the same two virtual machines, server and options, in one run. */
import assert from 'node:assert/strict';
import { tmpdir } from 'node:os';
import { HOME_STORE } from '../agent/base/config/home.ts';
import { DEFAULT_SETTINGS } from '../agent/base/config/settings.ts';
import { OF_NODES } from '../agent/workloads/home/plan.ts';
import { files, sourceFiles } from '../build/host.ts';
import { chooseAccelerator } from '../qemu/accel.ts';
import { asUser, type Pair, pairOptions, shareHomes } from '../test/cluster/home/pair.ts';
import type { Machine } from '../test/cluster/machines.ts';
import { createQemuCluster } from '../test/cluster/qemu/cluster.ts';
import { LAN_CARD } from '../test/cluster/qemu/machine.ts';
import { seconds, verdict } from './figures.ts';

const GIB = { aim: 0.8, count: 1, blocks: 1024, bytes: 2 ** 20 };
/** The link between virtual machines has no speed of its own: without a limit, their processors decide alone. */
const loads = (mbit: number) => [
  { name: '2,000 files of 4 KiB written', aim: 0.7, count: 2000, blocks: 1, bytes: 4096 },
  { name: '1 GiB written in sequence', ...GIB },
  { name: `the same on a link of ${mbit} Mbit/s`, ...GIB, mbit },
];
/** Mbit/s. Emulated processors are at least twenty times slower, and their cipher has no vector instructions. */
const LINK = { kvm: 1000, tcg: 20 };

const WRITER = sourceFiles.text(new URL('./people-writer.py', import.meta.url));
const LOAD_MS = 20 * 60_000;

/** @returns rows without a head: what, figure, aim, verdict */
export async function homeRows(): Promise<string[][]> {
  const folder = await files.makeWorkFolder(tmpdir(), 'cos-home-bench');
  try {
    const cluster = await createQemuCluster(await pairOptions(folder, 'firewall: { open: [tcp/2049] }\n'));
    return await shareHomes(cluster).then(compare).finally(cluster.dispose);
  } finally {
    await files.remove(folder);
  }
}

async function compare({ server, client }: Pair): Promise<string[][]> {
  const { accel } = await chooseAccelerator();
  const inMesh = (await server.agentStatus()).mesh?.address ?? '';
  // NFS knows a server again at another address, and would use the connection that it has.
  await client.must(['systemctl', 'stop', 'home-shared.automount', 'home-shared.mount']);
  await server.must(['exportfs', '-o', 'rw,sync,no_subtree_check,fsid=0', `${client.address}:${HOME_STORE}`]);
  await server.must(['rpc.nfsd', '0']);
  await server.must(['rpc.nfsd', '--no-nfs-version', '3', '16']);

  const rows: string[][] = [];
  for (const { name, aim, count, blocks, bytes, ...link } of loads(LINK[accel])) {
    if ('mbit' in link) {
      const limit = ['tbf', 'rate', `${link.mbit}mbit`, 'burst', '128k', 'latency', '100ms'];
      await client.must(['tc', 'qdisc', 'replace', 'dev', LAN_CARD, 'root', ...limit]);
    }
    const timeBy = async (address: string) => {
      await client.must(['mount', '-t', 'nfs4', '-o', OF_NODES, `${address}:/`, '/mnt']);
      const before = await sentToMesh(client);
      const argv = asUser('anna', 'python3', '-', ...[count, blocks, bytes].map(String));
      const ms = Number(await client.must(argv, { input: WRITER, timeoutMs: LOAD_MS }));
      const byMesh = (await sentToMesh(client)) - before >= count * blocks * bytes;
      assert.equal(byMesh, address === inMesh, 'the data took the other way');
      await client.must(['umount', '/mnt']);
      await server.must(['rm', '-r', `${HOME_STORE}/anna/bench`]);
      await server.must(['sync']);
      return ms;
    };
    const [mesh, bare] = [await timeBy(inMesh), await timeBy(server.address)];
    rows.push([
      `NFS, ${name} (QEMU, ${accel})`,
      `${(bare / mesh).toFixed(2)} of the bare link's speed (${seconds(mesh)} s, ${seconds(bare)} s)`,
      `at least ${aim}`,
      verdict(bare / mesh >= aim),
    ]);
  }
  return rows;
}

async function sentToMesh(machine: Machine): Promise<number> {
  return Number(
    await machine.must(['cat', `/sys/class/net/${DEFAULT_SETTINGS.mesh.interface}/statistics/tx_bytes`]),
  );
}
