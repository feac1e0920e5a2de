/**
 * What a disk remembers of its takeover. Sector 0 names the next step, in place of the protective MBR, so that nothing
 * boots. The moves lie between the partition table and the first partition, which the old system does not use.
 */
import { createHash } from 'node:crypto';
import * as z from 'zod';
import { AgentError } from '../../../base/errors.ts';
import type { BlockDevice } from '../../../base/media/device.ts';
import { writeChecked } from '../../../base/media/ranges.ts';
import { TAKE_OVER_MARK } from '../../../base/media/write.ts';
import type { Move, Span } from './moves.ts';

const MOVES = { offset: 64 * 1024, length: 960 * 1024 };

const journalSchema = z.object({
  version: z.literal(1),
  next: z.enum(['clear', 'place', 'system']),
  /** The file system of the state partition. */
  state: z.object({ offset: z.int().positive(), length: z.int().positive() }),
  /** SHA-256 of the stored moves. */
  moves: z.string(),
});

export type Journal = z.infer<typeof journalSchema>;
export type Passes = Readonly<Record<'clear' | 'place', readonly Move[]>>;

/** The first 4096 bytes of the disk; all but the first 512 are zeros. */
export function markOf(journal: Journal): Buffer {
  const bytes = Buffer.alloc(4096);
  bytes.write(`${TAKE_OVER_MARK}${JSON.stringify(journal)}\n`, 'latin1');
  return bytes;
}

/** @returns undefined when no takeover was started @throws AgentError `install.journal` */
export async function readJournal(device: BlockDevice): Promise<Journal | undefined> {
  const text = (await device.read(0, device.sector)).toString('latin1');
  if (!text.startsWith(TAKE_OVER_MARK)) return undefined;
  try {
    return journalSchema.parse(JSON.parse(text.split('\n')[1] ?? ''));
  } catch (cause) {
    throw unreadable(device, cause);
  }
}

/** One sector, after all that was written before it. */
export async function writeJournal(device: BlockDevice, journal: Journal): Promise<Journal> {
  await device.sync();
  await writeChecked(device, markOf(journal).subarray(0, device.sector), 0);
  await device.sync();
  return journal;
}

/** From here on the old system does not boot. @returns undefined, and writes nothing, when the moves are too many */
export async function startJournal(
  device: BlockDevice,
  state: Span,
  passes: Passes,
): Promise<Journal | undefined> {
  const packed = process.getBuiltinModule('node:zlib').deflateSync(JSON.stringify(passes));
  if (packed.length > MOVES.length) return undefined;
  const bytes = Buffer.concat([packed], MOVES.length);
  await writeChecked(device, bytes, MOVES.offset);
  return await writeJournal(device, { version: 1, next: 'clear', state, moves: digestOf(bytes) });
}

/** Until the step `system`, which overwrites them. @throws AgentError `install.journal` */
export async function readPasses(device: BlockDevice, journal: Journal): Promise<Passes> {
  const bytes = await device.read(MOVES.offset, MOVES.length);
  if (digestOf(bytes) !== journal.moves) throw unreadable(device);
  return JSON.parse(process.getBuiltinModule('node:zlib').inflateSync(bytes).toString()) as Passes;
}

function digestOf(bytes: Uint8Array): string {
  return createHash('sha256').update(bytes).digest('hex');
}

function unreadable(device: BlockDevice, cause?: unknown): AgentError {
  return new AgentError({
    code: 'install.journal',
    exit: 'storage',
    message: `cannot resume the takeover of ${device.path}: its journal is damaged, or from a newer installer`,
    fix: 'use the medium that started the takeover; if that fails too, copy the whole disk before you change it',
    cause,
  });
}
