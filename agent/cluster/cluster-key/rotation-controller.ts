import { isDeepStrictEqual } from 'node:util';
import { AgentError } from '../../base/errors.ts';
import type { Log } from '../../base/log.ts';
import { firstFew } from '../../base/terminal/table.ts';
import type { ClusterKey } from '../../node/identity/key-uses.ts';
import { fingerprint, wireguardKeys } from '../../node/identity/keys.ts';
import { shownCard } from '../discovery/card.ts';
import type { Controller, FoundCondition, Outcome, View } from '../engine/controller.ts';
import { EtcdError } from '../etcd/types.ts';
import type { Events } from '../events/recorder.ts';
import type { KeyHolder } from './held-keys.ts';
import { isPast, type Rotation } from './rotation.ts';
import { type PassResult, rotationPass } from './rotation-pass.ts';
import { type RotationEtcd, readRotation } from './rotation-records.ts';

interface RotationDeps {
  readonly etcd: RotationEtcd;
  readonly keys: KeyHolder;
  readonly events: Pick<Events, 'record'>;
  readonly log: Log;
  /** Monotonic ms. */
  readonly now: () => number;
  /** In [0, 1), to spread load. */
  readonly random: () => number;
  /** Do Serf and etcd here run with these keys? */
  readonly isApplied: (held: ClusterKey) => Promise<boolean>;
  /** The cluster is in this phase. */
  readonly seen: (rotation: Rotation) => void;
}

/** The disk is read this often; so is the record, unless the registry tells of its changes. */
const LOOK_MS = 5_000;
/** For a change that the registry has missed: during a rotation, and otherwise. */
const [WAITING_MS, IDLE_MS] = [20_000, 900_000];
/** For the driver, and for a node that waits for its own services. */
const ACTIVE_MS = 1_000;
/** The rotation waits for nodes that were alive a moment ago: a restarting engine is not gone. */
const ALIVE_MS = 30_000;
export const STUCK_MS = 120_000;

/** Follows the key rotation that is recorded in etcd, and drives it beside the Raft leader. */
export function rotationController(deps: RotationDeps): Controller {
  const { etcd, keys, now } = deps;
  const seenMs = new Map<string, number>();
  let active = false;
  let loadedMs = Number.NEGATIVE_INFINITY;
  /** Until then, or until these differ, this node has nothing to ask of etcd. */
  let rest: { readonly untilMs: number; readonly known: unknown } | undefined;
  const tell = createTeller(deps.events);
  const stuck = createStuckWatch();

  async function pass(view: View, self: { id: string; seed: Buffer }, nowMs: number): Promise<PassResult> {
    const consensus = view.get('consensus');
    const evicted = new Set(view.get('registry')?.evicted ?? []);
    const alive = [...seenMs].flatMap(([id, atMs]) => (nowMs - atMs < ALIVE_MS ? [id] : []));
    // The peer channel, beacons and cards use what the resource says.
    const apply = async (held: ClusterKey) =>
      isDeepStrictEqual(view.get('clusterKey'), held) && (await deps.isApplied(held));
    return rotationPass(
      etcd,
      { store: keys, apply, fingerprint },
      {
        id: self.id,
        meshPrivateKey: wireguardKeys(self.seed).privateKey,
        isVoter: consensus?.voters.includes(self.id) ?? false,
        drives: consensus?.leader === self.id,
        isQuiet: votersKnowQuietAcks(view, self.id),
      },
      {
        alive: [...new Set([self.id, ...alive])].filter((id) => !evicted.has(id)),
        voters: consensus?.voters ?? [],
        quorum: consensus?.quorum ?? false,
        timersChange: alive.includes(view.get('registry')?.timers?.turn ?? ''),
      },
    );
  }

  return {
    name: 'rotation',
    inputs: ['facts', 'clusterKey', 'gossip', 'consensus', 'registry'],
    outputs: [],
    async reconcile(view): Promise<Outcome> {
      const nowMs = now();
      const identity = view.get('facts')?.identity;
      if (!identity || identity instanceof AgentError) return {};
      const consensus = view.get('consensus');
      const isVoter = consensus?.voters.includes(identity.id);
      // Only a voter can come to drive.
      for (const { id, status } of (isVoter && view.get('gossip')?.members) || []) {
        if (status === 'alive') seenMs.set(id, nowMs);
      }
      const loads = nowMs - loadedMs >= LOOK_MS - ACTIVE_MS;
      if (loads) loadedMs = nowMs;
      const held = loads ? await keys.load() : keys.now();
      if (held === undefined || consensus?.genesis === undefined || consensus.endpoints.length === 0) {
        return { againMs: LOOK_MS };
      }
      const registry = view.get('registry');
      const drives = consensus.leader === identity.id;
      const known = { held, drives, isVoter, stamp: registry?.rotationStamp };
      if (rest !== undefined && nowMs < rest.untilMs && isDeepStrictEqual(rest.known, known))
        return { againMs: LOOK_MS };
      rest = undefined;
      // A little less, so that the rest is over when the pass comes.
      const restFor = (ms: number): Outcome => {
        rest = { known, untilMs: nowMs + ms * (0.6 + 0.2 * deps.random()) };
        return { againMs: LOOK_MS };
      };
      try {
        if (!active) {
          const stored = await readRotation(etcd, { serializable: true });
          active = isOn(stored?.rotation, held);
          // The member that answered may be behind the one that is watched.
          if (!active) return restFor(registry && stored?.revision === known.stamp ? IDLE_MS : LOOK_MS);
        }
        const result = await pass(view, identity, nowMs);
        tell(result.rotation);
        if (result.rotation !== undefined) deps.seen(result.rotation);
        const after = keys.now();
        active = result.moved || (after !== undefined && isOn(result.rotation, after));
        const conditions = stuck(view, result, nowMs);
        if (result.moved) return { conditions, againMs: 0 };
        const waitsForRecord = registry !== undefined && !drives && result.waitsFor === undefined;
        return !active || waitsForRecord ? restFor(WAITING_MS) : { conditions, againMs: ACTIVE_MS };
      } catch (error) {
        if (!(error instanceof EtcdError)) throw error;
        deps.log.debug('key rotation could not continue', { reason: error.message });
        if (!active) return restFor(LOOK_MS);
        const waitsFor = { nodes: [], reason: `etcd does not answer: ${error.message}` };
        const conditions = stuck(view, { rotation: undefined, moved: false, waitsFor }, nowMs);
        return { conditions, againMs: ACTIVE_MS };
      }
    },
  };
}

