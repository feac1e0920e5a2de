/** Carries out the moves of moves.ts on a disk, a few MiB at a time. */
import { createHash } from 'node:crypto';
import type { BlockDevice } from '../../../base/media/device.ts';
import { writeChecked } from '../../../base/media/ranges.ts';
import type { PhaseOptions } from '../../../base/media/write.ts';
import { type Journal, readPasses, writeJournal } from './journal.ts';
import type { Move } from './moves.ts';

const CHUNK = 4 * 1024 * 1024;

/** From the step that the journal names, until the state's file system is in its place. */
export async function relocate(
  device: BlockDevice,
  from: Journal,
  shown: PhaseOptions = {},
): Promise<Journal> {
  let journal = from;
  while (journal.next !== 'system') {
    const moves = (await readPasses(device, journal))[journal.next];
    shown.onPhase?.(journal.next, bytesOf(moves));
    for await (const { bytes, to } of pieces(device, moves, shown)) await writeChecked(device, bytes, to);
    journal = await writeJournal(device, { ...journal, next: journal.next === 'clear' ? 'place' : 'system' });
  }
  return journal;
}

/** SHA-256 of what these moves would write. */
export async function digestOfMoves(
  device: BlockDevice,
  moves: readonly Move[],
  shown: PhaseOptions,
): Promise<string> {
  const hash = createHash('sha256');
  shown.onPhase?.('compare', bytesOf(moves));
  for await (const { bytes } of pieces(device, moves, shown)) hash.update(bytes);
  return hash.digest('hex');
}

function bytesOf(moves: readonly Move[]): number {
  return moves.reduce((sum, { length }) => sum + length, 0);
}

async function* pieces(
  device: BlockDevice,
  moves: readonly Move[],
  { signal, onBytes }: PhaseOptions,
): AsyncGenerator<{ bytes: Buffer; to: number }> {
  // The device reuses its own buffer when it reads back.
  const buffer = Buffer.allocUnsafe(CHUNK);
  for (const { from, to, length } of moves) {
    for (let done = 0; done < length; done += CHUNK) {
      signal?.throwIfAborted();
      const bytes = buffer.subarray(0, Math.min(CHUNK, length - done));
      if (from === undefined) bytes.fill(0);
      else bytes.set(await device.read(from + done, bytes.length));
      yield { bytes, to: to + done };
      onBytes?.(bytes.length);
    }
  }
}
