import { isOnLink } from '../../../settings/ip-address.ts';
import { inNetwork } from '../../../settings/ipv4.ts';
import type { LanHost } from '../../base/config/expose.ts';
import type { MulticastSpeaker } from '../../base/host/multicast-dns.ts';
import { clock, multicastDns } from '../../base/host.ts';
import type { Link } from '../engine/resources.ts';
import { BEACON_SERVICE, beaconFromText, beaconText } from './beacon.ts';
import { createBroadcaster, errnoOf, RETRY_MS } from './broadcaster.ts';
import { lackingIPv4, type Place, placesOf } from './lan-addresses.ts';

/** Sends and receives on every link: by mDNS, and by UDP broadcast where multicast is lost; IPv6 has only mDNS. */
export interface Speakers {
  /** Open what is missing, close what belongs to an address that is gone. Never throws. */
  setLinks(links: readonly Link[], port: number): Promise<void>;
  /** Send the beacon on all links by both ways. */
  send(bytes: Buffer): Promise<void>;
  /** Ask all nodes on all links for their beacons. */
  query(): Promise<void>;
  /** Links on which nothing could be sent by any way, with the reasons. */
  silent(): readonly { readonly link: string; readonly reason: string }[];
  close(): void;
}

interface SpeakerDeps {
  /**
   * @param link on which it came, when that is known
   * @returns whether it came from another node of our cluster
   */
  readonly onBeacon: (bytes: Buffer, from: string, link: string | undefined) => boolean;
  /** Someone asks: the answer goes out by mDNS on that link. */
  readonly answer: () => Buffer | undefined;
  /** Under which clients on the LAN look for any of the nodes. */
  readonly host: () => LanHost | undefined;
  /** How many others would answer too. */
  readonly neighbours: () => number;
  readonly instance: string;
  readonly now: () => number;
}

interface Voice extends Place {
  speaker: MulticastSpeaker | undefined;
  multicastError: string | undefined;
  broadcastError: string | undefined;
  retryMs: number;
  answeredMs: number;
  /** Beacons of our cluster that came by mDNS. */
  heard: number;
}

/** Questions may come often; an answer is for all who listen (RFC 6762 section 6: once a second). */
const ANSWER_MS = 1_000;
/** Answers are spread over so long, and so much longer for each node that has one. */
const DELAY_MS = 100;
const DELAY_EACH_MS = 10;
/** The asker needs only a few answers: a node that has heard this many others stays silent. */
const ENOUGH = 3;

export function createSpeakers(deps: SpeakerDeps): Speakers {
  const { now } = deps;
  const voices = new Map<string, Voice>();
  let lacking: ReadonlyMap<string, number> = new Map();
  const ending = new AbortController();

  const linkOf = (from: string) =>
    [...voices.values()].find(({ address, prefix }) => inNetwork(from, address, prefix))?.link;
  const hear = (bytes: Buffer, from: string, link = linkOf(from)) => deps.onBeacon(bytes, from, link);
  const broadcaster = createBroadcaster(now, (bytes, from) => void hear(bytes, from));
  const announce = async (voice: Voice, bytes: Buffer) => {
    const record = { service: BEACON_SERVICE, instance: deps.instance, text: beaconText(bytes) };
    if (voice.speaker) voice.multicastError = await voice.speaker.announce(record);
  };
  const answer = async (voice: Voice): Promise<void> => {
    if (now() - voice.answeredMs < ANSWER_MS) return;
    voice.answeredMs = now();
    const before = voice.heard;
    const spreadMs = DELAY_MS + DELAY_EACH_MS * deps.neighbours();
    await clock.pause(Math.random() * spreadMs, ending.signal);
    const bytes = ending.signal.aborted || voice.heard - before >= ENOUGH ? undefined : deps.answer();
    if (bytes !== undefined) await announce(voice, bytes);
  };

  const openMulticast = async (voice: Voice) => {
    if (voice.speaker !== undefined || now() < voice.retryMs) return;
    voice.retryMs = now() + RETRY_MS;
    try {
      const speaker = await multicastDns.openMulticast({
        service: BEACON_SERVICE,
        address: voice.address,
        link: voice.link,
        onText: (text, from) => {
          const bytes = beaconFromText(text);
          const link = from.includes(':') ? voice.link : undefined;
          if (bytes !== undefined && hear(bytes, from, link)) voice.heard += 1;
        },
        onQuery: () => void answer(voice),
        host: () => hostAt(voice, deps.host()),
        onError: (errno) => {
          voice.speaker = undefined;
          voice.multicastError = errno;
        },
      });
      if (ending.signal.aborted || voices.get(keyOf(voice)) !== voice) speaker.close();
      else voice.speaker = speaker;
      voice.multicastError = undefined;
    } catch (error) {
      voice.multicastError = errnoOf(error);
    }
  };

  return {
    async setLinks(links, port) {
      const nowMs = now();
      lacking = lackingIPv4(links, lacking, nowMs);
      const wanted = new Map(placesOf(links, lacking, nowMs).map((place) => [keyOf(place), place]));
      for (const [key, voice] of voices) {
        if (wanted.has(key)) continue;
        voice.speaker?.close();
        voices.delete(key);
      }
      for (const [key, place] of wanted) if (!voices.has(key)) voices.set(key, voiceAt(place));
      await broadcaster.listen(port);
      for (const voice of voices.values()) await openMulticast(voice);
    },
    async send(bytes) {
      for (const voice of voices.values()) {
        await announce(voice, bytes);
        voice.broadcastError =
          voice.broadcast === undefined
            ? `${voice.address.includes(':') ? 'IPv6' : 'its network'} has no broadcast address`
            : await broadcaster.send(bytes, voice.broadcast);
      }
    },
    async query() {
      for (const voice of voices.values()) {
        if (voice.speaker) voice.multicastError = await voice.speaker.query();
      }
    },
    silent: () =>
      [...voices.values()].flatMap(({ link, multicastError, broadcastError }) =>
        multicastError === undefined || broadcastError === undefined
          ? []
          : [{ link, reason: `multicast: ${multicastError}; broadcast: ${broadcastError}` }],
      ),
    close() {
      ending.abort();
      for (const { speaker } of voices.values()) speaker?.close();
      voices.clear();
      broadcaster.close();
    },
  };
}

/** The shared address counts only on its own network. */
function hostAt({ address: own, prefix }: Place, host: LanHost | undefined) {
  if (host === undefined) return undefined;
  const { name, address = own } = host;
  return { name, address: isOnLink(address, { address: own, prefix }) ? address : own };
}

function voiceAt(place: Place): Voice {
  return {
    ...place,
    speaker: undefined,
    multicastError: undefined,
    broadcastError: undefined,
    retryMs: Number.NEGATIVE_INFINITY,
    answeredMs: Number.NEGATIVE_INFINITY,
    heard: 0,
  };
}

function keyOf({ link, address, prefix }: Place): string {
  return `${link} ${address}/${prefix}`;
}
