import type { Units } from '../../cluster/engine/units.ts';
import type { Role, RoleContext } from '../contract/workload.ts';

interface RoleUnitsDeps {
  readonly role: Pick<Role, 'units'>;
  readonly units: Units;
  readonly context: () => RoleContext;
  /** Asked before each start. */
  readonly mayStart: () => boolean;
}

/** The programs of a role on the machine that holds it. They start in their order and stop in the reverse one. */
interface RoleUnits {
  /** The restart that is under way: it may start something after a stop. */
  readonly restarting: Promise<void> | undefined;
  /** @returns whether all were started */
  start(): Promise<boolean>;
  areRunning(): Promise<boolean>;
  /** @param leftMs until all must have stopped */
  stopInOrder(leftMs: () => number): Promise<void>;
  /** As `stopInOrder`. @returns whether each of them ran until then, and stopped in time */
  stopClean(leftMs: () => number): Promise<boolean>;
  stopAtOnce(leftMs: () => number): Promise<void>;
  /** @param meanwhile work that needs them stopped */
  restart(meanwhile: () => Promise<void>): Promise<void>;
}

const RESTART_STOP_MS = 10_000;

export function createRoleUnits({ role, units, context, mayStart }: RoleUnitsDeps): RoleUnits {
  let restarting: Promise<void> | undefined;
  const names = () => role.units(context()).map(({ name }) => name);

  const start = async (): Promise<boolean> => {
    for (const unit of role.units(context())) {
      if (!mayStart()) return false;
      const environment = { ...unit.environment, LEASE_FILE: context().leaseFile };
      await units.start({ ...unit, environment, boundToAgent: true });
    }
    return true;
  };

  const stopInOrder = async (leftMs: () => number): Promise<void> => {
    for (const name of names().reverse()) await units.stop(name, leftMs());
  };

  const restartNow = async (meanwhile: () => Promise<void>): Promise<void> => {
    await stopInOrder(() => RESTART_STOP_MS);
    await meanwhile();
    await start();
  };

  return {
    get restarting() {
      return restarting;
    },
    start,
    areRunning: async () =>
      (await Promise.all(names().map((name) => units.observe(name)))).every(
        ({ state }) => state === 'running',
      ),
    stopInOrder,
    async stopClean(leftMs) {
      let isClean = true;
      for (const name of names().reverse()) {
        const { state } = await units.observe(name);
        await units.stop(name, leftMs());
        isClean &&= state === 'running' && leftMs() > 0;
      }
      return isClean;
    },
    async stopAtOnce(leftMs) {
      await Promise.all(names().map((name) => units.stop(name, leftMs())));
    },
    async restart(meanwhile) {
      restarting = restartNow(meanwhile).finally(() => {
        restarting = undefined;
      });
      await restarting;
    },
  };
}
