import { randomBytes } from 'node:crypto';
import * as path from 'node:path';
import { clock, machineIds } from '../../base/host.ts';
import { lastResult } from '../../base/last-result.ts';
import type { Log } from '../../base/log.ts';
import type { Paths } from '../../base/paths.ts';
import type { SignedCard } from '../../base/records/signed-card.ts';
import { keysInUse } from '../../node/identity/key-uses.ts';
import { machineOf } from '../../node/identity/machine.ts';
import { inTime } from '../../node/identity/retired-keys.ts';
import type { Controller, Outcome, View } from '../engine/controller.ts';
import type { KnownCard } from '../engine/resources.ts';
import { selfIn } from '../engine/self.ts';
import type { Registry } from '../registry/registry.ts';
import { type AddressesHeard, createAddressesHeard } from './addresses-heard.ts';
import { beaconController } from './beacon-controller.ts';
import { renewMac } from './card.ts';
import { createCards } from './cards.ts';
import { createPeerChannel, type PeerChannel } from './channel/channel.ts';
import type { ChannelSelf, Transport } from './channel/types.ts';
import { createRumours } from './clone-reports.ts';
import { type Clones, createClones } from './clones.ts';
import { createKeyring, type DiscoveryKey } from './cluster-keys.ts';
import { invalidKeyController } from './invalid-key.ts';
import { linksController } from './links.ts';
import { createLiveness } from './liveness.ts';
import { ownCardController } from './own-card.ts';
import { createOwnPast, type OwnPast } from './own-past.ts';
import { createRefusals, type Refusals } from './refusals.ts';
import type { readVersions } from './versions.ts';

interface DiscoveryDeps {
  readonly paths: Paths;
  readonly log: Log;
  /** Monotonic ms. */
  readonly now?: () => number;
  readonly wallClock?: () => Date;
  /** In [0, 1), to spread load. */
  readonly random?: () => number;
  /** Of this run of the agent, 16 hexadecimal digits. */
  readonly instance?: string;
  /** Machines to ask besides those of the settings, as an operator told this node. */
  readonly moreJoins?: () => readonly string[];
  /**
   * True while the node does not participate (it left, or is being reset): it is then silent. Not for a clone, which
   * must keep checking whether the other machine is still there.
   */
  readonly silent?: () => boolean;
  /** How long to wait for an answer before the card on this disk is believed to be the newest. */
  readonly graceMs?: () => number;
  /** {@link Discovery.refusals} has a new entry. */
  readonly onRefusal?: () => void;
  /** In place of the machine's, where many nodes share a process. */
  readonly transport?: Transport;
  readonly versions?: typeof readVersions;
}

export interface Discovery {
  /** In an order in which their inputs come first. */
  readonly controllers: readonly Controller[];
  /** Other stages register their requests here, and call peers. */
  readonly channel: PeerChannel;
  /** Who was refused lately, for status. */
  readonly refusals: Refusals;
  /** Places that call out under a key that we do not hold. */
  readonly addressesHeard: AddressesHeard;
  /** Whether this machine must stay out of the cluster, because another one has its identity. */
  readonly clones: Clones;
  /** Whether other nodes know a newer past of this one than its disk. */
  readonly past: OwnPast;
  readonly forgetCards: () => void;
  readonly instance: string;
}

/** For the end of a clone's wait. */
const LOOK_MS = 5_000;
const GRACE_MS = 10_000;

/** Everything by which nodes find and recognise each other, ready to be run by the engine. */
export function createDiscovery(deps: DiscoveryDeps): Discovery {
  const { paths, log } = deps;
  const now = deps.now ?? clock.monotonicMs;
  const wallClock = deps.wallClock ?? clock.wallClock;
  const random = deps.random ?? Math.random;
  const instance = deps.instance ?? randomBytes(8).toString('hex');
  const refusals = createRefusals({ log, now, wallClock, onNew: deps.onRefusal });
  const clones = createClones({ instance, file: path.join(paths.state, 'duplicate.json'), log, now });
  const addressesHeard = createAddressesHeard(now, random);
  const keyring = createKeyring();
  const addressesOf = lastResult(addressesOn);
  const last: LastPass = { voters: [], port: 0 };
  const keys = (view: View): readonly DiscoveryKey[] => {
    const key = view.get('clusterKey');
    return key === undefined || deps.silent?.() ? [] : keyring(keysInUse(key));
  };
  const self = () => selfNow(last, keys, wallClock());
  const channel: PeerChannel = createPeerChannel({
    log,
    refusals,
    self,
    standing: clones.standing,
    metOurself: clones.met,
    toldDuplicate: (address, by) => rumours.heard(address, by),
    admit: (peer) => cards.admit(peer),
    isKnown: (address) => addressesOf(last.current?.get('cards')).has(address),
    transport: deps.transport,
  });
  const rumours = createRumours({
    now,
    voters: () => last.voters,
    look: (address) => void channel.call({ address, port: last.port }, 'card', {}),
    believed: clones.told,
  });
  const liveness = createLiveness(() => channel);
  let pastChanged = () => {};
  const cards = createCards({
    stateFolder: paths.state,
    log,
    now,
    random,
    channel,
    self,
    liveness,
    refusals,
    onPast: () => pastChanged(),
  });
  const past = createOwnPast();
  const ownCard = ownCardController({
    stateFolder: paths.state,
    configFolder: path.dirname(paths.config),
    versions: deps.versions,
    hostKeyFile: paths.hostKey,
    log,
    now,
    keys,
    seenSequence: cards.ownSequence,
    past,
    machine: async () => machineOf(await machineIds(paths.state)),
    asked: () => ({ ...cards.asked(), graceMs: deps.graceMs?.() ?? GRACE_MS }),
    subscribe(changed) {
      pastChanged = changed;
    },
  });
  return {
    controllers: [
      linksController(),
      clonesController(clones),
      channelController(channel, keys, last),
      beaconController({
        log,
        now,
        random,
        instance,
        refusals,
        addressesHeard,
        keys,
        moreJoins: deps.moreJoins,
      }),
      invalidKeyController(),
      ownCard,
      cards.controller,
    ],
    channel,
    refusals,
    addressesHeard,
    clones,
    past,
    forgetCards: cards.forget,
    instance,
  };
}

