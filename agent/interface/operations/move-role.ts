import { AgentError, expected } from '../../base/errors.ts';
import { KEYS } from '../../base/records/keys.ts';
import type { Done } from '../../cluster/engine/done.ts';
import type { EtcdClient } from '../../cluster/etcd/types.ts';
import { registryOf } from '../../cluster/registry/reduce.ts';
import type { Holder, Move } from '../../cluster/registry/registry.ts';
import type { Member } from '../../runtime/contract/operation.ts';
import { noRolesOn } from '../../runtime/contract/placement.ts';
import { isLater } from '../../runtime/roles/plan.ts';

interface MoveDeps {
  readonly roles: readonly string[];
  readonly etcd: Pick<EtcdClient, 'range' | 'txn' | 'grantLease'>;
  readonly clock: { monotonicMs(): number; pause(ms: number): Promise<void> };
}

/** Of the request, should nobody be left to take it back. */
const LEASE_SECONDS = 180;
/** An orderly stop on the slowest machines, and a start. */
const LIMIT_MS = 120_000;
const LOOK_MS = 250;

/**
 * Move a role to a node: the request is stored in etcd; the node accepts it, or says why not; only then the holder
 * stops the role and releases it. Settles when the node holds it.
 *
 * @throws AgentError `role.unknown`, `role.absent`, `role.moving`, `role.refused`, `role.not-moved`; EtcdError
 *   without a quorum
 */
export async function moveRole(
  { etcd, clock, roles }: MoveDeps,
  role: string,
  { id: node, name, status, core }: Member,
): Promise<Done> {
  if (!roles.includes(role)) throw unknown(role, roles);
  const before = await holderOf(etcd, role);
  if (before?.id === node) return { done: `${name} already holds the role ${role}` };
  if (status !== 'alive') throw absent(role, name, status);
  // A worker could not write its answer.
  if (core === false) throw refused(role, name, noRolesOn(name));
  const key = KEYS.move(role);
  await refuseAnother(etcd, key, role);
  const { id: lease } = await etcd.grantLease(LEASE_SECONDS);
  const wish = await etcd.txn({
    compare: [{ key, target: 'create', value: '0' }],
    success: [{ kind: 'put', key, value: JSON.stringify({ to: node }), lease }],
  });
  if (!wish.succeeded) throw moving(role);
  const ours = { key, target: 'create', value: wish.revision } as const;
  try {
    const startMs = clock.monotonicMs();
    for (;;) {
      const isLate = clock.monotonicMs() - startMs > LIMIT_MS;
      // etcd may restart meanwhile, for slower timers or another key; the move goes on without us.
      const seen = await look(etcd, role).catch((error) => expected(error, ...(isLate ? [] : ['etcd.'])));
      const { holder, move } = seen ?? {};
      if (holder?.id === node) return { done: `${name} holds the role ${role}` };
      const isReady = move?.answer === 'ready';
      if (move?.answer !== undefined && move.answer !== 'ready') throw refused(role, name, move.answer);
      if (isReady && holder !== undefined && isLater(holder.fence, move)) throw missed(role, name, holder.id);
      if (isLate) throw notMoved(role, name, isReady);
      await clock.pause(LOOK_MS);
    }
  } finally {
    const done = { compare: [ours], success: [{ kind: 'delete', key }] } as const;
    // Else its lease ends it.
    await etcd.txn(done).catch((error) => expected(error, 'etcd.'));
  }
}

/** An invalid request would block the role forever: it is removed. */
async function refuseAnother(etcd: MoveDeps['etcd'], key: string, role: string): Promise<void> {
  const [found] = (await etcd.range(key)).kvs;
  if (found === undefined) return;
  const move = registryOf([found]).registry.moves?.[role];
  if (move !== undefined) throw moving(role, move.to);
  const same = { key, target: 'mod', value: found.modRevision } as const;
  await etcd.txn({ compare: [same], success: [{ kind: 'delete', key }] });
}

async function look(etcd: Pick<EtcdClient, 'range'>, role: string) {
  return { holder: await holderOf(etcd, role), move: await moveOf(etcd, role) };
}

async function moveOf(etcd: Pick<EtcdClient, 'range'>, role: string): Promise<Move | undefined> {
  return registryOf((await etcd.range(KEYS.move(role))).kvs).registry.moves?.[role];
}

async function holderOf(etcd: Pick<EtcdClient, 'range'>, role: string): Promise<Holder | undefined> {
  return registryOf((await etcd.range(KEYS.role(role))).kvs).registry.holders[0];
}

function unknown(role: string, roles: readonly string[]): AgentError {
  return new AgentError({
    code: 'role.unknown',
    exit: 'usage',
    message: `unknown role ${JSON.stringify(role.slice(0, 40))}`,
    fix: `choose one of: ${roles.join(', ')}`,
  });
}

function absent(role: string, name: string, status: string): AgentError {
  return new AgentError({
    code: 'role.absent',
    exit: 'notDone',
    message: `${name} cannot take the role ${role}: it is ${status}`,
    fix: 'start the node or repair its network, then check node-agent members',
  });
}

function moving(role: string, to?: string): AgentError {
  return new AgentError({
    code: 'role.moving',
    exit: 'notDone',
    message: `the role ${role} is already being moved${to === undefined ? '' : `, to ${to.slice(0, 8)}`}`,
    fix: `wait for that move to finish (at most ${LEASE_SECONDS / 60} minutes), then retry`,
  });
}

function refused(role: string, name: string, why: { reason: string; endedBy: string }): AgentError {
  return new AgentError({
    code: 'role.refused',
    exit: 'notDone',
    message: `${name} cannot take the role ${role}: ${why.reason}`,
    evidence: 'nothing was changed',
    fix: why.endedBy,
  });
}

/** A node that takes a role after the other one accepted keeps it, see `planRole`. */
function missed(role: string, name: string, holder: string): AgentError {
  return new AgentError({
    code: 'role.not-moved',
    exit: 'notDone',
    message: `${name} accepted the role ${role}, but ${holder.slice(0, 8)} has it now`,
    fix: `check that ${name} is alive (node-agent members), and see journalctl -u node-agent there`,
  });
}

function notMoved(role: string, name: string, isReady: boolean): AgentError {
  return new AgentError({
    code: 'role.not-moved',
    exit: 'notDone',
    message: isReady
      ? `the role ${role} did not move to ${name} within ${LIMIT_MS / 1_000} s`
      : `${name} did not answer the request to take the role ${role}`,
    fix: isReady
      ? 'run node-agent status to find the holder, then see journalctl -u node-agent there'
      : 'check that it is alive and runs the same agent version: node-agent members',
  });
}
