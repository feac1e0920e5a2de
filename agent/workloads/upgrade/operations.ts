import { randomUUID } from 'node:crypto';
import * as z from 'zod';
import { files } from '../../base/host.ts';
import { KEYS } from '../../base/records/keys.ts';
import { ownCardOf } from '../../cluster/discovery/own-card.ts';
import { type Done, doneSchema } from '../../cluster/engine/done.ts';
import { changeValue } from '../../cluster/etcd/change.ts';
import { findMember } from '../../cluster/registry/find-node.ts';
import { UPGRADE } from '../../cluster/registry/planned-absence.ts';
import { damaged, digest } from '../../node/slots/bundle.ts';
import { removeOtherStores, storeOf, verifyStore } from '../../node/slots/store.ts';
import { defineOperation, LONG_MS, nodeReference } from '../../runtime/contract/operation.ts';
import type { ServiceContext } from '../../runtime/contract/service.ts';
import {
  cancelled,
  continues,
  defaultBatch,
  needEnded,
  notNow,
  paused,
  resumed,
  rolledBack,
  started,
  withSkipped,
} from './changes.ts';
import { checkSchema, type createCheck } from './check.ts';
import { planOrder, stepOf } from './order.ts';
import { paceSchema } from './pace.ts';
import {
  MOST_SKIPPED,
  parseUpgrade,
  type Report,
  STEPS,
  titleOf,
  type Upgrade,
  upgradeIn,
  upgradeRecord,
} from './record.ts';
import { membersOf, type Question, surveyCluster } from './survey.ts';

export interface UpgradeParts {
  readonly reportOf: Question<Report>;
  readonly check: ReturnType<typeof createCheck>;
}
type Deps = ServiceContext & UpgradeParts;

const TRIAL_SECONDS = 600;
const nodes = z.array(nodeReference).max(MOST_SKIPPED).default([]);
const bundleRequest = z.strictObject({ bundle: digest, skip: nodes });

const viewSchema = z.object({
  /** Absent before the first one. */
  upgrade: upgradeRecord.pick({ state: true, reason: true, build: true, back: true }).optional(),
  waitsFor: z.string().optional(),
  nodes: z.array(
    z.object({
      id: z.string(),
      name: z.string(),
      image: z.string().optional(),
      step: z.enum([...STEPS, 'skipped', 'off', 'silent']).optional(),
      detail: z.string().optional(),
    }),
  ),
});
export type UpgradeView = z.infer<typeof viewSchema>;

export const showUpgrade = defineOperation({
  method: 'GET',
  path: '/v1/upgrade',
  summary: 'show the last upgrade, and the image and progress of each node',
  response: viewSchema,
  needs: ['registry'],
  async handle(deps: Deps): Promise<UpgradeView> {
    const cluster = await surveyCluster(deps, deps.reportOf);
    const current = upgradeIn(deps);
    return {
      upgrade: viewSchema.shape.upgrade.parse(current?.upgrade),
      waitsFor: current && planOrder(current, cluster).waitsFor,
      nodes: cluster.nodes.map((node) => ({
        ...{ id: node.id, name: node.name, image: node.report?.image, detail: node.report?.detail },
        step: current && stepOf(current.upgrade, node),
      })),
    };
  },
});

export const checkUpgrade = defineOperation({
  method: 'POST',
  path: '/v1/upgrade/check',
  summary: 'list what each node would lose or refuse by a bundle whose index this node has',
  request: bundleRequest,
  response: checkSchema,
  needs: ['quorum', 'registry'],
  timeoutMs: LONG_MS,
  async handle(deps: Deps, { bundle, skip }) {
    const before = upgradeIn(deps)?.upgrade;
    if (before !== undefined && !continues(before, bundle)) needEnded(before);
    const store = storeOf(deps.paths, bundle);
    const { header, warning } = await verifyStore(deps.paths, store);
    await removeOtherStores(store, before?.bundle);
    const check = await deps.check(header, idsOf(deps, skip));
    return warning === undefined ? check : { ...check, warnings: [warning, ...check.warnings] };
  },
});

export const startUpgrade = defineOperation({
  method: 'POST',
  path: '/v1/upgrade/start',
  summary: 'start the upgrade to a bundle that this node has',
  request: z.strictObject({ ...paceSchema.shape, ...bundleRequest.shape }),
  response: doneSchema,
  needs: ['quorum', 'registry'],
  async handle(deps: Deps, { bundle, skip, batch, trialSeconds = TRIAL_SECONDS }) {
    const store = storeOf(deps.paths, bundle);
    const { build, epoch } = (await verifyStore(deps.paths, store)).header;
    if (files.markOf(store.complete) === undefined) throw damaged('this node lacks some of its chunks');
    return change(deps, (before) =>
      started(before, {
        ...{ bundle, build, epoch, trialSeconds, back: false, run: randomUUID(), skipped: idsOf(deps, skip) },
        cluster: deps.get('consensus')?.genesis?.uuid ?? '',
        source: ownCardOf(deps)?.id ?? '',
        batch: batch ?? defaultBatch(membersOf(deps).length),
      }),
    );
  },
});

export const steerUpgrade = defineOperation({
  method: 'POST',
  path: '/v1/upgrade/steer',
  summary: 'pause, resume, cancel or roll back the last upgrade, or skip nodes',
  request: z.strictObject({ act: z.enum(['pause', 'resume', 'skip', 'cancel', 'rollback']), nodes }),
  response: doneSchema,
  needs: ['quorum', 'registry'],
  handle: (deps: Deps, { act, nodes: named }) =>
    change(deps, (before) => {
      if (before === undefined)
        throw notNow('this cluster has had no upgrade', 'start one: clusteros-build rollout upgrade BUNDLE');
      if (act === 'resume') return resumed(before, idsOf(deps, named), randomUUID());
      if (act === 'skip') return withSkipped(before, idsOf(deps, named));
      if (act === 'rollback') return rolledBack(before, randomUUID());
      return act === 'pause' ? paused(before) : cancelled(before);
    }),
});

const NOTES: Readonly<Record<Upgrade['state'], string | undefined>> = {
  running: 'The cluster continues on its own. To follow it, run on any node: node-agent upgrade status',
  paused: 'Nodes that are restarting finish their turn. To continue: node-agent upgrade resume',
  stopped: 'To continue: node-agent upgrade resume',
  cancelled:
    'Each node keeps the image that it runs. To return the upgraded ones: node-agent upgrade rollback',
  done: undefined,
};

async function change(deps: Deps, next: (before: Upgrade | undefined) => Upgrade): Promise<Done> {
  let done: Done | undefined;
  const valueAfter = (value: string | undefined): string => {
    const upgrade = next(parseUpgrade(deps, value));
    const skipped = deps.members().flatMap(({ id, name }) => (upgrade.skipped.includes(id) ? [name] : []));
    const without = skipped.length === 0 ? '' : `, without ${skipped.join(', ')}`;
    done = { done: `the ${titleOf(upgrade)} is ${upgrade.state}${without}`, note: NOTES[upgrade.state] };
    return JSON.stringify(upgrade);
  };
  if ((await changeValue(deps.etcd, KEYS.kept(UPGRADE), valueAfter, 5)) && done) return done;
  throw notNow('the upgrade changed at the same time', 'retry');
}

function idsOf({ members }: Deps, named: readonly string[]): string[] {
  return named.map((text) => findMember(members(), text).id);
}
