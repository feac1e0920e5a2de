import * as path from 'node:path';
import { DEFAULT_SETTINGS, type Settings } from '../../../base/config/settings.ts';
import { embeddedScript, files } from '../../../base/host.ts';
import { ownJobCount, USER_JOBS } from '../config.ts';
import { jobSubmitPlugin } from '../submission.ts';

const USER_LIMITS = 'workloads/slurm/user-limits.lua.in';
const LIMIT = 64 * 1024;

/** The files beside slurm.conf whose changes need no reconfiguration: slurmctld reloads a plugin that has changed. */
export async function writeLiveFiles(
  folder: string,
  { mail, workloads }: Settings = DEFAULT_SETTINGS,
): Promise<void> {
  const { user_jobs, user_scripts: mebibytes, extra } = workloads['slurm-controller'];
  const jobs = user_jobs ?? ownJobCount(extra) ?? USER_JOBS;
  const limits = embeddedScript(USER_LIMITS)
    .replace('@JOBS@', String(jobs))
    .replace('@MIB@', String(mebibytes));
  const texts = { 'mail.json': JSON.stringify(mail), 'job_submit.lua': limits + jobSubmitPlugin(folder) };
  for (const [name, text] of Object.entries(texts)) {
    const file = path.join(folder, name);
    const found = await files.readLimited(file, LIMIT);
    if (found?.bytes.toString('utf8') !== text) await files.writeVolatile(file, text, 0o640);
  }
}
