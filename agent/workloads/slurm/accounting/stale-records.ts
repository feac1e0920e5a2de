/**
 * A job that is put back after a crash gets a second record, and no controller ends the first: sacct and sreport would count it
 * as running for ever. sacctmgr's fix for such runaway jobs would also mark the second one as completed while it runs.
 */
import { programs } from '../../../base/host.ts';

/** Of slurm.h. */
const [CANCELLED, REQUEUED, NO_TASK] = [4, 1_024, 0xfffffffe];
const MOST = 1_000;

/**
 * End the open records that a later one of the same job has replaced, as SLURM does for a requeued job.
 *
 * @throws AgentError `program.`...
 */
export async function closeStaleRecords(cluster: string, signal: AbortSignal): Promise<void> {
  const [jobs, steps] = ['job', 'step'].map((it) => `slurm_acct_db.\`${cluster.toLowerCase()}_${it}_table\``);
  const run = (sql: string) => programs.run(['mariadb', '--no-defaults', `--execute=${sql}`], { signal });
  const replaced = (how: string) =>
    `SELECT old.job_db_inx FROM ${jobs} old JOIN ${jobs} later ON ${how} WHERE old.time_end = 0`;
  const sameNumber = 'later.id_job = old.id_job AND later.time_submit > old.time_submit';
  // A task of an array gets its number when it starts.
  const sameTask = `old.id_array_job <> 0 AND old.id_array_task <> ${NO_TASK} AND later.id_array_job = old.id_array_job
    AND later.id_array_task = old.id_array_task AND later.job_db_inx > old.job_db_inx`;
  const { stdout } = await run(`${replaced(sameNumber)} UNION ${replaced(sameTask)} LIMIT ${MOST}`);
  const stale = stdout.match(/^\d+$/gm);
  if (stale === null) return;
  const open = `time_end = 0 AND job_db_inx IN (${stale.join()})`;
  // sacct shows only the last record of a number.
  await run(`UPDATE IGNORE ${jobs} old JOIN ${jobs} later ON ${sameTask}
      SET old.id_job = later.id_job, old.time_submit = LEAST(old.time_submit, later.time_submit - 1)
      WHERE old.job_db_inx IN (${stale.join()});
    UPDATE ${steps} SET state = ${CANCELLED}, time_end = time_start WHERE ${open};
    UPDATE ${jobs} SET state = ${REQUEUED}, time_end = GREATEST(time_submit, time_start) WHERE ${open}`);
}
