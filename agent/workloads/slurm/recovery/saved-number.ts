import * as path from 'node:path';
import { files } from '../../../base/host.ts';

/** A string with its length, the version in 16 bits, the time in 64, and the number in 32; alike from 23.11 to 25.11. */
const START = Buffer.from('\0\0\0\x11PROTOCOL_VERSION\0', 'latin1');
const NUMBER_AT = START.length + 2 + 8;

/** The number of the next job in the queue that slurmctld has saved: it lacks all jobs from this one on. 0 without one. */
export async function savedNextJob(stateFolder: string): Promise<number> {
  // In the order in which slurmctld tries them.
  for (const name of ['job_state', 'job_state.old']) {
    const head = await files.readStart(path.join(stateFolder, name), NUMBER_AT + 4);
    if (head?.length === NUMBER_AT + 4 && head.subarray(0, START.length).equals(START))
      return head.readUInt32BE(NUMBER_AT);
  }
  return 0;
}
