import { AgentError } from '../../base/errors.ts';
import type { Registry } from '../../cluster/registry/registry.ts';
import type { Keep } from '../../runtime/contract/workload.ts';
import { type HomeRecord, recordIn } from './move.ts';
import { findServer, nodesIn } from './plan.ts';

export interface HomeOrders {
  /** Begin a move; one to the present server cancels another. @returns what the order replaced */
  moveHome(to: Target, copy: boolean): Promise<HomeView>;
  showHome(): Promise<HomeView>;
}

export interface HomeView extends HomeRecord {
  readonly revision: string;
}

interface Target {
  readonly id: string;
  readonly name: string;
  /** As gossip sees it. */
  readonly status: string;
}

interface HomeDeps {
  readonly registry: () => Registry | undefined;
  /** The setting `workloads.home.server`. */
  readonly homeServer: () => string;
  readonly keep: Keep;
}

/** Its orders throw AgentError `home.not-moved`. */
export function createHomeOrders({ registry, homeServer, keep }: HomeDeps): HomeOrders {
  function look() {
    if (homeServer() === '') {
      throw notMoved('no node serves home directories', 'name one in the setting workloads.home.server');
    }
    const { record, revision } = recordIn(registry());
    if (record === undefined) throw notMoved('a newer agent made the last move', 'run this on its node');
    const found = findServer(homeServer(), record, nodesIn(registry()));
    return { record, view: { ...record, revision, server: 'id' in found ? found.id : undefined } };
  }
  return {
    showHome: async () => look().view,
    async moveHome(to, copy) {
      const { record, view } = look();
      if (await keep('home', ordered(record, view.server, to, copy), view.revision)) return view;
      throw notMoved('another move has just changed', 'retry');
    },
  };
}

function ordered(
  { server, former, move }: HomeRecord,
  from: string | undefined,
  to: Target,
  copy: boolean,
): HomeRecord {
  if (to.id === from) return { server, former };
  if (to.status !== 'alive')
    throw notMoved(`${to.name} is ${to.status}`, 'choose a live node: node-agent members');
  if (!copy) return { server: to.id, former: from };
  if (from === undefined) {
    throw notMoved(
      'their server is not in the cluster',
      `if it is lost: node-agent home move ${to.name} --no-copy`,
    );
  }
  if (move !== undefined && move.to !== to.id) {
    throw notMoved('another move is in progress', 'wait, or cancel it by a move to the present server');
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
