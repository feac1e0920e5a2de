/** slurmctld times its work and its jobs by the wall clock: when that is set back, both wait until it has caught up. */
import { clock } from '../../base/host.ts';
import { bootedAtMs } from '../../cluster/time/booted-at.ts';
import type { Ask } from './departed.ts';

interface ClockSteps {
  /** Why slurmctld must start again, if it must. */
  fault(): string | undefined;
  /**
   * Let jobs start that were submitted at a time that is now in the future. Does nothing once it has succeeded.
   *
   * @param ask prints times in seconds since the epoch
   */
  releaseJobs(ask: Ask): Promise<void>;
}

/** A shorter wait costs less than a restart. */
const BACK_MS = 60_000;
/** `JobID` of a pending array means all of its tasks. */
const FORMAT = '--Format=JobID:|,SubmitTime:|,EligibleTime:|';
/** Seconds from its submission until SLURM finds a job eligible; one that is eligible later may have `--begin`. */
const ELIGIBLE_S = 10;
const JOBS_A_CALL = 500;

/** For one run of slurmctld, from just before its start. */
export function createClockSteps(bootedMs = bootedAtMs, now = clock.wallClock): ClockSteps {
  let latestMs = bootedMs();
  let isReleased = false;
  return {
    fault() {
      const nowMs = bootedMs();
      latestMs = Math.max(latestMs, nowMs);
      if (latestMs - nowMs < BACK_MS) return undefined;
      return `the clock was set back by ${Math.round((latestMs - nowMs) / 1_000)} s, and slurmctld must restart`;
    },
    async releaseJobs(ask) {
      if (isReleased) return;
      const shown = await ask('squeue', '--all', '--noheader', '--states=PENDING', FORMAT);
      if (shown === undefined) return;
      const jobs = fromTheFuture(shown, now().getTime());
      for (let from = 0; from < jobs.length; from += JOBS_A_CALL) {
        await ask(
          'scontrol',
          'update',
          `jobid=${jobs.slice(from, from + JOBS_A_CALL).join()}`,
          'starttime=now',
        );
      }
      isReleased = true;
    },
  };
}

function fromTheFuture(shown: string, nowMs: number): string[] {
  return shown.split('\n').flatMap((line) => {
    const [job = '', submitted, eligible] = line.split('|');
    const isAhead = Number(submitted) * 1_000 > nowMs + BACK_MS;
    return isAhead && Number(eligible) - Number(submitted) <= ELIGIBLE_S ? [job] : [];
  });
}
