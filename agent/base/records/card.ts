/** What a node says of itself, and of its cluster. `discovery/card.ts` signs and verifies it. */
import * as z from 'zod';
import { LABEL } from '../config/settings.ts';
import { nodeId } from './records.ts';

export type Card = Readonly<z.infer<typeof cardSchema>>;
export type Genesis = z.infer<typeof genesisSchema>;

export const MOST_ANCESTORS = 16;

export const uuidSchema = z.string().regex(/^[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}$/);
export const expectSchema = z.int().min(1).max(1000);

/** The first two words of sshd's public host key: type and base64 of it. The image makes no other type. */
export const hostKey = z.string().regex(/^ssh-ed25519 [A-Za-z0-9+/]{68}$/);

/** The genesis record of a cluster, distributed with the cards. */
export const genesisSchema = z.object({
  /** Random; etcd's initial cluster token. */
  uuid: uuidSchema,
  founder: nodeId,
  /** The size that the founder waited for, when one was set. */
  expect: expectSchema.optional(),
  /** Clusters that this one was recovered from, the latest first. */
  ancestors: z.array(uuidSchema).max(MOST_ANCESTORS).readonly().optional(),
  /** Ed25519 by the founder over the other fields, base64. */
  signature: z.string().max(88),
});

const port = z.int().min(1).max(65535);
const version = z.string().regex(/^[\w.+:~-]{1,64}$/);

/** What else a card says is of a newer agent, and is covered by the signature: it is passed on unread. */
export const cardSchema = z.object({
  version: z.literal(1).default(1),
  /** base58 of the Ed25519 public key. */
  id: nodeId,
  name: z.string().regex(LABEL),
  /** Greater in each newer card of the same node; kept on disk, never from the clock alone. */
  sequence: z.int().min(1),
  /** base64 of the WireGuard public key. */
  meshKey: z.string().length(44),
  /** The mesh address that the node claims. */
  meshAddress: z.string().max(15),
  /** LAN addresses, best first, without the mesh's. */
  addresses: z.array(z.string().max(45)).max(16).readonly(),
  ports: z.object({ gossip: port, peer: port, mesh: port, raft: port, etcd: port }),
  versions: z.object({ agent: version, image: version, serf: version, etcd: version }),
  /** The cluster that the node has joined or founded; absent before. */
  genesis: genesisSchema.optional(),
  /** Seconds since 1970 at which the machine started, by its clock of now: it changes when that clock is set. */
  bootedAt: z.int().optional().catch(undefined),
  /** Its agent can be a core node or a worker of a closed cluster. */
  knowsCore: z.literal(true).optional().catch(undefined),
  /** Its agent reads and relays `KEYS.quietAck`. */
  knowsQuietAcks: z.literal(true).optional().catch(undefined),
  /** Absent without an sshd. */
  hostKey: hostKey.optional().catch(undefined),
});
