/**
 * The restored queue has jobs as pending or running that have ended since. No command tells SLURM so, and a cancel would
 * look like a failure to dependent jobs and to whoever polls. So such a job starts once more, and only exits with its code.
 */
import * as path from 'node:path';
import { files } from '../../../base/host.ts';
import type { Ask } from '../departed.ts';
import type { End, Queued } from './plan.ts';
import { requeue } from './requeue.ts';
import { jobFolder } from './scripts.ts';

const HEAD =
  '#!/bin/bash -p\n# Written by node-agent: what has ended before the controller moved does not run again.\n';
/** All tasks of an array share one script. The others put the user's own in its place: the file is theirs, and is one job's. */
const ORIGINAL = `s=$(/usr/bin/sed '1,/^# The script of the user:$/d' "$0" && echo .) && /usr/bin/chmod u+w "$0" && printf %s "\${s%.}" >"$0" && exec "$0" "$@"; exit 1
# The script of the user:
`;
const SCRIPT_BYTES = 16 * 1024 * 1024;

/** A script that exits at once, for this task of an array or for a whole job. Pure. */
export function withStandIn(script: Buffer, task: string | undefined, exit: number): Buffer {
  const line = `${task === undefined ? '' : `[ "$SLURM_ARRAY_TASK_ID" != ${task} ] || `}exit ${exit}\n`;
  const hasHead = script.toString('latin1', 0, HEAD.length) === HEAD;
  const rest = hasHead ? [script.subarray(HEAD.length)] : [Buffer.from(ORIGINAL), script];
  return Buffer.concat([Buffer.from(HEAD + line), ...rest]);
}

/** Have the queue end a job as it has ended in fact. Call it while the job cannot start. Without an exit code it is cancelled. */
export async function endAs(job: Queued, { state, exit }: End, stateFolder: string, ask: Ask): Promise<void> {
  const update = (...fields: string[]) => ask('scontrol', 'update', `jobid=${job.name}`, ...fields);
  const comment = `comment=ended before the controller moved: ${state}`;
  const file = path.join(jobFolder(stateFolder, Number(job.array)), 'script');
  const script = exit === undefined ? undefined : (await files.readLimited(file, SCRIPT_BYTES))?.bytes;
  if (script !== undefined && exit !== undefined) {
    await files.writeVolatile(file, withStandIn(script, job.name.split('_')[1], exit), 0o644);
    if (job.state !== 'PENDING') await requeue(job.name, false, ask);
    // SLURM would truncate the output of the real run.
    const streams = ['stdin', 'stdout', 'stderr'].map((stream) => `${stream}=/dev/null`);
    if ((await update(...streams, 'requeue=0', 'admincomment=', comment)) !== undefined) {
      await update('mailtype=NONE', 'reqnodelist=');
      await ask('scontrol', 'release', job.name);
      return;
    }
  }
  await update(comment);
  await ask('scancel', '--quiet', job.name);
}
