/** Rows of `bench:people`. A node takes the times itself, ours and the plain ones in turns: see people-probe.py. */
import { readFileSync } from 'node:fs';
import * as path from 'node:path';
import { KEYS } from '../agent/base/records/keys.ts';
import { JUPYTERHUB_FOLDER } from '../image-layers/jupyterhub/layer.ts';
import { etcdctl } from '../test/cluster/leadership.ts';
import { type Classroom, user } from '../test/cluster/notebooks/classroom.ts';
import { median, verdict } from './figures.ts';

const AIMS = { accounts: 1.2, notebook: 1.3 };

const [ACCOUNTS, AT_ONCE, GROUP] = [1_000, 100, 30_000];

/** The accounts go straight into etcd: a thousand commands would take most of the time of the bench. */
export async function accountRows(room: Classroom): Promise<string[][]> {
  const node = room.cluster.machine('node1');
  await node.must(['ssh-keygen', '-q', '-t', 'ed25519', '-N', '', '-f', '/root/key']);
  const keys = [(await node.readText('/root/key.pub')).trim()];
  const put = (key: string, value: unknown) => `put ${key} ${JSON.stringify(JSON.stringify(value))}\n`;
  const puts = [
    put(KEYS.nextAccountId, GROUP + ACCOUNTS + 1),
    put(KEYS.group('students'), { id: GROUP }),
    ...Array.from({ length: ACCOUNTS }, (_, index) =>
      put(KEYS.account(`student${index}`), { id: GROUP + 1 + index, keys, groups: [GROUP] }),
    ),
  ];
  while (puts.length > 0) {
    await node.must(etcdctl(node, ['--command-timeout=50s', 'txn']), {
      input: `\n${puts.splice(0, AT_ONCE).join('')}\n\n`,
    });
  }
  return [...(await probe(room, 'accounts', '')), await oneMoreRow(room)];
}

/** From the end of `user add` until the last node's `id` knows the account: its pass over all records is a part of that. */
async function oneMoreRow({ cluster }: Classroom): Promise<string[]> {
  const known = 'until id "$1" >/dev/null 2>&1; do sleep 0.05; done; date +%s%3N';
  const lags: number[] = [];
  for (const name of ['late1', 'late2', 'late3']) {
    const [added = 0, ...seen] = await Promise.all([
      cluster.machine('node1').must(['sh', '-c', 'node-agent user add "$1" >&2 && date +%s%3N', 'sh', name]),
      ...cluster.machines.map((machine) => machine.must(['sh', '-c', known, 'sh', name])),
    ]);
    lags.push(Math.max(...seen.map(Number)) - Number(added));
  }
  const memory = 'grep VmRSS /proc/$(systemctl show --value --property=MainPID node-agent)/status';
  const kib = Number(/\d+/.exec(await cluster.machine('node2').must(['sh', '-c', memory])));
  const figure = `${median(lags)} ms; an agent has ${Math.round(kib / 1024)} MiB`;
  return ['one more account on three nodes', figure, 'at most 5 s', verdict(Math.max(...lags) <= 5_000)];
}

export async function notebookRows(room: Classroom): Promise<string[][]> {
  const node = room.cluster.machine('node1');
  await node.writeFile('/tmp/ca.crt', room.authority);
  await user(node, 'add', 'anna');
  return probe(room, 'notebook', await user(node, 'login-link', 'anna'));
}

async function probe({ cluster }: Classroom, part: keyof typeof AIMS, input: string): Promise<string[][]> {
  const node = cluster.machine('node1');
  await node.writeFile('/tmp/probe.py', readFileSync(path.join(import.meta.dirname, 'people-probe.py')));
  const argv = [`${JUPYTERHUB_FOLDER}/bin/python`, '/tmp/probe.py', part];
  const times: Record<string, number[][]> = JSON.parse(await node.must(argv, { input, timeoutMs: 600_000 }));
  return Object.entries(times).map(([what, both]) => {
    const [ours = Number.NaN, plain = Number.NaN] = both.map(median);
    const figure = `${(ours / plain).toFixed(2)} (${ours.toFixed(1)} ms, ${plain.toFixed(1)} ms)`;
    return [what, figure, `at most ${AIMS[part]}`, verdict(ours / plain <= AIMS[part])];
  });
}
