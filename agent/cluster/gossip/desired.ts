import { createHash } from 'node:crypto';
import type { Settings } from '../../base/config/settings.ts';
import type { SignedCard } from '../../base/records/signed-card.ts';
import { type ClusterKey, gossipKeys } from '../../node/identity/key-uses.ts';
import type { FoundCondition, View } from '../engine/controller.ts';
import type { Member } from '../engine/resources.ts';
import { selfIn } from '../engine/self.ts';
import { chooseAdvertise } from './advertise.ts';
import { noAddress } from './conditions.ts';
import type { SerfSettings } from './config.ts';
import type { JoinInput } from './joins.ts';

/** What Serf is to run with. */
export interface Wanted {
  /** Something that is not as it should be although Serf can run. */
  readonly warning?: FoundCondition | undefined;
  readonly settings: SerfSettings;
  /** 32 bytes each, the one to send with first. */
  readonly keys: readonly Uint8Array[];
}

/** Without one of these there is no gossip. */
interface Node {
  readonly id: string;
  readonly key: ClusterKey;
  readonly settings: Settings;
}

/** What is known of the Serf here. */
interface Known extends Pick<SerfSettings, 'rpcSecret' | 'files' | 'bind'> {
  readonly members: readonly Member[];
  readonly running: boolean;
  /** The address that it tells others. */
  readonly told: string | undefined;
}

/** Undefined when the node has no identity, key or settings: others say so. Pure. */
export function nodeIn(view: Pick<View, 'get'>): Node | undefined {
  const self = selfIn(view);
  const key = view.get('clusterKey');
  return self && key && { id: self.identity.id, key, settings: self.settings };
}

/** @returns why it cannot run, when there is no address to tell others. Pure. */
export function wishFor(
  { id, key, settings }: Node,
  view: Pick<View, 'get'>,
  { members, running, told, rpcSecret, files, bind }: Known,
  nowMs: number,
): Wanted | FoundCondition {
  const choice = chooseAdvertise({
    ownId: id,
    links: view.get('links') ?? [],
    contacts: view.get('contacts') ?? [],
    cards: view.get('cards') ?? [],
    // Without Serf the list never changes: the former identity of this machine would claim its address without end.
    members: running ? members : [],
    current: told,
    nowMs,
  });
  const wanted = (advertise: string): Wanted => ({
    settings: {
      ...{ rpcSecret, files, bind },
      id,
      advertise,
      port: settings.gossip.port,
      rpcPort: settings.gossip.rpc_port,
      tags: tagsOf(view.get('ownCard'), settings.discovery.port),
    },
    keys: gossipKeys(key),
  });
  if (choice.address !== undefined) return wanted(choice.address);
  const warning = noAddress(choice.claimed);
  // Without a cable, a running Serf continues unchanged: the address may return.
  return running && told !== undefined ? { ...wanted(told), warning } : warning;
}

/** The nodes that Serf may join, and where we are ourselves. Pure. */
export function joinInput(
  { id, port }: Pick<SerfSettings, 'id' | 'port'>,
  view: Pick<View, 'get'>,
): Pick<JoinInput, 'ownId' | 'own' | 'cards' | 'contacts'> {
  const links = view.get('links') ?? [];
  return {
    ownId: id,
    own: { addresses: links.flatMap(({ addresses }) => addresses.map(({ address }) => address)), port },
    cards: view.get('cards') ?? [],
    contacts: view.get('contacts') ?? [],
  };
}

/** The tags that others see: 512 bytes at most in all. Pure. */
function tagsOf(ownCard: SignedCard | undefined, peerPort: number): Record<string, string> {
  const peer = String(peerPort);
  if (ownCard === undefined) return { peer };
  const hash = createHash('sha256').update(Buffer.from(ownCard.body, 'base64')).digest('hex');
  return { card: hash.slice(0, 16), peer };
}
