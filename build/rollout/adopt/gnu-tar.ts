/**
 * A tree of folders, files and links as the tar file of a Debian package. dpkg refuses pax headers, which other
 * writers use for a name that is long or not ASCII. Source: deb(5); GNU tar's manual, "Basic Tar Format".
 */
import type { Tree, TreeNode } from '../../assemble/tree/node.ts';
import { WindowReader } from '../../assemble/window-reader.ts';

const BLOCK = 512;
const NAME_FIELD = 100;
const PIECE = 1024 * 1024;

/** Chunk by chunk, sorted by path; all belongs to root. Callers must not keep a chunk. */
export async function* gnuTar(tree: Tree, signal: AbortSignal): AsyncGenerator<Uint8Array> {
  const entries = [...tree].filter(([path]) => path !== '');
  entries.sort(([one], [other]) => Buffer.compare(Buffer.from(one), Buffer.from(other)));
  for (const [path, node] of entries) {
    signal.throwIfAborted();
    const name = Buffer.from(node.kind === 'folder' ? `${path}/` : path);
    const target = Buffer.from(node.target ?? '');
    const type = node.kind === 'folder' ? '5' : node.kind === 'symlink' ? '2' : '0';
    yield Buffer.concat([longName('K', target), longName('L', name), header(type, name, target, node)]);
    const { source, size } = node;
    if (source === undefined || size === 0) continue;
    if (source instanceof Uint8Array) yield source;
    else {
      const reader = new WindowReader(source.handle);
      for (let at = 0; at < size; at += PIECE)
        yield await reader.view(source.position + at, Math.min(PIECE, size - at));
    }
    yield padding(size);
  }
  yield Buffer.alloc(2 * BLOCK);
}

/** The entry that holds a name which does not fit into the next header. */
function longName(type: 'K' | 'L', name: Buffer): Buffer {
  if (name.length < NAME_FIELD) return Buffer.alloc(0);
  const size = name.length + 1;
  const head = header(type, Buffer.from('././@LongLink'), Buffer.alloc(0), { mode: 0o644, mtime: 0, size });
  return Buffer.concat([head, name, Buffer.alloc(1), padding(size)]);
}

function header(
  type: string,
  name: Buffer,
  target: Buffer,
  node: Pick<TreeNode, 'mode' | 'mtime' | 'size'>,
): Buffer {
  const block = Buffer.alloc(BLOCK);
  const octal = (value: number, at: number, digits: number) =>
    block.write(value.toString(8).padStart(digits, '0'), at);
  name.copy(block, 0, 0, NAME_FIELD);
  octal(node.mode, 100, 7);
  octal(0, 108, 7);
  octal(0, 116, 7);
  octal(node.size, 124, 11);
  octal(node.mtime, 136, 11);
  block.write(`${' '.repeat(8)}${type}`, 148);
  target.copy(block, 157, 0, NAME_FIELD);
  block.write('ustar  ', 257);
  octal(
    block.reduce((sum, byte) => sum + byte, 0),
    148,
    6,
  );
  block.write('\0', 154);
  return block;
}

function padding(size: number): Buffer {
  return Buffer.alloc(-size & (BLOCK - 1));
}
