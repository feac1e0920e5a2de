import { clock } from '../base/host.ts';
import type { Log } from '../base/log.ts';
import type { Paths } from '../base/paths.ts';
import { ANSWER_MS, writeLastKnown } from '../interface/api/last-known.ts';
import type { StatusDocument } from '../interface/api/view.ts';
import { renderIssue } from '../interface/console/issue.ts';
import { createConsole } from '../interface/console/writer.ts';

/** Writes the last known status and the console. A failure that repeats is logged once. */
interface Publisher {
  publish(document: StatusDocument): Promise<void>;
  /** Nothing has changed. @returns false when it must be published all the same */
  confirm(): Promise<boolean>;
}

/** For what changes without news: notes, ages, and times of day after the clock was set. */
const REWRITE_MS = 60_000;
const CONSOLE = 'could not write to the console';

export function createPublisher(paths: Paths, log: Log): Publisher {
  const show = createConsole(paths);
  const failures = new Map<string, string>();
  const warn = (message: string) => (error: unknown) => {
    if (failures.get(message) !== String(error)) log.warning(message, { reason: String(error) });
    failures.set(message, String(error));
    return undefined;
  };
  let last: { renew: (() => boolean) | undefined; draw: () => Promise<unknown>; atMs: number } | undefined;
  return {
    async publish(document) {
      const renew = await writeLastKnown(paths, document, document.timers?.answerMs ?? ANSWER_MS).catch(
        warn('could not write the last known status'),
      );
      const [issue, isAdopted] = [renderIssue(document), document.adopted];
      const draw = () => show(issue, isAdopted).then(() => failures.delete(CONSOLE), warn(CONSOLE));
      last = { renew, draw, atMs: clock.monotonicMs() };
      await draw();
    },
    async confirm() {
      if (last === undefined || clock.monotonicMs() - last.atMs >= REWRITE_MS || !last.renew?.())
        return false;
      await last.draw();
      return true;
    },
  };
}