/** Any voter may come to drive, and each relays for workers. Pure. */
function votersKnowQuietAcks(view: View, self: string): boolean {
  const { voters = [] } = view.get('consensus') ?? {};
  const cards = view.get('cards') ?? [];
  return voters.every((id) => id === self || cards.find(({ card }) => card.id === id)?.card.knowsQuietAcks);
}

/** Records each phase once. */
function createTeller(events: RotationDeps['events']): (rotation: Rotation | undefined) => void {
  let told = '';
  return (rotation) => {
    if (rotation === undefined || told === `${rotation.id} ${rotation.phase}`) return;
    const { id, phase, oldFingerprint, newFingerprint } = rotation;
    told = `${id} ${phase}`;
    events.record({
      kind: phase === 'done' ? 'key.rotated' : 'key.rotation',
      summary: `rotating the cluster key from ${oldFingerprint} to ${newFingerprint}: ${WORDS[phase]}`,
      details: { phase, from: oldFingerprint, to: newFingerprint },
    });
  };
}

/** Reports a wait that has lasted. */
function createStuckWatch(): (view: View, result: PassResult, nowMs: number) => FoundCondition[] {
  let wait = { mark: '', sinceMs: 0 };
  return (view, { rotation, waitsFor }, nowMs) => {
    const mark = waitsFor === undefined ? '' : `${rotation?.phase} ${rotation?.turn} ${waitsFor.reason}`;
    if (mark !== wait.mark) wait = { mark, sinceMs: nowMs };
    if (waitsFor === undefined || nowMs - wait.sinceMs < STUCK_MS) return [];
    const names = firstFew(waitsFor.nodes.map((id) => nameOf(view, id)));
    return [stuckCondition(rotation, names, waitsFor.reason)];
  };
}

function stuckCondition(rotation: Rotation | undefined, names: string, reason: string): FoundCondition {
  return {
    code: 'rotation.stuck',
    state: 'waiting',
    summary: `key rotation is waiting${names === '' ? '' : ` for ${names}`}`,
    evidence: `phase ${rotation?.phase ?? 'unknown'}: ${reason}`,
    endedBy:
      'repair these nodes (run node-agent status on them), or power them off if a majority of voters stays up: rotation skips nodes that are off',
  };
}

/** There is something to do, or to wait for. Pure. */
function isOn(rotation: Rotation | undefined, { current, next, reached }: ClusterKey): boolean {
  if (isPast(rotation, reached)) return false;
  if (next !== undefined) return true;
  if (rotation === undefined) return false;
  return rotation.phase !== 'done' || fingerprint(current) !== rotation.newFingerprint;
}

const WORDS: Readonly<Record<Rotation['phase'], string>> = {
  distribute: 'distributing the new key',
  use: 'every node has the new key and sends with it',
  trust: 'etcd trusts both keys, one node at a time',
  certify: 'etcd presents new certificates',
  drop: 'nodes drop the old key, one at a time',
  done: 'done',
};

function nameOf(view: View, id: string): string {
  const signed = view.get('registry')?.nodes.find((node) => node.id === id)?.signed;
  const name = signed && shownCard(signed)?.name;
  return name ?? id.slice(0, 8);
}
