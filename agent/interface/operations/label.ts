import * as z from 'zod';
import {
  type LabelChanges,
  labelChangesSchema,
  MOST_LABEL_BYTES,
  MOST_LABELS,
} from '../../base/config/labels.ts';
import { AgentError } from '../../base/errors.ts';
import { KEYS } from '../../base/records/keys.ts';
import { isForNewer, jsonIn, labelsRecord, parseValue } from '../../base/records/records.ts';
import { type Done, doneSchema } from '../../cluster/engine/done.ts';
import { changeValue } from '../../cluster/etcd/change.ts';
import type { EtcdClient } from '../../cluster/etcd/types.ts';
import { findMember } from '../../cluster/registry/find-node.ts';
import { defineOperation, nodeRequest, type OperationContext } from '../../runtime/contract/operation.ts';

/** Two operators at once: each sees what the other did. */
const ATTEMPTS = 5;

interface LabelRequest {
  /** For the answer. */
  readonly name: string;
  readonly changes: LabelChanges;
  /** First discard the earlier changes. */
  readonly reset?: boolean | undefined;
}

export const changeLabels = defineOperation({
  method: 'POST',
  path: '/v1/labels',
  summary: "override the labels in a node's settings",
  request: nodeRequest.extend({ changes: labelChangesSchema.default({}), reset: z.boolean().optional() }),
  response: doneSchema,
  needs: ['quorum'],
  async handle({ etcd, members }: OperationContext, { node, changes, reset }) {
    const { id, name } = findMember(members(), node);
    return label(etcd, id, { name, changes, reset });
  },
});

/**
 * Override labels of a node's settings. The node may be off: it reads the changes from etcd when it starts.
 *
 * @param node id
 * @throws AgentError `label.most`, `label.busy`; EtcdError without a quorum
 */
export async function label(
  etcd: Pick<EtcdClient, 'range' | 'txn'>,
  node: string,
  { name, changes, reset = false }: LabelRequest,
): Promise<Done> {
  let after: LabelChanges = {};
  const next = (value: string | undefined) => {
    if (value !== undefined && isForNewer(jsonIn(value))) throw newer(name);
    const before = value === undefined || reset ? undefined : parseValue(labelsRecord, value)?.changes;
    after = { ...before, ...changes };
    if (!labelChangesSchema.safeParse(after).success) throw tooMany(name);
    return Object.keys(after).length === 0 ? undefined : JSON.stringify({ changes: after });
  };
  if (!(await changeValue(etcd, KEYS.labels(node), next, ATTEMPTS))) throw busy(name);
  return {
    done:
      Object.keys(after).length === 0
        ? `${name} has the labels of its settings`
        : `${name} overrides the labels of its settings: ${wordsFor(after)}`,
    note:
      'core' in changes
        ? 'In a closed cluster, core=yes gives it the secrets, and core=no takes them once another node can replace it. Other values have no effect. See the line core of node-agent status.'
        : 'Roles that may no longer run there move to another node; node-agent status shows where.',
  };
}

/** `disk=ssd gpu-`, as they are said to `node-agent label`. Pure. */
export function wordsFor(changes: LabelChanges): string {
  const words = Object.entries(changes).map(([key, value]) =>
    value === null ? `${key}-` : `${key}=${value}`,
  );
  return words.sort().join(' ');
}

function busy(name: string): AgentError {
  return new AgentError({
    code: 'label.busy',
    exit: 'notDone',
    message: `cannot update the labels of ${name}: concurrent changes on all ${ATTEMPTS} attempts`,
    fix: 'retry',
  });
}

function newer(name: string): AgentError {
  return new AgentError({
    code: 'label.newer',
    exit: 'refused',
    message: `the changed labels of ${name} were written by a newer Cluster-OS`,
    fix: 'run this on a node with the newer version',
  });
}

function tooMany(name: string): AgentError {
  return new AgentError({
    code: 'label.most',
    exit: 'usage',
    message: `too many changed labels on ${name}: expected at most ${MOST_LABELS} labels and ${MOST_LABEL_BYTES} bytes in total, including removals`,
    fix: `discard the earlier changes: node-agent label ${name} --reset`,
  });
}
