import type { Settings } from '../../../base/config/settings.ts';
import { children } from '../../../base/host.ts';

/** An older image lacks it. */
const JOB_MAIL = '/usr/lib/clusteros/job-mail';
/** Every image has it, for cloud-init; an adopted machine may not. */
const PYTHON = '/usr/bin/python3';

/** The line of slurm.conf that sends the mail of jobs, if there is a relay. */
export function mailWish(settings: Settings | undefined): readonly string[] {
  return settings?.mail.relay && [JOB_MAIL, PYTHON].every((it) => children.programExists(it))
    ? [`MailProg=${JOB_MAIL}`]
    : [];
}
