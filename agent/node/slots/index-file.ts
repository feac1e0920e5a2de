/** Reads the index of a bundle line by line: its size grows with the image. */
import { createHash } from 'node:crypto';
import { pipeline } from 'node:stream';
import { createZstdDecompress } from 'node:zlib';
import { AgentError } from '../../base/errors.ts';
import { fileStream } from '../../base/host.ts';
import { faultOfMap } from '../../base/media/block-map.ts';
import {
  type Chunk,
  damaged,
  type Header,
  headerSchema,
  type IndexLine,
  isZstdError,
  LONGEST_CHUNK,
} from './bundle.ts';

/** That of a root of about 100 GiB. */
export const LARGEST_INDEX = 256 * 2 ** 20;
const LONGEST_LINE = 4 * 2 ** 20;

export async function digestOfIndex(file: string): Promise<string> {
  const sum = createHash('sha256');
  let bytes = 0;
  for await (const piece of fileStream.piecesOf(file)) {
    bytes += piece.length;
    if (bytes > LARGEST_INDEX) throw damaged('its index is larger than 256 MiB');
    sum.update(piece);
  }
  return sum.digest('hex');
}

/** @throws AgentError `upgrade.damaged`, `upgrade.format`, `file.unreadable` */
export async function readHeader(file: string): Promise<Header> {
  for await (const [first] of linesOf(file)) {
    const version = (first as { version?: unknown } | null)?.version;
    if (typeof version === 'number' && version > 1) {
      throw new AgentError({
        code: 'upgrade.format',
        exit: 'refused',
        message: `the bundle has format ${version}, and this agent reads format 1`,
        fix: 'update the agents first: clusteros-build rollout agent',
      });
    }
    const header = headerSchema.safeParse(first).data;
    if (header !== undefined && faultOfMap(header.map) === undefined) return header;
    break;
  }
  throw damaged('its index has no valid header');
}

/** All chunks in ascending order, some at a time. @throws as {@link readHeader} */
export async function* readChunks(index: string): AsyncGenerator<readonly Chunk[]> {
  let file: string | undefined;
  for await (const lines of linesOf(index)) {
    const chunks: Chunk[] = [];
    for (const line of lines as IndexLine[]) {
      if (typeof line === 'string') file = line;
      if (typeof line === 'string' || !Array.isArray(line)) continue;
      const [sha256, offset, length, inFile] = line as Exclude<IndexLine, string>;
      if (!/^[0-9a-f]{64}$/.test(sha256) || !(offset >= 0 && length > 0 && length <= LONGEST_CHUNK))
        throw damaged('its index has an invalid chunk');
      chunks.push({
        sha256,
        offset,
        length,
        file: inFile === undefined ? undefined : file,
        inFile: inFile ?? 0,
      });
    }
    yield chunks;
  }
}

async function* linesOf(file: string): AsyncGenerator<unknown[]> {
  // An error of either part ends the loop below.
  const text = pipeline(fileStream.piecesOf(file), createZstdDecompress(), () => {}).setEncoding('utf8');
  let rest = '';
  try {
    for await (const piece of text) {
      const lines = (rest + piece).split('\n');
      rest = lines.pop() ?? '';
      if (rest.length > LONGEST_LINE) throw damaged('a line of its index is too long');
      if (lines.length > 0) yield lines.map((line) => JSON.parse(line));
    }
  } catch (cause) {
    throw cause instanceof SyntaxError || isZstdError(cause)
      ? damaged('its index is unreadable', cause)
      : cause;
  }
}
