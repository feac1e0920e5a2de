import * as path from 'node:path';
import { AgentError, isExpected } from '../../base/errors.ts';
import { files } from '../../base/host.ts';
import type { Log } from '../../base/log.ts';
import type { Paths } from '../../base/paths.ts';
import type { View } from '../../cluster/engine/controller.ts';
import type { Units } from '../../cluster/engine/units.ts';
import type { EtcdClient } from '../../cluster/etcd/types.ts';
import { createKeep } from '../../cluster/registry/keep.ts';
import type { Restored, Role, RoleContext } from '../contract/workload.ts';
import { settled, type Time } from './deadline.ts';
import type { Guard } from './guard.ts';
import { createReporting, withLag } from './reporting.ts';
import type { Effects } from './role-hold.ts';
import { createRoleLease, type ServiceAddresses } from './role-lease.ts';
import { createRoleUnits } from './role-units.ts';
import type { StateKeeper } from './state-keeper.ts';

interface EffectsDeps {
  readonly role: Role;
  readonly client: Pick<EtcdClient, 'txn'>;
  readonly view: Pick<View, 'get'>;
  readonly ask: RoleContext['ask'];
  readonly address: string | undefined;
  readonly units: Units;
  readonly addresses: ServiceAddresses;
  readonly guard?: Guard;
  /** Of a role with a state. */
  readonly keeper?: StateKeeper | undefined;
  readonly selfArgv: readonly [string, ...string[]];
  readonly paths: Paths;
  readonly time: Time;
  readonly log: Pick<Log, 'error'>;
}

/** A role as programs under `Units` and an address of the mesh. */
export function createEffects({ role, address, units, addresses, ...deps }: EffectsDeps): Effects {
  const { keeper, guard, time } = deps;
  const folder = path.join(deps.paths.run, 'roles');
  const file = path.join(folder, `${role.name}.json`);
  let restored: Restored = NOTHING_KEPT;
  let mayStart = () => false;

  const failed = (error: unknown, ...expected: readonly string[]) => {
    if (isExpected(error, ...expected)) return;
    deps.log.error('internal error in a role', { role: role.name, reason: String(error) });
  };
  const lease = createRoleLease({ file, isRead: !role.isCalm, address, addresses, failed });
  const keep = createKeep(deps.client);
  const tell = createReporting(deps.client, role.name);
  const context = (): RoleContext => ({
    fence: lease.fence,
    address,
    leaseFile: file,
    selfArgv: deps.selfArgv,
    paths: deps.paths,
    view: deps.view,
    ask: deps.ask,
    keep,
    report: (report) => tell({ ...withLag(report, deps.keeper?.state()), fence: lease.fence }),
    restored,
    lagMs: () => (keeper?.state()?.lagSeconds ?? 0) * 1_000,
    restart: programs.restart,
    signal: units.signal,
  });
  const programs = createRoleUnits({ role, units, context, mayStart: () => mayStart() });

  return {
    async start(right, signal) {
      const may = () => !signal.aborted && right.mayAct();
      mayStart = may;
      const proceed = () => {
        if (!may()) throw new AgentError(LATE);
      };
      // The programs of roles need not be root's to see their lease, which is no secret.
      await files.makeFolder(folder, 0o755);
      await Promise.all([lease.begin(right.fence), guard?.begin(role.name, right.leaseMs)]);
      proceed();
      await lease.holdAddress();
      proceed();
      if (right.isResumed && !(await programs.areRunning())) throw new AgentError(EXITED);
      restored = (await keeper?.restore(right.fence, signal, right.isResumed)) ?? NOTHING_KEPT;
      proceed();
      await role.prepare?.(context(), signal);
      proceed();
      keeper?.begin(context);
      if (!(await programs.start())) throw new AgentError(LATE);
      const { tend } = role;
      if (tend !== undefined) void attend(() => tend(context(), signal), signal, time, failed);
    },
    async stop(deadlineMs) {
      lease.end();
      mayStart = () => false;
      const { restarting } = programs;
      const untilMs = time.nowMs() + deadlineMs;
      const leftMs = () => Math.max(0, untilMs - time.nowMs());
      await (deadlineMs <= URGENT_MS ? stopAtOnce : stopInOrder)({ keeper, lease, programs }, leftMs);
      if (restarting !== undefined) {
        await settled(restarting);
        await programs.stopAtOnce(() => 0);
      }
      await lease.removeFile();
      void guard?.end(role.name);
    },
    async handOver(deadlineMs) {
      if (programs.restarting !== undefined || role.needsAgent?.()) return false;
      // File and address have the last beat before this process exits.
      if (!(await settled(Promise.all([lease.begin(lease.fence), lease.holdAddress()])))) return false;
      return (await keeper?.handOver(deadlineMs)) ?? true;
    },
    lease: async (leaseMs) => guard?.begin(role.name, leaseMs),
    async health() {
      const kept = (await keeper?.health()) ?? true;
      return kept === true ? role.health(context()) : kept;
    },
    proven: lease.extend,
  };
}

interface Parts {
  readonly keeper: StateKeeper | undefined;
  readonly lease: ReturnType<typeof createRoleLease>;
  readonly programs: ReturnType<typeof createRoleUnits>;
}

async function stopAtOnce({ keeper, lease, programs }: Parts, leftMs: () => number): Promise<void> {
  keeper?.end();
  await Promise.all([lease.releaseAddress(), programs.stopAtOnce(leftMs)]);
}

/** The address is removed last, so that answers still get out. */
async function stopInOrder({ keeper, lease, programs }: Parts, leftMs: () => number): Promise<void> {
  if (keeper === undefined) await programs.stopInOrder(leftMs);
  else {
    const reserveMs = leftMs() * KEEP_SHARE;
    const isClean = await programs.stopClean(() => Math.max(0, leftMs() - reserveMs));
    // Before others may take the role: the address and the key go after it.
    await keeper.finish(isClean, leftMs() * 0.8);
    keeper.end();
  }
  await lease.releaseAddress();
}

/** Work while the units run, again after a failure, until the role ends: that aborts the signal. */
async function attend(
  work: () => Promise<void>,
  signal: AbortSignal,
  time: Time,
  failed: (error: unknown, ...expected: readonly string[]) => void,
): Promise<void> {
  while (!signal.aborted) {
    try {
      return await work();
    } catch (error) {
      if (!signal.aborted) failed(error, 'etcd.', 'program.', 'file.', 'disk.full');
      await time.pause(TEND_AGAIN_MS, signal);
    }
  }
}

const LATE = { code: 'role.late', exit: 'refused', message: 'the lease expired during the start' } as const;
const EXITED = {
  code: 'role.exited',
  exit: 'internal',
  message: 'a program of the role exited while the agent restarted',
} as const;
const TEND_AGAIN_MS = 2_000;
const NOTHING_KEPT: Restored = { kind: 'first', facts: {} };
/** Of an orderly stop, for the last generation of a state. */
const KEEP_SHARE = 0.4;

/** Below this the rest of a lease is spent: see `timingOf`. */
const URGENT_MS = 3_000;
