import { type Route, routeOf } from '../interface/api/routes.ts';
import { ACCOUNT_OPERATIONS } from '../interface/operations/accounts.ts';
import { CONFIG_OPERATIONS } from '../interface/operations/config.ts';
import type { CoreContext } from '../interface/operations/context.ts';
import { rotateKey } from '../interface/operations/key.ts';
import { changeLabels } from '../interface/operations/label.ts';
import { MEMBERSHIP_OPERATIONS } from '../interface/operations/membership.ts';
import { RECOVERY_OPERATIONS } from '../interface/operations/recovery.ts';
import { ROLE_OPERATIONS } from '../interface/operations/roles.ts';
import { TOKEN_OPERATIONS } from '../interface/operations/tokens.ts';
import type { Operation } from '../runtime/contract/operation.ts';
import type { ServiceContext, ServiceHooks } from '../runtime/contract/service.ts';
import { SERVICES } from '../workloads/workloads.ts';

export const CORE_OPERATIONS: readonly Operation<CoreContext>[] = [
  ...MEMBERSHIP_OPERATIONS,
  ...TOKEN_OPERATIONS,
  changeLabels,
  ...CONFIG_OPERATIONS,
  ...ACCOUNT_OPERATIONS,
  ...ROLE_OPERATIONS,
  rotateKey,
  ...RECOVERY_OPERATIONS,
];

/** Every operation of the agent, for the manual and for tests. */
export const OPERATIONS: readonly Operation<never>[] = [
  ...CORE_OPERATIONS,
  ...SERVICES.flatMap(({ operations }) => operations),
];

/** Start the services of all workloads. @returns their routes, and their hooks as one */
export function startServices(context: ServiceContext): Required<ServiceHooks> & { routes: Route[] } {
  const started = SERVICES.map((service) => ({ service, own: service.start?.(context) ?? {} }));
  return {
    routes: started.flatMap(({ service, own }) =>
      service.operations.map((operation) => routeOf(operation, { ...context, ...own })),
    ),
    controllers: started.flatMap(({ own }) => own.controllers ?? []),
    notes: () => started.flatMap(({ own }) => own.notes?.() ?? []),
    needsRoles: () => started.some(({ own }) => own.needsRoles?.()),
    holdsBack: () => started.some(({ own }) => own.holdsBack?.()),
    async retireNode(name) {
      for (const { own } of started) await own.retireNode?.(name);
    },
    async placeHomes() {
      for (const { own } of started) await own.placeHomes?.();
    },
    awaitHome: async (account) =>
      (await Promise.all(started.map(({ own }) => own.awaitHome?.(account) ?? []))).flat(),
    async changeJobsOf(user, act) {
      let changed = 0;
      for (const { own } of started) changed += (await own.changeJobsOf?.(user, act)) ?? 0;
      return changed;
    },
  };
}
