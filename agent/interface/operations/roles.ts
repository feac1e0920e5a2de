import * as z from 'zod';
import { clock } from '../../base/host.ts';
import { doneSchema } from '../../cluster/engine/done.ts';
import { findMember } from '../../cluster/registry/find-node.ts';
import { defineOperation, LONG_MS, nodeReference } from '../../runtime/contract/operation.ts';
import { allowOlder } from '../../runtime/replica/allow-older.ts';
import type { CoreContext } from './context.ts';
import { moveRole } from './move-role.ts';

const roleRequest = z.strictObject({ role: z.string().max(300) });

export const moveRoleTo = defineOperation({
  method: 'POST',
  path: '/v1/roles/move',
  summary: 'move a role to a node, and wait until the node holds it',
  request: roleRequest.extend({ node: nodeReference }),
  response: doneSchema,
  needs: ['quorum'],
  timeoutMs: LONG_MS,
  handle: async ({ etcd, roles, members }: CoreContext, { role, node }) =>
    moveRole({ etcd, clock, roles }, role, findMember(members(), node)),
});

export const restoreOlder = defineOperation({
  method: 'POST',
  path: '/v1/roles/restore-older',
  summary: 'let the next holder of a role start with an older state than the last committed one',
  request: roleRequest,
  response: doneSchema,
  needs: ['quorum'],
  handle: ({ etcd }: CoreContext, { role }) => allowOlder(etcd, role),
});

export const ROLE_OPERATIONS = [moveRoleTo, restoreOlder];
