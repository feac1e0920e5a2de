/** What the API of Kubernetes answers, checked and reduced to what the agent needs. Pure. */
import * as z from 'zod';
import type { Labels } from '../../base/config/labels.ts';
import { AgentError } from '../../base/errors.ts';
import { ID_LABEL, LEAVING_LABEL } from './config.ts';

/** A node as Kubernetes has it. */
export interface KubeNode {
  readonly name: string;
  /** Node id, as it said when it registered. */
  readonly id: string | undefined;
  readonly labels: Labels;
  readonly isReady: boolean;
  /** It gets no new pods. */
  readonly isCordoned: boolean;
  /** It was cordoned for a leave or a shutdown: see `evacuate`. */
  readonly isLeaving: boolean;
}

export interface KubePod {
  readonly name: string;
  /** As kubectl shows it: `Running`, `Pending`, `CrashLoopBackOff`. */
  readonly status: string;
}

const podsSchema = z.object({
  items: z
    .array(
      z.object({
        metadata: z.object({
          name: z.string(),
          namespace: z.string(),
          deletionTimestamp: z.string().optional(),
          annotations: z.record(z.string(), z.string()).default({}),
          ownerReferences: z.array(z.object({ kind: z.string() })).default([]),
        }),
      }),
    )
    .nullable(),
});

const metadataSchema = z.object({
  name: z.string(),
  labels: z.record(z.string(), z.string()).default({}),
});
const tableSchema = z.object({
  columnDefinitions: z.array(z.object({ name: z.string() })),
  rows: z
    .array(
      z.object({ cells: z.array(z.unknown()), object: z.object({ metadata: metadataSchema }).nullish() }),
    )
    .nullable(),
});

/** @throws AgentError `k3s.no-answer` for what is no such table. Pure */
export function nodesIn(text: string): readonly KubeNode[] {
  return rowsIn(text).map(({ name, status, labels }) => ({
    name,
    id: labels[ID_LABEL],
    labels,
    // `Ready,SchedulingDisabled` while it is drained.
    isReady: status.split(',').includes('Ready'),
    isCordoned: status.includes('SchedulingDisabled'),
    isLeaving: labels[LEAVING_LABEL] !== undefined,
  }));
}

/** @throws AgentError `k3s.no-answer` for what is no such table. Pure */
export function podsIn(text: string): readonly KubePod[] {
  return rowsIn(text).map(({ name, status }) => ({ name, status }));
}

/** @throws AgentError `k3s.no-answer` for what is no table */
export function rowsIn(text: string) {
  const { data } = tableSchema.safeParse(jsonOf(text));
  if (data === undefined) throw noAnswer('invalid list in the response');
  const [name, status] = ['Name', 'Status'].map((column) =>
    data.columnDefinitions.findIndex((each) => each.name === column),
  );
  return (data.rows ?? []).map(({ cells, object }) => ({
    name: String(cells[name ?? 0]),
    status: String(cells[status ?? 0]),
    labels: object?.metadata.labels ?? {},
  }));
}

/** Those that can run elsewhere: neither of a DaemonSet, nor from a file of the node. Pure. @throws AgentError `k3s.no-answer` */
export function movablePods(text: string) {
  const { data } = podsSchema.safeParse(jsonOf(text));
  if (data === undefined) throw noAnswer('invalid pod list in the response');
  return (data.items ?? [])
    .map(({ metadata }) => metadata)
    .filter(({ annotations }) => annotations['kubernetes.io/config.mirror'] === undefined)
    .filter(({ ownerReferences }) => !ownerReferences.some(({ kind }) => kind === 'DaemonSet'))
    .map(({ name, namespace, deletionTimestamp, ownerReferences }) => ({
      ...{ name, namespace },
      owner: ownerReferences[0]?.kind,
      isEnding: deletionTimestamp !== undefined,
    }));
}

/** Undefined for what is none. */
export function jsonOf(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
    return undefined;
  }
}

/** `[-]etcd failed: reason withheld` among lines of what works, or the message of a Status object. */
export function firstFault(text: string): string {
  const [, fault] = /^\[-\](.{1,100})/m.exec(text) ?? /"message": ?"([^"]{1,100})/.exec(text) ?? [];
  return fault ?? text.slice(0, 100).trim();
}

export function noAnswer(evidence: string, cause?: unknown): AgentError {
  return new AgentError({
    code: 'k3s.no-answer',
    exit: 'notRunning',
    message: 'the Kubernetes API on this node does not answer',
    evidence,
    fix: 'see journalctl -u clusteros-node-k3s-server',
    cause,
  });
}
