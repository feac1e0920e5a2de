import * as path from 'node:path';
import { AgentError } from '../../../base/errors.ts';
import { files, programs } from '../../../base/host.ts';
import type { Paths } from '../../../base/paths.ts';
import { configFile, configFolder } from '../programs.ts';

/** As systemd knows the controller; see image-layers/slurm/. */
const UNIT = 'clusteros-role-slurm-controller.service';
const LIMIT_MS = 30_000;

/** The errors that SLURM reports in a configuration, in its own words. Changes nothing, and needs no slurmctld. */
export async function misunderstood(paths: Pick<Paths, 'run'>, text: string): Promise<string | undefined> {
  const candidate = path.join(configFolder(paths), 'candidate.conf');
  await files.writeVolatile(candidate, text, 0o640);
  // Any command reads all of it first.
  const { code, stderr } = await programs.run(['scontrol', 'show', 'hostnames', 'node1'], {
    environment: { SLURM_CONF: candidate },
    timeoutMs: LIMIT_MS,
  });
  await files.remove(candidate);
  return code === 0 ? undefined : reasonIn(stderr);
}

/**
 * Apply a configuration to the running slurmctld. It tries it in a new process, and continues with the old one if
 * that fails: jobs are not affected either way.
 *
 * @returns why it refuses it
 * @throws AgentError `slurm.not-reconfigured` when it does not answer; the old configuration is in force
 */
export async function reconfigure(paths: Pick<Paths, 'run'>, text: string): Promise<string | undefined> {
  const wrong = await misunderstood(paths, text);
  if (wrong !== undefined) return wrong;
  const file = configFile(paths);
  const before = (await files.readLimited(file, 1024 * 1024))?.bytes.toString('utf8');
  await files.writeVolatile(file, text, 0o640);
  const apply = () =>
    programs.run(['scontrol', 'reconfigure'], { environment: { SLURM_CONF: file }, timeoutMs: LIMIT_MS });
  const { code, stderr } = await apply();
  if (code === 0) return undefined;
  if (before !== undefined) await files.writeVolatile(file, before, 0o640);
  const log = ['/usr/bin/journalctl', `--unit=${UNIT}`, '--lines=60', '--output=cat', '--no-pager'] as const;
  const refusal = refusalIn((await programs.run(log, { timeoutMs: LIMIT_MS })).stdout);
  // Before 23.11.9 slurmctld resumes without the thread that launches jobs; a new process has one.
  if (refusal !== undefined && (await apply()).code === 0) return refusal;
  throw new AgentError({
    code: 'slurm.not-reconfigured',
    exit: 'notRunning',
    message: 'slurmctld did not accept its configuration',
    evidence: stderr.trim(),
  });
}

/** Why the last try failed, from slurmctld's log; undefined when it did not fail for a reason of its own. Pure. */
export function refusalIn(log: string): string | undefined {
  const tried = log.slice(Math.max(0, log.lastIndexOf('Attempting to reconfigure')));
  return /\bfatal: /.test(tried) ? reasonIn(tried) : undefined;
}

/**
 * The last errors before the end; that nothing is accounted for is said each time. A line starts with the name of the
 * program; from 25.05 on a daemon's starts with the time, unless LogTimeFormat omits it.
 */
function reasonIn(log: string): string {
  const said = [...log.matchAll(/^(?:\w+: |\[[^\]]*\] )?((?:error|fatal): .*)$/gm)].map(
    ([, text = '']) => text,
  );
  const fatal = said.findIndex((text) => text.startsWith('fatal: '));
  return said
    .slice(0, fatal < 0 ? undefined : fatal + 1)
    .filter((text) => !text.includes('accounting information'))
    .slice(-3)
    .map((text) => text.replace(/^\w+: /, ''))
    .join('; ')
    .slice(0, 400);
}
