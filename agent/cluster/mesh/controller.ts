import { meshRange, type OwnRange } from '../../../settings/ranges.ts';
import { nodeName } from '../../base/config/name.ts';
import type { Settings } from '../../base/config/settings.ts';
import { AgentError } from '../../base/errors.ts';
import { clock, links as gateway, network, udpSend } from '../../base/host.ts';
import { shortHash } from '../../node/identity/identity.ts';
import { conditionOf } from '../../node/status/status.ts';
import type { Controller, FoundCondition, Outcome, View } from '../engine/controller.ts';
import type { Mesh, MeshPeer } from '../engine/resources.ts';
import { restFor } from '../engine/rest.ts';
import { addressKeeper } from './address-keeper.ts';
import { createClockResets } from './clock-resets.ts';
import { rangeConflict, rangeFull, unreachablePeers } from './conditions.ts';
import { type Dump, withRetained } from './config.ts';
import {
  ageClass,
  ageOf,
  type Contacts,
  isAwaited,
  isHurried,
  observe,
  planProbes,
  probed,
  unreachable,
} from './handshakes.ts';
import { addressInputs, type Node, nodeOf, partsRead, peerInputs } from './inputs.ts';
import { namesOf } from './node-names.ts';
import { rangeOverlap } from './overlaps.ts';
import { createOwnInterface } from './own-interface.ts';
import { createPathWatch } from './path-watch.ts';
import { type PlannedPeer, planPeers, type SeenPeer } from './peers.ts';
import { parseRange } from './range.ts';
import type { Wireguard } from './wireguard.ts';

const HURRIED_MS = 1_000;
/** A new node must reach one that was there before. */
const EXPECTANT_MS = 3_000;
/** While a peer does not answer, or paths wait to be measured. */
const WATCHFUL_MS = 20_000;
const CALM_MS = 60_000;
/** A timer may end a moment before its time, and the report must be due by then. */
const EARLY_MS = 5;
const FAILED_AGAIN_MS = 5_000;
/** How long the peers of an agent before us stay, while the cards are being found again. */
const START_MS = 60_000;
/** RFC 863: what is sent there has no meaning; it only makes WireGuard shake hands. */
const DISCARD_PORT = 9;

/**
 * @param wireguard for the interface of the settings
 * @param otherRanges networks that workloads take
 */
export function meshController(
  state: string,
  wireguard: (name: string) => Wireguard,
  otherRanges: (settings: Settings) => readonly OwnRange[] = () => [],
): Controller {
  const keeper = addressKeeper(state);
  const peering = createPeering(wireguard);
  return {
    name: 'mesh',
    inputs: ['facts', 'clusterKey', 'links', 'cards', 'gossip', 'registry', 'consensus'],
    outputs: ['mesh'],
    urgent: ['facts', 'clusterKey', 'links'],
    // Service addresses move with their holders.
    urgentIn: ({ get }) => (get('registry')?.holders ?? []).map(({ fence }) => fence).join(),
    reads: partsRead,
    async reconcile(view, signal) {
      const node = nodeOf(view);
      if (node === undefined) return {};
      const { mesh } = node.settings;
      const { claim, conditions: ofClaim } = await keeper.update(addressInputs(node, view));
      if (claim === undefined) return notReady(undefined, [...ofClaim, rangeFull(mesh.range)]);
      const { address } = claim;
      const links = view.get('links') ?? [];
      const conflict = rangeConflict(links, mesh.interface, parseRange(mesh.range), mesh.range);
      if (conflict !== undefined) return notReady(address, [...ofClaim, conflict]);
      const ranges = [meshRange(mesh.range), ...otherRanges(node.settings)];
      const conditions = [...ofClaim, ...rangeOverlap(links, gateway.routes(), mesh.interface, ranges)];
      if (!node.hasKey) return notReady(address, conditions);
      try {
        const outcome = await peering.pass(node, address, view, signal);
        return { ...outcome, conditions: [...conditions, ...(outcome.conditions ?? [])] };
      } catch (error) {
        // The next pass reads everything again.
        peering.forget();
        if (!(error instanceof AgentError) || isOnlyLate(error, view.get('mesh'), address)) throw error;
        return notReady(address, [...conditions, conditionOf(error)]);
      }
    },
    close: async () => peering.close(),
  };
}

