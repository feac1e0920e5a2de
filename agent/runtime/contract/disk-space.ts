import { AgentError } from '../../base/errors.ts';
import { files } from '../../base/host.ts';

const MIB = 2 ** 20;
/** What a role or a job may write before others notice that the disk is full. */
const LEAST_BYTES = 64 * MIB;

/**
 * Whether a role can save its state, or a job begin, on the disk of this folder.
 *
 * @param spare twice the room, for what would soon have to stop again
 * @returns why not
 */
export async function hasRoom(folder: string, spare = false): Promise<true | string> {
  const free = await files.freeBytes(folder);
  const least = spare ? 2 * LEAST_BYTES : LEAST_BYTES;
  return free >= least || `the disk with ${folder} is full: ${Math.floor(free / MIB)} MiB are left`;
}

/** Whether a reason is that of {@link hasRoom}. Pure. */
export function isFullDisk(reason: string): boolean {
  return reason.startsWith('the disk with ');
}

/**
 * Before a role begins here: with room to spare, so that it does not leave again at once.
 *
 * @throws AgentError `disk.full`
 */
export async function needRoom(folder: string): Promise<void> {
  const room = await hasRoom(folder, true);
  if (room === true) return;
  throw new AgentError({
    code: 'disk.full',
    exit: 'storage',
    message: room,
    fix: 'free some space on the disk',
  });
}
