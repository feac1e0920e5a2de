/** One change of the cluster's settings, from its proposal to the nodes' reports. */
import { randomUUID } from 'node:crypto';
import * as z from 'zod';
import { refuseConflicts } from '../../base/config/edits.ts';
import { canCutOff, delayOf } from '../../base/config/scope.ts';
import { slackOf } from '../../base/config/steps.ts';
import { changedBetween } from '../../base/config/values.ts';
import { AgentError, expected } from '../../base/errors.ts';
import { clock } from '../../base/host.ts';
import { count } from '../../base/plural.ts';
import type { Revision, Trial } from '../../base/records/settings.ts';
import { firstFew } from '../../base/terminal/table.ts';
import { doneSchema } from '../../cluster/engine/done.ts';
import { AFTER_RESTARTS, plannedAbsencesIn } from '../../cluster/registry/planned-absence.ts';
import { nameIn } from '../../cluster/settings/differences.ts';
import type { Report } from '../../cluster/settings/reports.ts';
import { conclude, readRevision, readStored, startTrial } from '../../cluster/settings/store.ts';
import { ORPHAN_MS } from '../../cluster/settings/trial.ts';
import type { CoreContext } from './context.ts';

export type ConfigContext = Pick<CoreContext, 'etcd' | 'get' | 'members' | 'self' | 'now' | 'askSettings'>;

export const changedSchema = doneSchema.extend({
  revision: z.int(),
  changed: z.array(z.string()),
  /** Names of the nodes that have not confirmed it. */
  pending: z.array(z.string()),
});
type Changed = z.infer<typeof changedSchema>;

const ATTEMPTS = 10;
const POLL_MS = 500;
const CONFIRM_MS = 15_000;

/**
 * @param next called again when another change came first
 * @throws AgentError `config.busy`, `config.invalid`, `config.taken-back`, `config.undecided`, and what `next` throws
 */
export async function changeSettings(
  context: ConfigContext,
  user: string,
  next: (current: Revision) => Promise<Pick<Revision, 'values' | 'parent'>>,
): Promise<Changed> {
  const { etcd, get } = context;
  for (let attempt = 0; attempt < ATTEMPTS; attempt += 1) {
    const stored = await readStored(etcd);
    const { current, trial, last } = stored;
    if (trial !== undefined) throw busy(`revision ${trial.revision.number} is still on trial`);
    const { values, parent } = await next(current);
    const changed = changedBetween(current.values, values);
    if (changed.length === 0)
      return { done: "the cluster's settings are unchanged", revision: current.number, changed, pending: [] };
    refuseConflicts(get('facts')?.sources?.layers ?? {}, 'cluster', current.values, values);
    const [at, by] = [context.now().toISOString(), `${user}@${nameIn(get, context.self() ?? '')}`];
    const revision: Revision = { id: randomUUID(), number: last + 1, parent, values, changed, at, by };
    if (changed.some(canCutOff)) {
      // Its gate would blame the new image for what the trial breaks.
      const [restarting] = plannedAbsencesIn(context);
      if (restarting !== undefined)
        throw busy(`${nameIn(get, restarting)} is restarting for an upgrade`, AFTER_RESTARTS);
      const started = await trialOf(context, revision);
      if (!(await startTrial(etcd, stored, started))) continue;
      await awaitVerdict(context, started);
    } else if (!(await conclude(etcd, stored, revision))) continue;
    return resultOf(context, revision, await awaitReports(context, revision));
  }
  throw busy(`concurrent changes on all ${ATTEMPTS} attempts`);
}

/** A node that is cut off already has no say: the change may be its repair. */
async function trialOf(context: ConfigContext, revision: Revision): Promise<Trial> {
  const { get } = context;
  const judge = context.self() ?? '';
  const reports = await context.askSettings(aliveIn(context));
  const others = [...reports].filter(([id, { trouble }]) => id !== judge && trouble === undefined);
  const cluster = get('consensus')?.genesis?.uuid ?? '';
  return {
    revision,
    cluster,
    judge,
    nodes: [judge, ...others.map(([id]) => id)],
    slack: slackOf(get('timers')),
  };
}

async function awaitVerdict({ etcd }: ConfigContext, { revision, slack }: Trial): Promise<void> {
  const endMs = clock.monotonicMs() + 2 * ORPHAN_MS * slack;
  for (; clock.monotonicMs() < endMs; await clock.pause(POLL_MS)) {
    const entry = await readRevision(etcd, revision.number).catch((error) => expected(error, 'etcd.'));
    if (entry?.id !== revision.id) continue;
    if (entry.takenBack === undefined) return;
    throw new AgentError({
      code: 'config.taken-back',
      exit: 'notDone',
      message: `the change of ${firstFew(revision.changed)} failed its trial and was taken back`,
      evidence: entry.takenBack,
      fix: 'see node-agent events on these nodes, remove the cause, and retry',
    });
  }
  throw new AgentError({
    code: 'config.undecided',
    exit: 'notDone',
    message: `cannot read the result of revision ${revision.number}; nodes take back a change that is not confirmed`,
    fix: 'run node-agent status, then node-agent config history',
  });
}

/** Of the nodes that run the revision, or a later one. Silent nodes are not awaited. */
async function awaitReports(context: ConfigContext, { number }: Revision): Promise<Map<string, Report>> {
  const endMs = clock.monotonicMs() + CONFIRM_MS * slackOf(context.get('timers'));
  const confirmed = new Map<string, Report>();
  for (let open = aliveIn(context); ; await clock.pause(POLL_MS)) {
    const reports = await context.askSettings(open);
    for (const [id, report] of reports) if (report.number >= number) confirmed.set(id, report);
    open = [...reports.keys()].filter((id) => !confirmed.has(id));
    if (open.length === 0 || clock.monotonicMs() >= endMs) return confirmed;
  }
}

function resultOf(context: ConfigContext, revision: Revision, reports: ReadonlyMap<string, Report>): Changed {
  const { number, changed, values } = revision;
  const members = context.members().filter(({ evicted, status }) => !evicted && status !== 'left');
  const pending = members.filter(({ id }) => !reports.has(id)).map(({ name }) => name);
  const own = members.filter(({ id }) => reports.get(id)?.unused.some((it) => changed.includes(it)));
  const note = [
    pending.length > 0 &&
      `Not confirmed by ${firstFew(pending)}. A node that is off, or has an older agent, follows when it is back or updated.`,
    own.length > 0 &&
      `Overridden or ignored on ${firstFew(own.map(({ name }) => name))}: see node-agent status there.`,
    ...new Set(changed.map(delayOf)),
  ]
    .filter(Boolean)
    .join('\n');
  const words = changed.map((it) => (it in values ? it : `${it} (unset)`)).join(', ');
  const done = `revision ${number} reached ${reports.size} of ${count(members.length, 'node')}: ${words}`;
  return { done, ...(note === '' ? {} : { note }), revision: number, changed, pending };
}

function aliveIn({ members }: ConfigContext): string[] {
  return members()
    .filter(({ status, evicted }) => status === 'alive' && !evicted)
    .map(({ id }) => id);
}

function busy(
  reason: string,
  fix = 'retry in a minute; node-agent config history shows the other change',
): AgentError {
  return new AgentError({
    code: 'config.busy',
    exit: 'notDone',
    message: `cannot change the cluster's settings: ${reason}`,
    fix,
  });
}