/** What the channel needs between passes. Only its controller writes it. */
interface LastPass {
  current?: View;
  seen?: ChannelSelf | undefined;
  voters: readonly string[];
  port: number;
}

/** With the keys as of now, not of the last pass: a rotation continues when the resource has them. */
function selfNow(
  { seen, current }: LastPass,
  keys: (view: View) => readonly DiscoveryKey[],
  now: Date,
): ChannelSelf | undefined {
  if (seen === undefined || current === undefined) return undefined;
  const [newest, ...others] = keys(current);
  if (newest === undefined) return { ...seen, keys: [] };
  const card = seen.card && renewMac(seen.card, newest.card);
  const retired = [...inTime(current.get('clusterKey')?.previous ?? [], now), ...(seen.retired ?? [])];
  return { ...seen, card, keys: [newest, ...others], retired };
}

/** Keeps the channel listening while the node has an identity, a port and a key. */
function channelController(
  channel: PeerChannel,
  keys: (view: View) => readonly DiscoveryKey[],
  last: LastPass,
): Controller {
  return {
    name: 'peer-channel',
    inputs: ['facts', 'clusterKey', 'ownCard', 'registry', 'consensus'],
    outputs: [],
    whileHalted: true,
    reads: ({ get }) => {
      const { tokens, admission, evicted } = get('registry') ?? {};
      return [
        get('facts'),
        get('clusterKey'),
        get('ownCard'),
        tokens,
        admission,
        evicted,
        get('consensus')?.lastVoters,
      ];
    },
    async reconcile(view): Promise<Outcome> {
      last.current = view;
      last.seen = selfFrom(view, keys(view));
      const wanted = view.get('facts')?.settings.settings?.discovery.port;
      last.voters = view.get('consensus')?.lastVoters ?? last.voters;
      if (last.seen === undefined || wanted === undefined || last.seen.keys.length === 0) {
        await channel.stop();
        return {};
      }
      last.port = wanted;
      await channel.start(last.port);
      return {};
    },
    close: () => channel.stop(),
  };
}

/** Tells how long we have been a member, keeps the verdict over a restart, and shows it. */
function clonesController(clones: Clones): Controller {
  let loaded = false;
  return {
    name: 'clones',
    inputs: ['consensus'],
    outputs: [],
    whileHalted: true,
    async reconcile(view): Promise<Outcome> {
      clones.onChange(view.nudge);
      if (!loaded) await clones.load();
      loaded = true;
      clones.setMember((view.get('consensus')?.place ?? 'none') !== 'none' && !clones.isClone());
      await clones.save();
      return clones.isClone() ? { conditions: clones.conditions(), againMs: LOOK_MS } : {};
    },
  };
}

/** Of the nodes whose cards we have. */
function addressesOn(cards: readonly KnownCard[] | undefined): ReadonlySet<string> {
  return new Set(cards?.flatMap(({ card, address = '' }) => [...card.addresses, address]));
}

function selfFrom(view: View, keys: readonly DiscoveryKey[]): ChannelSelf | undefined {
  const self = selfIn(view);
  if (self === undefined) return undefined;
  const registry = view.get('registry');
  const card: SignedCard | undefined = view.get('ownCard');
  return {
    identity: self.identity,
    card,
    keys,
    tokens: tokensOf(registry),
    retired: registry?.admission?.seeds.map((it) => ({ ...it, channel: Buffer.from(it.channel, 'base64') })),
    evicted: new Set(registry?.evicted ?? []),
    range: self.settings.mesh.range,
  };
}

/** Also expired or used-up tokens: the answer then says so, better than TLS could. */
function tokensOf(registry: Registry | undefined): ChannelSelf['tokens'] {
  return (registry?.tokens ?? []).map(({ id, key }) => ({ id, key: Buffer.from(key, 'base64') }));
}
