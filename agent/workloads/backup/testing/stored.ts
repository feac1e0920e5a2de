/** A backup of a closed cluster of one container, with the account alice and her pending job. Never rewrite it. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import * as path from 'node:path';
import type { TestContext } from 'node:test';
import { readBackup } from '../file/archive.ts';
import { decrypterFor, type KeyOptions } from '../file/keys.ts';
import type { Manifest } from '../manifest.ts';

const STORED = path.join(import.meta.dirname, '../testdata/format-1.age');
export const IDENTITY = path.join(import.meta.dirname, '../testdata/identity.txt');

export function scratch(t: TestContext): string {
  const folder = mkdtempSync(path.join(tmpdir(), 'cos-backup-'));
  t.after(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

export async function unpack(
  t: TestContext,
  file = STORED,
  keys: KeyOptions = { identity: IDENTITY },
): Promise<{ folder: string; manifest: Manifest }> {
  const folder = scratch(t);
  return {
    folder,
    manifest: await readBackup(file, folder, await decrypterFor(file, keys), new AbortController().signal),
  };
}
