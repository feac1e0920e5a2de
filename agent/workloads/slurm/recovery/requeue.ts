import type { clock } from '../../../base/host.ts';
import type { Ask } from '../departed.ts';

/** A node refuses a launch that is of the same second as the job's last end. */
const REVOKED_MS = 1_200;

/** Put a running job back into the queue, whatever its user allows; it keeps that rule. @param name as scontrol takes it */
export async function requeue(name: string, mayRequeue: boolean, ask: Ask): Promise<void> {
  try {
    if (!mayRequeue) await ask('scontrol', 'update', `jobid=${name}`, 'requeue=1');
    // `incomplete`: not if it has ended meanwhile.
    await ask('scontrol', 'requeue', 'incomplete', name);
  } finally {
    if (!mayRequeue) await ask('scontrol', 'update', `jobid=${name}`, 'requeue=0');
  }
}

/** SLURM keeps requeued jobs waiting for 21 s, and notices the end of that up to a minute later. */
export async function startSoon(
  names: readonly string[],
  ask: Ask,
  time: Pick<typeof clock, 'pause'>,
  signal: AbortSignal,
): Promise<void> {
  if (names.length === 0) return;
  await time.pause(REVOKED_MS, signal);
  for (const name of names) await ask('scontrol', 'update', `jobid=${name}`, 'starttime=now');
}
