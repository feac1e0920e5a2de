import * as path from 'node:path';
import type { Settings } from '../../../base/config/settings.ts';
import { children, files } from '../../../base/host.ts';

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

/** Keeps the relay beside slurm.conf. */
export async function writeRelay(folder: string, settings: Settings | undefined): Promise<void> {
  const [file, text] = [path.join(folder, 'mail.json'), JSON.stringify(settings?.mail ?? {})];
  const found = await files.readLimited(file, LIMIT);
  if (found?.bytes.toString('utf8') !== text) await files.writeVolatile(file, text, 0o640);
}
