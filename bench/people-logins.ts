/** Rows of `bench:people`. A node takes the times itself, ours and the plain ones in turns: see people-probe.py. */
import { readFileSync } from 'node:fs';
import * as path from 'node:path';
import { JUPYTERHUB_FOLDER } from '../image-layers/jupyterhub.ts';
import { type Classroom, user } from '../test/cluster/notebooks/classroom.ts';
import { median, verdict } from './figures.ts';

const AIMS = { accounts: 1.2, notebook: 1.3 };

export function accountRows(room: Classroom): Promise<string[][]> {
  return probe(room, 'accounts', '');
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
