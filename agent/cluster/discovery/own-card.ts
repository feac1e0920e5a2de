import * as path from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { nodeName } from '../../base/config/name.ts';
import type { Settings } from '../../base/config/settings.ts';
import { AgentError } from '../../base/errors.ts';
import { files, network } from '../../base/host.ts';
import { lastResult } from '../../base/last-result.ts';
import type { Log } from '../../base/log.ts';
import type { Card } from '../../base/records/card.ts';
import type { SignedCard } from '../../base/records/signed-card.ts';
import { shortHash } from '../../node/identity/identity.ts';
import { wireguardKeys } from '../../node/identity/keys.ts';
import { isOther, loadMachine, type Machine, saveMachine } from '../../node/identity/machine.ts';
import { conditionOf } from '../../node/status/status.ts';
import type { Controller, Outcome, View } from '../engine/controller.ts';
import type { Link } from '../engine/resources.ts';
import { bootedAtMs, steadyBootedAt } from '../time/booted-at.ts';
import { CARD_BYTES, makeCard, parseCard } from './card.ts';
import type { DiscoveryKey } from './cluster-keys.ts';
import { readHostKey } from './host-key.ts';
import type { OwnPast, PastFacts } from './own-past.ts';
import { keepVersions, readVersions } from './versions.ts';

/** We wrote our own card: it needs no checks. */
export function ownCardOf(view: Pick<View, 'get'>): Card | undefined {
  const signed = view.get('ownCard');
  return (
    signed &&
    ownCards.getOrInsertComputed(signed, ({ body }) =>
      JSON.parse(Buffer.from(body, 'base64').toString('utf8')),
    )
  );
}

const ownCards = new WeakMap<SignedCard, Card>();

/** Of every node that this one knows, itself first. */
export function allCardsOf(view: Pick<View, 'get'>): readonly Card[] {
  const own = ownCardOf(view);
  const others = (view.get('cards') ?? []).map(({ card }) => card);
  return own === undefined ? others : [own, ...others];
}

interface OwnCardDeps {
  readonly stateFolder: string;
  readonly configFolder: string;
  readonly versions?: typeof readVersions | undefined;
  /** Of sshd, the public half. */
  readonly hostKeyFile: string;
  readonly log: Log;
  readonly now: () => number;
  /** Newest first; empty while there is none. */
  readonly keys: (view: View) => readonly DiscoveryKey[];
  /** The highest sequence of our own cards that others have shown us. */
  readonly seenSequence: () => number;
  readonly past: OwnPast;
  readonly machine: () => Promise<Machine>;
  readonly asked: () => Pick<PastFacts, 'answered' | 'known' | 'graceMs'>;
  /** Takes a function to call when `seenSequence` or `asked` has changed. */
  readonly subscribe?: (changed: () => void) => void;
}

/** For a clock that was set, a new host key or host name. */
const LOOK_MS = 10_000;
const AWAITED_MS = 250;
const DAY_MS = 86_400_000;
const MOST_ADDRESSES = 16;
/** The range of the mesh may have been changed since. */
const ANY_RANGE = '0.0.0.0/0';

/**
 * Writes `ownCard`. The last signed card is on disk, so that its sequence never goes back. A new one is signed with
 * the next sequence when its content has changed, in each run and each day: this reveals an older copy of the disk.
 * Until others have answered, and while they know a newer one, the stored card is shown unchanged: two copies of one
 * disk must not create the same next sequence, nor may the older copy overtake the newer one.
 */
