/** What a backup says of itself. Every later release reads version 1: add only optional fields. */
import * as z from 'zod';
import { uuidSchema } from '../../base/records/card.ts';
import { nodeId, roleName } from '../../base/records/records.ts';
import { markSchema } from '../../cluster/cluster-key/rotation.ts';
import { commitSchema } from '../../runtime/replica/record.ts';
import { tokensSchema } from '../k3s/snapshots/copies.ts';

export const FORMAT = 1;

/** The files of the archive; the manifest comes first. */
export const PARTS = {
  manifest: 'backup.json',
  etcd: 'etcd.db',
  kubernetes: 'kubernetes.db',
  settings: 'settings.json',
  state: (role: string): string => `replicas/${role}/00000001.packs`,
} as const;

const key = z.base64().length(44);

export const keysSchema = z.object({
  cluster: key,
  /** Of a closed cluster. */
  core: key.optional(),
  rotation: markSchema.optional(),
});

export const manifestSchema = z.object({
  version: z.literal(FORMAT),
  takenAt: z.iso.datetime(),
  agent: z.string(),
  name: z.string(),
  /** The cluster's UUID, then those that it was recovered from. */
  lineage: z.array(uuidSchema).min(1),
  /** Name to id. */
  nodes: z.record(z.string(), nodeId),
  accounts: z.int(),
  /** The shared home directories were on the cluster's own disks. */
  servedHomes: z.boolean(),
  keys: keysSchema,
  states: z.record(roleName, commitSchema),
  kubernetes: tokensSchema.optional(),
  warnings: z.array(z.string()),
});

export type Manifest = z.infer<typeof manifestSchema>;

/** The files that follow the manifest. Pure. */
export function partsOf({ states, kubernetes }: Manifest): string[] {
  return [
    PARTS.settings,
    PARTS.etcd,
    ...Object.keys(states).map(PARTS.state),
    ...(kubernetes ? [PARTS.kubernetes] : []),
  ];
}
