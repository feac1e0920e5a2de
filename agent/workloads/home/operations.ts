import * as z from 'zod';
import { VOLUME } from '../../base/config/home.ts';
import { AgentError } from '../../base/errors.ts';
import { findMember } from '../../cluster/registry/find-node.ts';
import { keepTogether } from '../../cluster/registry/keep.ts';
import {
  defineOperation,
  type Member,
  nodeRequest,
  type OperationContext,
} from '../../runtime/contract/operation.ts';
import { awaitRegistry } from '../../runtime/contract/preconditions.ts';
import type { Service } from '../../runtime/contract/service.ts';
import { progressIn } from '../backup/progress.ts';
import { gatherHomes, showGather } from './gather.ts';
import { type HomeRecord, homeRecord, lasting, recordIn } from './move.ts';
import { findServer, nodesIn } from './plan.ts';
import { startSharing } from './sharing.ts';

const homeView = homeRecord.extend({ revision: z.string() });
export type HomeView = z.infer<typeof homeView>;

export const showHome = defineOperation({
  method: 'GET',
  path: '/v1/home',
  summary: 'show the home server and the progress of a move',
  response: homeView,
  async handle(context: OperationContext) {
    await awaitRegistry(context);
    return currentHome(context).view;
  },
});

export const moveHome = defineOperation({
  method: 'POST',
  path: '/v1/home/move',
  summary:
    'start moving the home directories, or cancel a move by naming the current server; returns the state before',
  request: nodeRequest.extend({ copy: z.boolean() }),
  response: homeView,
  needs: ['quorum', 'registry'],
  async handle(context: OperationContext, { node, copy }) {
    const to = findMember(context.members(), node);
    const { record, view } = currentHome(context);
    const next = { ...lasting(record), ...afterRequest(record, view.server, to, copy) };
    const { progress, revision } = progressIn(context.get('registry'), 'backup-homes');
    // Backups of the empty server would expire those of the lost one.
    const pauses = !copy && to.id !== view.server && progress?.last !== undefined;
    const pause = pauses ? [['backup-homes', { ...progress, paused: true }, revision] as const] : [];
    if (await keepTogether(context.etcd, [['home', next, view.revision], ...pause])) return view;
    throw notMoved('another move or a backup changed at the same time', 'retry');
  },
});

export const homeService: Service = {
  operations: [showHome, moveHome, gatherHomes, showGather],
  start: startSharing,
};

/** @throws AgentError `home.not-moved` */
function currentHome({ get }: OperationContext): { record: HomeRecord; view: HomeView } {
  const { server: configured = '', mount } = get('facts')?.settings.settings?.workloads.home ?? {};
  const { record, revision } = recordIn(get('registry'));
  if (record === undefined)
    throw notMoved('a newer agent made the last move', 'run this on a node with that agent');
  if (mount?.source || record.chosen === VOLUME)
    throw notMoved(
      'no node serves home directories',
      'copy the volume or the external server with its own tools',
    );
  if (configured === '' && record.chosen === undefined)
    throw notMoved('no node serves home directories', 'share them first: node-agent home gather NODE');
  const found = findServer(configured, record, nodesIn(get('registry')));
  return { record, view: { ...record, revision, server: 'id' in found ? found.id : undefined } };
}

function afterRequest(
  { server, former, move }: HomeRecord,
  from: string | undefined,
  to: Member,
  copy: boolean,
): HomeRecord {
  if (to.id === from) return { server, former };
  if (to.status !== 'alive')
    throw notMoved(`${to.name} is ${to.status}`, 'choose a live node: node-agent members');
  if (!copy) return { server: to.id, former: from };
  if (from === undefined) {
    throw notMoved(
      'the file server is not in the cluster',
      `if it is lost, run node-agent home move ${to.name} --no-copy`,
    );
  }
  if (move !== undefined && move.to !== to.id) {
    throw notMoved('another move is in progress', 'wait, or cancel it by moving to the current server');
  }
  return { server, former, move: move ?? { from, to: to.id, step: 'offer' } };
}

export function notMoved(why: string, fix: string): AgentError {
  return new AgentError({
    code: 'home.not-moved',
    exit: 'notDone',
    message: `cannot move the home directories: ${why}`,
    fix,
  });
}
