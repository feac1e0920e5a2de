/**
 * slurmd starts a batch job only after it has confirmed the launch. When nobody listens any more, because the controller
 * has ended or has waited 10 s, slurmd asks for a requeue, and cancels the job if that is refused, as it is without
 * `--requeue` (24.11: `_rpc_batch_job` and `_launch_job_fail` in req.c). Only its log tells that from another cancel.
 */
import { clock } from '../../../base/host.ts';
import { type JobAges, jobAges } from '../jobs-here.ts';
import { type Said, saidBy } from '../journal.ts';

/** Kind of the question to nodes; see `RoleContext.ask`. */
export const GIVEN_UP = 'slurm-given-up';
/** slurmctld keeps a script for so long after the end of its job (`MinJobAge`). */
export const KEPT_MINUTES = 5;
const MOST = 1_000;

/** Numbers of jobs, each with the ms since its node cancelled it. */
export const givenUp = jobAges.max(MOST);

export async function givenUpHere(): Promise<JobAges> {
  return givenUpIn(await saidBy('node-slurm', KEPT_MINUTES), clock.wallClock().getTime());
}

/** Pure. */
export function givenUpIn(said: readonly Said[], wallMs: number): JobAges {
  const timesOf = (line: RegExp) =>
    new Map(
      said.flatMap(
        ({ text, atMs }) =>
          line
            .exec(text)
            ?.slice(1)
            .map((job) => [job, atMs] as const) ?? [],
      ),
    );
  const unconfirmed = timesOf(/^error: Could not confirm batch launch for (?:job |JobId=)(\d+)\b/);
  const launched = timesOf(/^Launching batch (?:job |JobId=)(\d+) /);
  return [...timesOf(/^Could not launch (?:job |JobId=)(\d+) (?:SLUID=\S+ )?and not able to requeue it/)]
    .filter(([job]) => unconfirmed.has(job) && !launched.has(job))
    .map(([job, atMs]): JobAges[number] => [job, wallMs - atMs])
    .slice(-MOST);
}
