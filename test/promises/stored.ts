/** What the users of a release have stored, as one small archive; README.md here lists its folders. */
import { globSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import * as path from 'node:path';
import type { TestContext } from 'node:test';
import { run } from '../../build/host.ts';
import type { Machine } from '../cluster/machines.ts';

/** Nodes find their cluster by the addresses that they had. */
export const STORED_CLUSTER = {
  ...{ name: 'cosstored', subnet: '10.94.0.0/16', machines: 2 },
  settings: { consensus: { expect: 2 } },
};

export const RELEASES = globSync('stored-*.tar.xz', { cwd: import.meta.dirname }).map((it) =>
  it.slice(7, -7),
);

export function archiveOf(commit: string): string {
  return path.join(import.meta.dirname, `stored-${commit}.tar.xz`);
}

/** In a folder that goes with the test. */
export async function unpacked(t: TestContext, commit: string) {
  const folder = mkdtempSync(path.join(tmpdir(), 'cos-stored-'));
  t.after(() => rmSync(folder, { recursive: true, force: true }));
  await run(['tar', '--extract', '--no-same-owner', '--file', archiveOf(commit), '--directory', folder]);
  const at = (...names: string[]) => path.join(folder, ...names);
  return { at, text: (...names: string[]) => readFileSync(at(...names), 'utf8') };
}

/** What a cluster holds, as its commands say it; of what a release has no command for, nothing. */
export async function holdings(machine: Machine, withQueue = true) {
  const said = async (...words: string[]) => {
    const { code, stdout, stderr } = await machine.exec(['node-agent', ...words, '--json']);
    if (code !== 0 && code !== 2) throw new Error(`${words.join(' ')}: ${stderr}`);
    return code === 0 ? JSON.parse(stdout) : undefined;
  };
  const { members } = await said('members');
  const queue =
    withQueue && (await machine.exec(['squeue', '--noheader', '--sort=i', '--format=%i %j %u %T %r']));
  return {
    cluster: (await said('status')).cluster.uuid,
    members: members.map(({ name, id, meshAddress }) => `${name} ${id} ${meshAddress}`).sort(),
    tokens: (await said('token', 'list')).tokens.map(({ id, note, usesLeft }) => ({ id, note, usesLeft })),
    labels: (await said('label', 'node2'))?.labels,
    users: (await said('user', 'list'))?.users.map(({ name, id, groups, keys }) => ({
      name,
      id,
      groups,
      keys,
    })),
    queue: queue.code === 0 ? queue.stdout.trim().split('\n') : undefined,
  };
}