/** Keeps the interface and its peers, once the node has an address. */
function createPeering(wireguard: (name: string) => Wireguard) {
  const startedMs = clock.monotonicMs();
  let contacts: Contacts = new Map();
  let wantedBefore: ReadonlyMap<string, string | undefined> = new Map();
  let nudge = () => {};
  const own = createOwnInterface(wireguard, () => nudge());
  let isMeasuring = false;
  const watch = createPathWatch();
  const resets = createClockResets();

  /** Plan, update WireGuard when needed, and probe silent peers. */
  async function peersFor(node: Node, address: string, view: View, signal: AbortSignal) {
    const { mesh, consensus } = node.settings;
    const nowMs = clock.monotonicMs();
    const inputs = peerInputs(node, address, view);
    const { dump, removed } = await resets.apply(
      inputs.cards,
      await own.report(node, address, watch.mtu(mesh.mtu), signal),
      (all, kept) => own.configure(node, all, kept, nowMs, signal),
    );
    contacts = observe(contacts, dump.peers, nowMs, clock.wallClock().getTime() / 1000);
    const peers = planPeers({ ...inputs, seen: seenIn(dump, contacts, nowMs), wantedBefore, nowMs });
    const isStarting = nowMs - startedMs < START_MS;
    const forgotten = new Set(inputs.cards.map(({ card }) => card.meshKey));
    const retains = isStarting || view.get('cards') === undefined;
    const hurriedMs = isStarting ? HURRIED_MS : EXPECTANT_MS;
    const due = dueProbes(peers, removed, contacts, nowMs);
    const next = probed(contacts, due, nowMs);
    const calmMs = isMeasuring || retains || isAwaited(peers, next, nowMs) ? WATCHFUL_MS : CALM_MS;
    const pauseMs = isHurried(peers, contacts, nowMs) ? hurriedMs : calmMs;
    const configured = retains ? withRetained(peers, dump, forgotten) : peers;
    const untilMs = await own.configure(
      node,
      dump,
      configured,
      nowMs + clock.coalesced(pauseMs, nowMs) - EARLY_MS,
      signal,
    );
    wantedBefore = new Map(peers.map(({ id, wanted }) => [id, wanted]));
    await udpSend.sendToEach(
      due.map((peer) => ({ address: peer.address, port: DISCARD_PORT })),
      '',
    );
    contacts = next;
    const ports = new Map(inputs.cards.map(({ card }) => [card.id, card.ports.etcd]));
    isMeasuring = await watch.update({
      address,
      port: consensus.client_port,
      portOf: (id) => ports.get(id),
      ...{ peers, contacts, nowMs },
      most: mesh.mtu,
      onNews: view.nudge,
    });
    return { peers, againMs: Math.max(0, untilMs + EARLY_MS - clock.monotonicMs()), nowMs };
  }

  async function pass(node: Node, address: string, view: View, signal: AbortSignal): Promise<Outcome> {
    nudge = view.nudge;
    const { peers, againMs, nowMs } = await peersFor(node, address, view, signal);
    const names = namesFor(node, view);
    const nameOf = (id: string) => names.get(id) ?? id;
    return {
      outputs: {
        mesh: {
          ...{ ready: true, driver: own.made()?.driver, address, mtu: own.made()?.mtu },
          peers: describe(peers, view.get('mesh')?.peers ?? [], contacts, nameOf, nowMs),
        },
      },
      conditions: [
        ...unreachablePeers(unreachable(peers, contacts, own.reportedMs()), nameOf),
        ...watch.conditions(peers, nameOf),
      ],
      againMs,
      restMs: restFor(peers.length),
    };
  }

  return {
    pass,
    forget: own.forget,
    close() {
      watch.close();
      own.close();
    },
  };
}

/**
 * A program that is late on a busy machine says nothing about an interface that was up, and without the mesh etcd and the
 * roles stop. A pass that throws leaves the last output.
 */
function isOnlyLate(error: AgentError, before: Mesh | undefined, address: string): boolean {
  return error.code === 'program.timeout' && before?.ready === true && before.address === address;
}

function seenIn(dump: Dump, contacts: Contacts, nowMs: number): ReadonlyMap<string, SeenPeer> {
  return new Map(
    dump.peers.map(({ publicKey, endpoint }) => [
      publicKey,
      { endpoint, handshakeAge: ageOf(contacts.get(publicKey), nowMs) },
    ]),
  );
}

function namesFor({ identity, settings }: Node, view: View): ReadonlyMap<string, string> {
  const own = { id: identity.id, name: nodeName(settings.name, network.hostname(), shortHash(identity)) };
  return namesOf(own, view.get('cards') ?? [], view.get('registry'));
}

function notReady(address: string | undefined, conditions: readonly FoundCondition[]): Outcome {
  const mesh: Mesh = { ready: false, driver: undefined, address, peers: [] };
  return { outputs: { mesh }, conditions, againMs: FAILED_AGAIN_MS };
}

/** A peer that is as it was stays the same object, which readers then need not compare. */
function describe(
  peers: readonly PlannedPeer[],
  before: readonly MeshPeer[],
  contacts: Contacts,
  nameOf: (id: string) => string,
  nowMs: number,
): MeshPeer[] {
  const known = new Map(before.map((peer) => [peer.id, peer]));
  return peers.map(({ id, address, endpoint, publicKey }) => {
    const [old, name, handshakeAge] = [known.get(id), nameOf(id), ageClass(contacts.get(publicKey), nowMs)];
    const isSame = old?.name === name && old.address === address && old.endpoint === endpoint;
    return isSame && old.handshakeAge === handshakeAge ? old : { id, name, address, endpoint, handshakeAge };
  });
}

/** With whom WireGuard is to shake hands. @param removed public keys of peers that were added again */
function dueProbes(
  peers: readonly PlannedPeer[],
  removed: ReadonlySet<string>,
  contacts: Contacts,
  nowMs: number,
): PlannedPeer[] {
  // A removed peer still uses its old session, until a handshake from here replaces it.
  const reset = peers.filter(({ publicKey }) => removed.has(publicKey));
  return [...new Set([...reset, ...planProbes(peers, contacts, nowMs)])];
}
