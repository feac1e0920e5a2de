import { expected } from '../../base/errors.ts';
import { boottime, clock, files, inPlace } from '../../base/host.ts';
import type { Paths } from '../../base/paths.ts';
import type { StatusDocument } from './view.ts';

/**
 * The last status that the agent wrote, shown by `status` when the agent does not answer. Everyone with access to the
 * agent's socket may read it.
 */

interface LastKnown {
  /** Timeout for a request to this agent, in ms; longer on a slow machine. */
  readonly answerMs: number;
  readonly ageMs: number;
  readonly status: StatusDocument;
}

/** Until an agent has reported what its machine needs. */
export const ANSWER_MS = 5_000;
const LONGEST_ANSWER_MS = 60_000;
const MODE = 0o640;
/** The document of a thousand nodes. */
const LIMIT = 4 * 1024 * 1024;

interface Written extends Omit<LastKnown, 'ageMs'> {
  /** Ms since boot: the time of day may be set meanwhile. */
  readonly atMs: number;
}

/**
 * @returns marks it as current again, at a cost that does not depend on its size; false when it must be written again
 * @throws AgentError `file.unwritable`
 */
export async function writeLastKnown(
  paths: Paths,
  status: StatusDocument,
  answerMs: number,
): Promise<() => boolean> {
  const record: Written = { answerMs, atMs: boottime.sinceBootMs(), status };
  await files.writeVolatile(paths.lastStatus, `${JSON.stringify(record)}\n`, MODE);
  return () => {
    const atMs = String(boottime.sinceBootMs());
    if (atMs.length !== String(record.atMs).length) return false;
    try {
      inPlace.overwriteAt(paths.lastStatus, `{"answerMs":${answerMs},"atMs":`.length, atMs);
      return true;
    } catch (error) {
      return expected(error, 'file.') ?? false;
    }
  };
}

/** Undefined without a readable one. Never throws: it replaces a better answer that is missing. */
export async function readLastKnown(paths: Paths): Promise<LastKnown | undefined> {
  const found = await files.readLimited(paths.lastStatus, LIMIT).catch(() => undefined);
  if (found === undefined) return undefined;
  try {
    const written: Written = JSON.parse(found.bytes.toString('utf8'));
    if (!isValid(written)) return undefined;
    const { answerMs, atMs, status } = written;
    const ageMs = boottime.sinceBootMs() - atMs;
    // From before a restart of the machine, where /run survives one, as in a container: its age is unknown.
    if (ageMs < 0) return undefined;
    return { answerMs, ageMs, status };
  } catch {
    return undefined;
  }
}

/** An agent of another version may have written it. No schema: every command would load zod for it. */
function isValid({ answerMs, atMs, status }: Written): boolean {
  return (
    [answerMs, atMs].every(Number.isFinite) &&
    answerMs >= 1_000 &&
    answerMs <= LONGEST_ANSWER_MS &&
    atMs >= 0 &&
    [status.state, status.name].every((it) => typeof it === 'string') &&
    Array.isArray(status.conditions)
  );
}

/** The document as it was, for programs: how old it is, and why there is no newer one. Pure. */
export function asLastKnown(
  { status, ageMs }: LastKnown,
  error: { readonly code: string; readonly message: string },
  now: Date = clock.wallClock(),
): StatusDocument & { readonly lastKnown: object } {
  const at = new Date(now.getTime() - ageMs).toISOString();
  const { code, message } = error;
  return { ...status, lastKnown: { at, ageSeconds: Math.round(ageMs / 1000), error: { code, message } } };
}
