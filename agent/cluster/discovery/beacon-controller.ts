import { type LanHost, lanHost } from '../../base/config/expose.ts';
import { dns } from '../../base/host.ts';
import { lastResult } from '../../base/last-result.ts';
import type { Log } from '../../base/log.ts';
import type { Controller, FoundCondition, Outcome, View } from '../engine/controller.ts';
import type { Contact, Member } from '../engine/resources.ts';
import { restFor } from '../engine/rest.ts';
import { selfIn } from '../engine/self.ts';
import type { AddressesHeard } from './addresses-heard.ts';
import { announcementOf, judgeBeacon } from './announcement.ts';
import { beat, type Rhythm, startRhythm } from './beacon-schedule.ts';
import { createSpeakers, type Speakers } from './beacon-sockets.ts';
import type { DiscoveryKey } from './cluster-keys.ts';
import {
  ageContacts,
  type Contacts,
  isNews,
  isRepeated,
  type Living,
  NO_CONTACTS,
  noteContact,
  publish,
  tableOf,
} from './contacts.ts';
import { createJoinLists } from './join-lists.ts';
import { type Join, joinsOf, type Resolver } from './joins.ts';
import type { Refusals } from './refusals.ts';

interface BeaconDeps {
  readonly log: Log;
  readonly now: () => number;
  readonly random: () => number;
  readonly instance: string;
  readonly refusals: Refusals;
  /** Receives the addresses that announce themselves with another key. */
  readonly addressesHeard?: AddressesHeard | undefined;
  /** Newest first. */
  readonly keys: (view: View) => readonly DiscoveryKey[];
  readonly resolver?: Resolver;
  /** Machines to ask besides those of the settings. */
  readonly moreJoins?: (() => readonly string[]) | undefined;
}

/**
 * Writes `contacts`: announces this node on every link, listens to others, and resolves the static and DNS join lists
 * repeatedly. Nothing heard here is trusted beyond "look there".
 */
export function beaconController(deps: BeaconDeps): Controller {
  const { now, random, refusals, instance } = deps;
  let table: Contacts = NO_CONTACTS;
  let shown: readonly Contact[] = [];
  let keys: readonly DiscoveryKey[] = [];
  let payload: Buffer | undefined;
  let genesis: string | undefined;
  let living: Living = new Map();
  let host: LanHost | undefined;
  let rhythm: Rhythm | undefined;
  let nudge = () => {};
  let changed = () => nudge();
  const shownTable = lastResult(tableOf);
  let speakers: Speakers | undefined;

  const judge = createJudge(instance);

  const note = (contact: Contact) => {
    if (isRepeated(table, contact)) return;
    table = noteContact(table, contact);
    if (isNews(shownTable(shown), contact, living)) changed();
  };
  /** @returns whether it came from another node of our cluster */
  const onBeacon = (bytes: Buffer, address: string, link: string | undefined): boolean => {
    const { hint, refused, beacon } = judge(bytes.toString('latin1'), keys);
    if (hint) deps.addressesHeard?.note({ address, port: hint.peerPort, fingerprint: hint.fingerprint });
    if (refused) refusals.record(address, refused.code, refused.reason);
    if (beacon === undefined) return false;
    const { id, peerPort } = beacon;
    note({ address, peerPort, via: 'beacon', id, link, heardMs: now() });
    return genesis !== undefined && beacon.genesis === genesis;
  };
  const joinLists = createJoinLists({
    ...{ resolver: deps.resolver ?? dns, now, random, found: note },
    ended: () => nudge(),
  });

  return {
    name: 'beacon',
    inputs: ['facts', 'clusterKey', 'links', 'gossip', 'consensus'],
    outputs: ['contacts'],
    whileHalted: true,
    urgent: ['facts', 'clusterKey', 'links'],
    reads: ({ get }) => {
      const { genesis, confirmed } = get('consensus') ?? {};
      return [get('facts'), get('clusterKey'), get('links'), get('gossip'), genesis?.uuid, confirmed];
    },
    subscribe(call) {
      changed = call;
    },
    async reconcile(view): Promise<Outcome> {
      nudge = view.nudge;
      const self = selfIn(view);
      const { token, refusedKey } = view.get('facts') ?? {};
      keys = deps.keys(view);
      const key = keys[0]?.beacon;
      payload = undefined;
      const listens = [key, token, refusedKey].some((one) => one !== undefined);
      if (self === undefined || !listens) return {};
      const { settings } = self;
      const { id } = self.identity;
      genesis = view.get('consensus')?.genesis?.uuid;
      host = lanHost(settings);
      payload = announcementOf({ id, instance, settings, genesis, key, refusedKey });
      speakers ??= createSpeakers({
        ...{ onBeacon, instance, now },
        answer: () => payload,
        host: () => host,
        neighbours: () => living.size,
      });
      const links = view.get('links') ?? [];
      await speakers.setLinks(links, settings.discovery.port);
      living = livingAmong(view.get('gossip')?.members ?? [], id);
      const alive = living.size;
      const nowMs = now();
      const settled = view.get('consensus')?.confirmed === true;
      const due = beat(rhythm ?? startRhythm(nowMs), { alive, settled, nowMs, random: random() });
      rhythm = due.next;
      if (due.beacon && payload !== undefined) await speakers.send(payload);
      if (due.query) await speakers.query();

      const join = [...settings.discovery.join, ...(deps.moreJoins?.() ?? [])];
      const joins = joinsOf({ ...settings.discovery, join }, settings.gossip.port);
      joinLists.look(joins);
      table = ageContacts(table, now(), living);
      shown = publish(table, shown, living);
      const conditions =
        alive > 0 ? [] : [...unresolved(joinLists.failures()), ...mute(links.length, joins, speakers)];
      const againMs = Math.min(due.againMs, joinLists.pauseMs());
      return { outputs: { contacts: shown }, conditions, againMs, restMs: restFor(table.size) };
    },
    async close() {
      speakers?.close();
      speakers = undefined;
    },
  };
}

/** Most beacons come twice, by mDNS and by broadcast: the second is not verified again. */
function createJudge(instance: string) {
  return lastResult((bytes: string, keys: readonly DiscoveryKey[]) => {
    const ours = keys.map(({ beacon }) => beacon);
    return judgeBeacon(Buffer.from(bytes, 'latin1'), ours, instance);
  });
}

function livingAmong(members: readonly Member[], self: string): Living {
  const others = members.filter(({ id, status }) => status === 'alive' && id !== self);
  return new Map(others.map(({ id, address }) => [id, address]));
}

function unresolved(failures: readonly string[]): FoundCondition[] {
  if (failures.length === 0) return [];
  return [
    {
      code: 'discovery.unresolved',
      state: 'waiting',
      summary: 'waiting for DNS: cannot resolve any machine to join',
      evidence: failures.join('\n'),
      endedBy: 'correct discovery.join or discovery.dns, or repair the name server (resolvectl query NAME)',
    },
  ];
}

/** Only when every link is mute: one that works is enough to be found. */
function mute(links: number, joins: readonly Join[], speakers: Speakers): FoundCondition[] {
  const silent = speakers.silent();
  if (links === 0 || joins.length > 0 || new Set(silent.map(({ link }) => link)).size < links) return [];
  return [
    {
      code: 'discovery.multicast',
      state: 'waiting',
      summary: 'cannot announce this node: multicast and broadcast both failed',
      evidence: silent.map(({ link, reason }) => `${link}: ${reason}`).join('\n'),
      endedBy:
        'allow outgoing UDP 5353 and discovery.port in the firewall, or list machines in discovery.join',
    },
  ];
}
