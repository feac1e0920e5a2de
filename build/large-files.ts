/** The large files of an image: fetched or found on this machine, and compared with what they must be. */
import * as path from 'node:path';
import { digestOf } from './cache/file-digest.ts';
import type { Cache } from './cache.ts';
import type { LargeFile } from './definition/plan.ts';
import { humanSize } from './definition/size.ts';
import { OperatorError } from './errors.ts';
import { download, files } from './host.ts';
import type { Detail, Progress } from './progress.ts';

/** A file that is here, and what it is. */
export interface FoundFile extends LargeFile {
  /** On this machine: to be read, never changed. */
  readonly file: string;
  readonly bytes: number;
  readonly sha256: string;
  /** Its modification time, milliseconds since 1970. */
  readonly modifiedMs: number;
}

interface FindOptions {
  readonly cache: Cache;
  readonly signal: AbortSignal;
  readonly progress: Progress;
}

/** @throws OperatorError `download.*`, `disk.full`, `interrupted`; they name the setting to change */
export async function findLargeFiles(
  wanted: readonly LargeFile[],
  { cache, signal, progress }: FindOptions,
): Promise<FoundFile[]> {
  const found: FoundFile[] = [];
  // One after the other: they share the line, and each has its progress.
  for (const each of wanted) {
    const find = (report: (detail: Detail) => void) => findOne(each, cache, signal, report);
    found.push(await progress.step(path.basename(each.path), find, ({ bytes }) => humanSize(bytes)));
  }
  return found;
}

async function findOne(
  wanted: LargeFile,
  cache: Cache,
  signal: AbortSignal,
  report: (detail: Detail) => void,
): Promise<FoundFile> {
  const { source, expected } = wanted;
  if (source.startsWith('/')) {
    const found = await readFound(wanted, source);
    if (expected !== undefined && found.sha256 !== expected.sha256) throw await wrongFile(wanted, found);
    return found;
  }
  if (expected === undefined) throw new Error(`${source} would be taken whatever it is`);
  const kept = await cache.lookup('files', expected.sha256);
  if (kept !== undefined) {
    const found = await readFound(wanted, path.join(kept, CONTENT));
    // The cache's own check is quick, and does not read all of a file.
    if (found.sha256 === expected.sha256) return found;
    report('the cached file is damaged; fetching it again');
    await files.remove(kept);
  }
  const entry = await cache.store('files', expected.sha256, async (work) => {
    const file = path.join(work, CONTENT);
    const sha256 = await fetched(wanted, file, signal, report);
    if (sha256 !== expected.sha256) throw await wrongFile(wanted, { sha256, file });
  });
  return await readFound(wanted, path.join(entry, CONTENT));
}

/** The name of the only file of an entry. */
const CONTENT = 'content';

async function readFound(wanted: LargeFile, file: string): Promise<FoundFile> {
  const modifiedMs = (await files.statOrUndefined(file))?.mtimeMs ?? 0;
  return { ...wanted, ...(await digestOf(file)), file, modifiedMs };
}

/** The operator's own files are read where they are. @throws OperatorError `file.changed` */
export async function assertUnchanged(found: readonly FoundFile[]): Promise<void> {
  for (const { file, modifiedMs, setting } of found) {
    if ((await files.statOrUndefined(file))?.mtimeMs === modifiedMs) continue;
    throw new OperatorError({
      code: 'file.changed',
      exit: 'storage',
      message: `${file} (${setting}) changed during the build`,
      fix: 'wait until the file is complete, then rebuild',
    });
  }
}

async function fetched(
  { source, setting }: LargeFile,
  file: string,
  signal: AbortSignal,
  report: (detail: Detail) => void,
): Promise<string> {
  try {
    return await download(source, file, { signal, onProgress: report });
  } catch (cause) {
    if (!(cause instanceof OperatorError) || cause.exit !== 'network') throw cause;
    throw new OperatorError({
      code: 'download.failed',
      exit: 'network',
      message: `cannot fetch ${setting}: ${cause.message}`,
      evidence: cause.evidence,
      fix: cause.fix ?? `check the network and the proxy (https_proxy), or ${orAnother(setting)}`,
      cause,
    });
  }
}

async function wrongFile(
  { source, setting, expected }: LargeFile,
  found: { readonly sha256: string; readonly file: string },
): Promise<OperatorError> {
  const digests = `sha256   ${found.sha256}\nexpected ${expected?.sha256}, by ${expected?.setBy}`;
  if (await isPage(found.file)) {
    return new OperatorError({
      code: 'download.page',
      exit: 'network',
      message: `${source} is a web page, and not the file for ${setting}`,
      evidence: digests,
      fix: `if this network asks for a login, log in with a browser; or ${orAnother(setting)}`,
    });
  }
  return new OperatorError({
    code: 'download.digest',
    exit: 'untrusted',
    message: `checksum mismatch: ${source} is not the expected file for ${setting}`,
    evidence: digests,
    fix: `set ${setting} to the right file; or, if this one is right, correct k3s.version and k3s.sha256`,
  });
}

function orAnother(setting: string): string {
  return `fetch the file on another machine and set ${setting} to its path`;
}

/** What a proxy or a network with a login answers in the place of any file. */
async function isPage(file: string): Promise<boolean> {
  const handle = await files.openFile(file, 'r');
  try {
    const { buffer, bytesRead } = await handle.read(Buffer.alloc(256), 0, 256, 0);
    return /^\s*<(!doctype|html|\?xml)/i.test(buffer.toString('latin1', 0, bytesRead));
  } finally {
    await handle.close();
  }
}
