/** The cluster's settings, as etcd and the disks store them. */
import * as z from 'zod';

const version = z.literal(1);
const settingName = z.string().regex(/^[\w.-]{1,200}$/);

export const revisionRecord = z.object({
  /** Random: after a restore, a number is given twice. */
  id: z.string().max(64),
  number: z.int().min(0),
  /** The revision that `undo` returns to; absent when there is nothing to undo. */
  parent: z.int().min(0).optional(),
  values: z.record(settingName, z.unknown()),
  changed: z.array(settingName),
  at: z.string().max(40),
  /** `anna@node1` */
  by: z.string().max(200),
});
export type Revision = z.infer<typeof revisionRecord>;

/** Of a cluster in which nobody has set anything. */
export const NO_SETTINGS: Revision = { id: 'none', number: 0, values: {}, changed: [], at: '', by: '' };

const trialRecord = z.object({
  revision: revisionRecord,
  /** UUID of the cluster: a trial in a restored snapshot is over. */
  cluster: z.string(),
  /** Id of the node that asks the others, and gives the verdict. */
  judge: z.string(),
  /** Ids of the nodes that were connected before. */
  nodes: z.array(z.string()),
  /** Factor of its time limits, fixed since the change may be one of the timers. */
  slack: z.number().min(1).max(10),
});
export type Trial = z.infer<typeof trialRecord>;

export const settingsRecord = z.object({
  version,
  current: revisionRecord,
  trial: trialRecord.optional(),
  /** The highest number given so far. */
  last: z.int().min(0),
});
export type SettingsRecord = z.infer<typeof settingsRecord>;

export const historyRecord = revisionRecord.extend({ version, takenBack: z.string().optional() });
export type HistoryRecord = z.infer<typeof historyRecord>;

/** On each disk. It never holds a change on trial, so an agent always starts with settings that have worked. */
export const copyRecord = z.object({
  version,
  kept: revisionRecord,
  /** Id of the last revision that this node had on trial: it tries none twice. */
  tried: z.string().optional(),
});
export type CopyRecord = z.infer<typeof copyRecord>;
