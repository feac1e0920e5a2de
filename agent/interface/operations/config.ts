import * as z from 'zod';
import { edited, editSchema } from '../../base/config/edits.ts';
import { explain, ORIGINS } from '../../base/config/layers.ts';
import { configError } from '../../base/config/problems.ts';
import { AgentError } from '../../base/errors.ts';
import { type Revision, revisionRecord } from '../../base/records/settings.ts';
import { printable } from '../../base/terminal/table.ts';
import { HISTORY_LENGTH, readRevision, readStored } from '../../cluster/settings/store.ts';
import type { Facts } from '../../node/status/facts.ts';
import { defineOperation, LONG_MS } from '../../runtime/contract/operation.ts';
import { notNow } from '../../runtime/contract/preconditions.ts';
import { type ConfigContext, changedSchema, changeSettings } from './config-change.ts';

const origin = z.enum(ORIGINS);
const sourced = z.object({ origin, value: z.unknown() });
/** For the history. */
const user = z.string().max(100).default('root');

const shownSchema = z.object({
  revision: z.int(),
  settings: z.array(sourced.extend({ setting: z.string(), overrides: z.array(sourced) })),
  ignored: z.array(z.object({ setting: z.string(), origin, reason: z.string() })),
});
export type ShownSettings = z.infer<typeof shownSchema>;

const entrySchema = z.object({
  revision: z.int(),
  at: z.string(),
  by: z.string(),
  state: z.enum(['on-trial', 'current', 'replaced', 'taken-back']),
  reason: z.string().optional(),
  /** Without a value, the setting was unset. */
  changes: z.array(z.object({ setting: z.string(), value: z.unknown().optional() })),
});
export type HistoryEntry = z.infer<typeof entrySchema>;

export const showConfig = defineOperation({
  method: 'GET',
  path: '/v1/config',
  summary: 'show the settings of this node, each with its origin',
  response: shownSchema,
  isLocal: true,
  async handle({ get }: ConfigContext) {
    const facts = get('facts');
    if (facts === undefined) throw notNow('the agent has not read its settings yet');
    return shownSettings(facts);
  },
});

export const readConfig = defineOperation({
  method: 'GET',
  path: '/v1/config/cluster',
  summary: "show the current revision of the cluster's settings",
  response: revisionRecord,
  needs: ['quorum'],
  handle: async ({ etcd }: ConfigContext) => (await readStored(etcd)).current,
});

export const changeConfig = defineOperation({
  method: 'POST',
  path: '/v1/config/change',
  summary: "change the cluster's settings; with `base`, only if that is the id of the current revision",
  request: editSchema.extend({ base: z.string().optional(), user }),
  response: changedSchema,
  needs: ['quorum', 'registry'],
  timeoutMs: LONG_MS,
  handle: (context: ConfigContext, { base, user, ...edit }) =>
    changeSettings(context, user, async (current) => {
      if (base !== undefined && base !== current.id) throw conflict(current);
      return { values: edited(current.values, edit), parent: current.number };
    }),
});

export const undoConfig = defineOperation({
  method: 'POST',
  path: '/v1/config/undo',
  summary: 'return to earlier settings of the cluster',
  request: z.strictObject({ to: z.int().min(0).optional(), user }),
  response: changedSchema,
  needs: ['quorum', 'registry'],
  timeoutMs: LONG_MS,
  handle: (context: ConfigContext, { to, user }) =>
    changeSettings(context, user, async (current) => {
      const number = to ?? current.parent;
      const earlier = number === undefined ? undefined : await readRevision(context.etcd, number);
      if (earlier === undefined) throw noRevision(number);
      // A second undo goes further back; it does not undo the first.
      return { values: earlier.values, parent: to === undefined ? earlier.parent : current.number };
    }),
});

export const configHistory = defineOperation({
  method: 'GET',
  path: '/v1/config/history',
  summary: "list the changes of the cluster's settings, the newest first",
  response: z.object({ history: z.array(entrySchema) }),
  needs: ['quorum'],
  async handle({ etcd }: ConfigContext) {
    const { current, trial, last } = await readStored(etcd);
    const history = trial === undefined ? [] : [entryOf(trial.revision, 'on-trial')];
    for (let number = last - history.length; number > Math.max(0, last - HISTORY_LENGTH); number -= 1) {
      const it = await readRevision(etcd, number);
      if (it?.takenBack !== undefined) history.push({ ...entryOf(it, 'taken-back'), reason: it.takenBack });
      else if (it !== undefined) history.push(entryOf(it, it.id === current.id ? 'current' : 'replaced'));
    }
    return { history };
  },
});

export const CONFIG_OPERATIONS = [showConfig, readConfig, changeConfig, undoConfig, configHistory] as const;

/** Pure. @throws AgentError `config.invalid` when the node has no valid settings */
export function shownSettings({ settings, sources }: Pick<Facts, 'settings' | 'sources'>): ShownSettings {
  if (settings.settings === undefined || sources === undefined) throw configError(settings.problems ?? []);
  const { revision, layers, skipped } = sources;
  return { revision: revision.number, settings: explain(settings.settings, layers), ignored: [...skipped] };
}

function entryOf({ number, at, by, changed, values }: Revision, state: HistoryEntry['state']): HistoryEntry {
  return {
    revision: number,
    at,
    by,
    state,
    changes: changed.map((setting) => ({ setting, value: values[setting] })),
  };
}

function conflict({ number, by, changed }: Revision): AgentError {
  return new AgentError({
    code: 'config.conflict',
    exit: 'notDone',
    message: "the cluster's settings changed during your edit",
    evidence: printable(`revision ${number} by ${by}: ${changed.join(', ')}`),
    fix: 'run node-agent config edit again',
  });
}

function noRevision(number: number | undefined): AgentError {
  return new AgentError({
    code: 'config.no-revision',
    exit: 'notDone',
    message: number === undefined ? 'there is no change to undo' : `revision ${number} is not in the history`,
    fix: `run node-agent config history, which lists the last ${HISTORY_LENGTH} revisions`,
  });
}
