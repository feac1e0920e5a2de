import * as path from 'node:path';
import type { Settings } from '../../../base/config/settings.ts';
import { children, files } from '../../../base/host.ts';
import { jobSubmitPlugin } from '../submission.ts';

/** An older image lacks it. */
const JOB_MAIL = '/usr/lib/clusteros/job-mail';
/** Every image has it, for cloud-init; an adopted machine may not. */
const PYTHON = '/usr/bin/python3';
const LIMIT = 64 * 1024;

/** The line of slurm.conf that sends the mail of jobs, if there is a relay. */
export function mailWish(settings: Settings | undefined): readonly string[] {
  return settings?.mail.relay && [JOB_MAIL, PYTHON].every((it) => children.programExists(it))
    ? [`MailProg=${JOB_MAIL}`]
    : [];
}

/**
 * Keeps the relay, and the plugin that warns without one, beside slurm.conf. slurmctld reloads a plugin that has changed.
 *
 * @param lines the additions in force: an operator may have a `MailProg` of their own
 */
export async function writeMailFiles(
  folder: string,
  settings: Settings | undefined,
  lines: readonly string[],
): Promise<void> {
  const sendsMail = lines.some((line) => /\bMailProg\s*=/i.test(line));
  const texts = {
    'mail.json': JSON.stringify(settings?.mail ?? {}),
    'job_submit.lua': jobSubmitPlugin({ sendsMail }),
  };
  for (const [name, text] of Object.entries(texts)) {
    const file = path.join(folder, name);
    const found = await files.readLimited(file, LIMIT);
    if (found?.bytes.toString('utf8') !== text) await files.writeVolatile(file, text, 0o640);
  }
}