export function ownCardController(deps: OwnCardDeps): Controller {
  const file = path.join(deps.stateFolder, 'own-card.json');
  let last: Card | undefined;
  let lastKnown = false;
  let machine: Machine = {};
  let lastMachine: Machine = {};
  let sinceMs: number | undefined;
  /** When the card was last made in this run. */
  let madeMs = Number.NEGATIVE_INFINITY;
  let signed: { readonly card: Card; readonly keyMark: string; readonly value: SignedCard } | undefined;
  const engines = keepVersions(() => (deps.versions ?? readVersions)(deps.configFolder), deps.now);
  const hostKeyAt = lastResult((_mark: string | undefined) => readHostKey(deps.hostKeyFile));
  return {
    name: 'own-card',
    inputs: ['facts', 'clusterKey', 'links', 'mesh', 'consensus'],
    outputs: ['ownCard'],
    whileHalted: true,
    reads: partsRead,
    subscribe: (changed) => deps.subscribe?.(changed),
    async reconcile(view): Promise<Outcome> {
      const facts = view.get('facts');
      const identity = facts?.identity;
      const settings = facts?.settings.settings;
      const meshAddress = view.get('mesh')?.address;
      const [key] = deps.keys(view);
      if (!identity || identity instanceof AgentError) return {};
      // The last card stays while this node has nothing newer to say: a halted node has no place in the mesh.
      const said = signed?.card.id === identity.id ? { outputs: { ownCard: signed.value } } : {};
      // While the mesh comes up.
      if (key !== undefined) engines.begin();
      if (!settings || !meshAddress || !key) return said;
      const versions = await engines.now();
      if (!lastKnown) {
        last = await readLast(file, deps.log);
        [machine, lastMachine] = [await deps.machine(), await loadMachine(deps.stateFolder)];
      }
      lastKnown = true;
      sinceMs ??= deps.now();
      const content: Omit<Card, 'sequence'> = {
        version: 1,
        id: identity.id,
        name: nodeName(settings.name, network.hostname(), shortHash(identity)),
        meshKey: wireguardKeys(identity.seed).publicKey.toString('base64'),
        meshAddress,
        addresses: lanAddresses(view.get('links') ?? [], meshAddress),
        ports: portsOf(settings),
        versions,
        genesis: view.get('consensus')?.genesis,
        bootedAt: steadyBootedAt(last?.bootedAt, bootedAtMs()),
        knowsCore: true,
        knowsQuietAcks: true,
        hostKey: await hostKeyAt(files.markOf(deps.hostKeyFile)),
      };
      const before = last?.id === identity.id ? last : undefined;
      const seen = deps.seenSequence();
      const waitedMs = deps.now() - sinceMs;
      const moved = isOther(lastMachine, machine);
      const past = deps.past.look({ disk: before?.sequence, seen, waitedMs, moved, ...deps.asked() });
      if (past === 'current') lastMachine = await saveMachine(deps.stateFolder, lastMachine, machine);
      const card =
        past !== 'current' && before !== undefined
          ? before
          : deps.now() - madeMs < DAY_MS
            ? nextCard(before, content, seen)
            : nextCard(undefined, content, Math.max(seen, before?.sequence ?? 0));
      const unsaved = card === last ? undefined : await save(card);
      // On a full disk the card that lies there still says who we are.
      const shown = unsaved === undefined ? card : before;
      if (shown === undefined) throw unsaved;
      if (signed?.card !== shown || signed.keyMark !== key.fingerprint) {
        signed = { card: shown, keyMark: key.fingerprint, value: makeCard(shown, identity, key.card) };
      }
      const againMs = past === 'awaited' || past === 'moved' ? AWAITED_MS : LOOK_MS;
      return {
        outputs: { ownCard: signed.value },
        conditions: unsaved === undefined ? [] : [conditionOf(unsaved)],
        againMs,
      };
    },
  };

  async function save(card: Card): Promise<AgentError | undefined> {
    try {
      await files.writeDurable(file, `${JSON.stringify(card)}\n`, 0o600);
    } catch (error) {
      if (error instanceof AgentError) return error;
      throw error;
    }
    last = card;
    madeMs = deps.now();
    return undefined;
  }
}

/**
 * The card to show: the last one while it says the same and nobody has seen a newer, else one with the next
 * sequence. After a restored backup others know a higher sequence than the disk: it is taken over. Pure.
 */
export function nextCard(last: Card | undefined, content: Omit<Card, 'sequence'>, seen: number): Card {
  if (last?.id === content.id && seen <= last.sequence) {
    const { sequence, ...said } = last;
    if (isDeepStrictEqual(plain(said), plain(content))) return last;
    return { ...content, sequence: sequence + 1 };
  }
  const before = last?.id === content.id ? last.sequence : 0;
  return { ...content, sequence: Math.min(Math.max(before, seen) + 1, Number.MAX_SAFE_INTEGER) };
}

function partsRead({ get }: Pick<View, 'get'>): readonly unknown[] {
  return [get('facts'), get('clusterKey'), get('links'), get('mesh')?.address, get('consensus')?.genesis];
}

function portsOf({ gossip, discovery, mesh, consensus }: Settings): Card['ports'] {
  return {
    gossip: gossip.port,
    peer: discovery.port,
    mesh: mesh.port,
    raft: consensus.peer_port,
    etcd: consensus.client_port,
  };
}

/** All addresses of all links, the first of each link before the second of any: the best first. Pure. */
function lanAddresses(links: readonly Link[], meshAddress: string): string[] {
  const deepest = Math.max(0, ...links.map(({ addresses }) => addresses.length));
  const found: string[] = [];
  for (let place = 0; place < deepest; place += 1) {
    for (const { addresses } of links) {
      const address = addresses[place]?.address;
      if (address !== undefined && address !== meshAddress) found.push(address);
    }
  }
  return [...new Set(found)].slice(0, MOST_ADDRESSES);
}

/** As JSON has it: a member that is undefined is none. */
function plain(value: unknown): unknown {
  return JSON.parse(JSON.stringify(value));
}

async function readLast(file: string, log: Log): Promise<Card | undefined> {
  // The next sequence is then learned from the others.
  const unread = (reason: string) =>
    log.warning("cannot read this node's last card; creating a new one", { reason });
  try {
    const found = await files.readLimited(file, CARD_BYTES + 1);
    if (found === undefined) return undefined;
    const { card, refused } = parseCard(found.bytes, ANY_RANGE);
    if (refused) unread(refused.reason);
    return card;
  } catch (error) {
    if (!(error instanceof AgentError)) throw error;
    unread(error.message);
    return undefined;
  }
}
