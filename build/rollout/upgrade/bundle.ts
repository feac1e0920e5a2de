/** A bundle on the operator's machine. */
import * as path from 'node:path';
import { AgentError } from '../../../agent/base/errors.ts';
import { type Signed, verifySigned } from '../../../agent/node/release/trust.ts';
import { type Header, indexOf, nameOf, recordsIn } from '../../../agent/node/slots/bundle.ts';
import { findBundle } from '../../../agent/node/slots/bundle-folder.ts';
import { readHeader } from '../../../agent/node/slots/index-file.ts';
import { digestOf } from '../../cache/file-digest.ts';
import { OperatorError } from '../../errors.ts';
import { imageStream } from '../../host.ts';
import type { PublicKey } from '../../trust/minisign.ts';
import type { SentFile } from '../ssh.ts';

export interface Bundle {
  readonly file: string;
  readonly index: SentFile;
  readonly signed: Signed;
  readonly header: Header;
}

/** A broken connection costs at most this much. */
const PARCEL_BYTES = 16 * 2 ** 20;

/** Nodes verify it again, by their own key. @throws OperatorError `upgrade.*`, `release.*` */
export async function openBundle(place: string, key: PublicKey | undefined): Promise<Bundle> {
  try {
    const { file, signed } = await findBundle(path.resolve(place));
    const index = { path: indexOf(file), ...(await digestOf(indexOf(file))) };
    verifySigned(key, 'image', signed, index.sha256);
    verifySigned(key, 'image', signed, (await digestOf(file)).sha256);
    return { file, index, signed, header: await readHeader(index.path) };
  } catch (cause) {
    if (!(cause instanceof AgentError)) throw cause;
    const { code, message, fix, exit } = cause;
    throw new OperatorError({ code, message, fix, cause, exit: exit === 'refused' ? 'untrusted' : 'usage' });
  }
}

/** The records of these chunks, some MiB at a time. */
export async function* parcelsOf(file: string, wanted: ReadonlySet<string>): AsyncGenerator<Buffer> {
  const records: Buffer[] = [];
  let bytes = 0;
  for await (const record of recordsIn(imageStream.readImage(file))) {
    if (!wanted.has(nameOf(record))) continue;
    // A copy: the record is a view of much more.
    records.push(Buffer.from(record));
    bytes += record.length;
    if (bytes < PARCEL_BYTES) continue;
    yield Buffer.concat(records.splice(0));
    bytes = 0;
  }
  if (bytes > 0) yield Buffer.concat(records);
}
