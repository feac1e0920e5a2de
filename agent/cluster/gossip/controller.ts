import { AgentError, expected } from '../../base/errors.ts';
import { clock } from '../../base/host.ts';
import type { Log } from '../../base/log.ts';
import type { Paths } from '../../base/paths.ts';
import type { Controller, Outcome, View } from '../engine/controller.ts';
import { FEW_NODES } from '../engine/rest.ts';
import type { Units } from '../engine/units.ts';
import { deaf } from './conditions.ts';
import { serfFiles } from './config.ts';
import { joinInput, nodeIn, wishFor } from './desired.ts';
import { createJoiner } from './joiner.ts';
import { serfProcess } from './process.ts';
import type { Endpoint } from './rpc/connection.ts';
import { createSession } from './session.ts';
import { createSupervisor, endpointOf, withSerf } from './supervisor.ts';

export interface GossipDeps {
  readonly units: Units;
  readonly paths: Pick<Paths, 'run' | 'state'>;
  readonly log: Log;
  /**
   * A peer was refused, or refused us: "gossip with another key", "gossip without encryption". May be called often;
   * must not throw.
   */
  readonly onRefusal: (address: string, reason: string) => void;
  /** Node ids that are not invited: evicted ones. */
  readonly refused?: () => ReadonlySet<string>;
  /** Of this node's timers; 1 when absent. */
  readonly slack?: () => number;
  /** Where Serf listens, for tests; everywhere when absent. */
  readonly bind?: string;
  /** Monotonic ms; the machine's own unless a test has another. */
  readonly now?: () => number;
}

export interface GossipService {
  readonly controller: Controller;
  /** Leave the cluster and stop Serf permanently; this agent does not start it again. */
  leave(): Promise<void>;
  /** Make all members forget a node. One that is alive and holds the key comes back: rotate the key. */
  evict(id: string): Promise<void>;
  /** Does a Serf that answers have these keys, the first to send with, and no others? */
  holdsKeys(keys: readonly Uint8Array[]): Promise<boolean>;
}

const STARTING_MS = 100;
const PROBLEM_MS = 1_000;
const NO_ADDRESS_MS = 5_000;
/** A Serf that ends closes its connection at once; one that hangs is noticed by the next question. */
const IDLE_MS = 10_000;
const REST_MS = 1_000;
const ANSWER_MS = 1_000;
/** A start may take a moment on a slow machine; longer is worth a word. */
const SILENT_MS = 5_000;

/** Keeps Serf running, its tags true and its members joined. */
export function gossipService(deps: GossipDeps): GossipService {
  const files = serfFiles(deps.paths);
  const now = deps.now ?? clock.monotonicMs;
  const serf = serfProcess(deps.units, files);
  let nudge = () => {};
  const session = createSession(() => nudge(), deps.onRefusal);
  const lookAgain = () => {
    session.markStale();
    nudge();
  };
  const { slack = () => 1 } = deps;
  const supervisor = createSupervisor(serf, session, { log: deps.log, slack });
  const joiner = createJoiner(deps.log, lookAgain);
  let endpoint: Endpoint | undefined;

  const outcome = (running: boolean, rest: Omit<Outcome, 'outputs'> = {}): Outcome => ({
    outputs: { gossip: { running, members: session.members, advertise: supervisor.now().told } },
    ...rest,
  });

  async function reconcile(view: View): Promise<Outcome> {
    nudge = view.nudge;
    const node = nodeIn(view);
    if (node === undefined) return {};
    await supervisor.recall();
    const known = { rpcSecret: await serf.rpcSecret(), files, bind: deps.bind, members: session.members };
    const wish = wishFor(node, view, { ...known, ...supervisor.now() }, now());
    if (!('settings' in wish)) return outcome(false, { conditions: [wish], againMs: NO_ADDRESS_MS });
    endpoint = endpointOf(wish.settings);
    const problem = await supervisor.supervise(wish, now());
    if (problem !== undefined) return outcome(false, { conditions: [problem], againMs: PROBLEM_MS });
    if (supervisor.now().leaving) return outcome(false);
    // Only now: a start may have taken long, and that time does not count as silence.
    const nowMs = now();
    try {
      await session.refresh(endpoint, wish.settings, nowMs);
    } catch (error) {
      if (!(error instanceof AgentError)) throw error;
      deps.log.debug('serf does not answer', { reason: error.message });
      const silentMs = nowMs - (session.silentSinceMs ?? nowMs);
      return outcome(false, whileSilent(silentMs, supervisor.now().patienceMs, slack()));
    }
    const refused = deps.refused?.() ?? new Set();
    for (const { id, status } of session.members) {
      if (status === 'failed' && refused.has(id))
        await prune(id).catch((error) => expected(error, 'gossip.'));
    }
    const { members } = session;
    const wanted = { ...joinInput(wish.settings, view), members, refused, nowMs };
    const joinsMs = joiner.joinSome(endpoint, supervisor.now().starts, wanted);
    return outcome(true, {
      conditions: wish.warning === undefined ? [] : [wish.warning],
      againMs: Math.min(joinsMs, IDLE_MS),
      // News from Serf triggers a pass; changed cards and contacts are not urgent among many members.
      restMs: members.length > FEW_NODES ? REST_MS : 0,
    });
  }

  async function prune(id: string): Promise<void> {
    await withSerf(started(endpoint), (client) => client.forceLeave(id, { prune: true }));
    lookAgain();
  }

  return {
    controller: {
      name: 'gossip',
      inputs: ['facts', 'clusterKey', 'links', 'contacts', 'cards', 'ownCard'],
      urgent: ['clusterKey', 'links', 'ownCard'],
      outputs: ['gossip'],
      reconcile,
      close: async () => session.reset(),
    },
    leave: async () => {
      await supervisor.leave(endpoint);
      nudge();
    },
    evict: async (id) => {
      const status = session.members.find((member) => member.id === id)?.status;
      // Serf would forget a living member, and never list it again while memberlist still counts it alive.
      if (status === 'alive' || status === 'leaving') throw stillAlive(id);
      await prune(id);
    },
    holdsKeys: async (keys) => {
      if (endpoint === undefined || !(await serf.hasKeys(keys))) return false;
      // Its file is written when no Serf runs: one that answers has started with it.
      return withSerf(endpoint, (client) => client.stats(), ANSWER_MS).then(
        () => true,
        (error) => expected(error, 'gossip.') ?? false,
      );
    },
  };
}

/** A start may take a moment; after that, it is reported. Pure. */
function whileSilent(
  silentMs: number,
  patienceMs: number,
  slack: number,
): Pick<Outcome, 'conditions' | 'againMs'> {
  return silentMs < SILENT_MS
    ? { againMs: STARTING_MS * slack }
    : { conditions: [deaf(silentMs, patienceMs)], againMs: PROBLEM_MS * slack };
}

/** @throws AgentError `gossip.not-running` */
function started(endpoint: Endpoint | undefined): Endpoint {
  if (endpoint !== undefined) return endpoint;
  throw new AgentError({
    code: 'gossip.not-running',
    exit: 'notRunning',
    message: 'Serf has not been started yet',
    fix: 'see node-agent status',
  });
}

function stillAlive(id: string): AgentError {
  return new AgentError({
    code: 'gossip.alive',
    exit: 'refused',
    message: `${id} is still gossiping; it is forgotten once it stops`,
  });
}
