import type { StepName } from '../../base/config/settings.ts';
import type { Card, Genesis } from '../../base/records/card.ts';
import type { SignedCard } from '../../base/records/signed-card.ts';
import type { ClusterKey } from '../../node/identity/key-uses.ts';
import type { Facts } from '../../node/status/facts.ts';
import type { Registry } from '../registry/registry.ts';
import type { Lateness } from '../timers/choose.ts';

/**
 * The shared state of the agent, as named values. Each has one controller that writes it; others read it and run
 * again when it changes. The values are plain and never modified: a controller returns new ones.
 */
export interface Resources {
  /** What the inputs of the node said: identity, cluster key, settings. */
  facts: Facts;
  /** The cluster key in use, and the other one during a rotation. Writer: `cluster-key`. */
  clusterKey: ClusterKey;
  /** The network interfaces that lead to a LAN. Writer: `links`. */
  links: readonly Link[];
  /** Where nodes of our cluster were heard or are said to be. Writer: `beacon`. */
  contacts: readonly Contact[];
  /** Our own card as others get it. Writer: `own-card`. */
  ownCard: SignedCard;
  /** The verified cards of other nodes. Writer: `cards`. */
  cards: readonly KnownCard[];
  /** What Serf says. Writer: `gossip`. */
  gossip: Gossip;
  /** Our place in the mesh, and whom we may reach there. Writer: `mesh`. */
  mesh: Mesh;
  /** Raft: whether there is a cluster, and what we are in it. Writer: `consensus`. */
  consensus: Consensus;
  /** The pace of this node. Writer: `timers`. */
  timers: Timers;
  /** Whether this machine's clock is the cluster's; absent until a majority of the voters has answered. Writer: `clocks`. */
  clockAgrees: boolean;
  /** The cluster's state in etcd, as last seen by watch. Writer: `registry`. */
  registry: Registry;
  /** Ids of the core nodes, sorted; absent in a cluster that does not tell them from workers. Writer: `core`. */
  core: readonly string[];
  /** The system has the accounts of the registry; absent before, and in a cluster without any. */
  userdb: 'written';
  /** The roles that run here or elsewhere. Writer: `roles`. */
  roles: readonly RoleState[];
  /** What runs on every node, as it is here. Writer: `workloads`. */
  workloads: readonly NodeWorkloadState[];
}

export interface Link {
  readonly name: string;
  /** The kernel's number of the interface. */
  readonly index: number;
  readonly mac: string;
  readonly addresses: readonly LinkAddress[];
  readonly multicast: boolean;
}

export interface LinkAddress {
  readonly family: 'IPv4' | 'IPv6';
  readonly address: string;
  /** Bits of the network. */
  readonly prefix: number;
  readonly broadcast?: string | undefined;
}

export interface Contact {
  /** An IP address. */
  readonly address: string;
  /** TCP port of the peer channel. */
  readonly peerPort: number;
  readonly via: 'beacon' | 'join' | 'dns' | 'gossip';
  /** Node id, when the contact said it (not yet verified). */
  readonly id?: string | undefined;
  /** Name of the link that it was heard on. */
  readonly link?: string | undefined;
  /** Monotonic ms when it was last heard, resolved or told. */
  readonly heardMs: number;
}

export interface KnownCard {
  readonly card: Card;
  readonly signed: SignedCard;
  /** First 16 hexadecimal digits of SHA-256 of the card's bytes, as in Serf's tag `card`. */
  readonly hash: string;
  /** The address at which the node proved to be this one, by the peer channel; absent for a relayed card. */
  readonly address?: string | undefined;
  /** Monotonic ms of the last proof of presence over the peer channel; absent for a relayed card. */
  readonly provenMs?: number | undefined;
}

export interface Gossip {
  readonly running: boolean;
  /** Empty until Serf answers. Ourselves are among them. */
  readonly members: readonly Member[];
  /** The address that we give to others. */
  readonly advertise?: string | undefined;
}

export interface Member {
  /** Serf's name is the node id. */
  readonly id: string;
  readonly address: string;
  readonly port: number;
  readonly status: 'alive' | 'leaving' | 'left' | 'failed';
  readonly tags: Readonly<Record<string, string>>;
  /** Monotonic ms since which the status is what it is, as far as we saw. */
  readonly sinceMs: number;
}

export interface Mesh {
  /** The interface is up and carries our address. */
  readonly ready: boolean;
  readonly driver: 'kernel' | 'wireguard-go' | undefined;
  /** Our address in the mesh; chosen as soon as the identity is known. */
  readonly address?: string | undefined;
  /** Bytes of the largest packet; less than the settings say where a path carries less. */
  readonly mtu?: number | undefined;
  readonly peers: readonly MeshPeer[];
}

export interface MeshPeer {
  readonly id: string;
  readonly name: string;
  readonly address: string;
  /** `IP:port` on the LAN. */
  readonly endpoint?: string | undefined;
  /** Seconds since the last handshake; undefined when there was none. */
  readonly handshakeAge?: number | undefined;
}

/** `none`: there is no cluster yet, or we are not in it. */
export type Place = 'none' | 'client' | 'learner' | 'voter';

export interface Consensus {
  readonly genesis?: Genesis | undefined;
  /** A majority of the expected nodes, or a second node, has taken the genesis for its own. */
  readonly confirmed: boolean;
  readonly place: Place;
  /** Also before the others know it as a member. */
  readonly runsEtcd?: boolean;
  /** etcd answered a linearizable read within the last seconds. */
  readonly quorum: boolean;
  /** Node id of the machine with the Raft leader. */
  readonly leader?: string | undefined;
  readonly voters: readonly string[];
  readonly learners: readonly string[];
  /** `https://10.42.x.y:7374` of every started voter: where clients go. */
  readonly endpoints: readonly string[];
  /** This node has no certificate for etcd, and the endpoints are the relays of the voters. */
  readonly isRelayed?: true;
  /** Ids of the nodes that were added as learners, and have not started etcd yet; absent without any. */
  readonly joining?: readonly string[];
  /** The voters as a majority last said, kept on the disk. */
  readonly lastVoters?: readonly string[];
  /** Set by an operator: the node whose recovered cluster is followed, and whose key is trusted. */
  readonly follow?: string;
  /** PEM files for clients of etcd. */
  readonly tls?: TlsFiles | undefined;
  /** etcd's database in bytes, and its limit. */
  readonly databaseBytes?: number | undefined;
  readonly quotaBytes?: number | undefined;
  readonly alarms: readonly string[];
  /** What etcd here runs with; absent while it does not serve, or is about to be started again. */
  readonly timers?: StepName | undefined;
  /** Where this node keeps snapshots: of the newest one, ISO 8601, and why the last one could not be taken. */
  readonly snapshot?: { readonly takenAt?: string | undefined; readonly failed?: string | undefined };
}

/** The pace of this node, and every limit that follows from it. */
export interface Timers {
  readonly step: StepName;
  /** Who says so: the settings, the cluster, or this node alone, while it knows of no cluster or reaches none. */
  readonly source: 'settings' | 'cluster' | 'own';
  readonly why: string;
  /** What etcd here is to run with: the step, once it is this node's turn. */
  readonly etcd: StepName;
  /** etcd may be restarted for it now. */
  readonly turn: boolean;
  /** What this machine alone needs. */
  readonly need: StepName;
  /** As it was when something of the above changed; absent until enough was measured. */
  readonly lateness?: Lateness | undefined;
  readonly leaseSeconds: number;
  readonly graceSeconds: number;
}

export interface CertificateFiles {
  readonly ca: string;
  readonly certificate: string;
  readonly key: string;
}

export interface TlsFiles extends CertificateFiles {
  /** Counts up whenever one of them was written. */
  readonly generation: number;
}

export interface RoleState {
  readonly role: string;
  readonly state: 'unwanted' | 'waiting' | 'candidate' | 'holding' | 'stopping' | 'failed';
  /** Node id, here or elsewhere. */
  readonly holder?: string | undefined;
  readonly fence?: string | undefined;
  readonly address?: string | undefined;
  /** For `waiting` and `failed`. */
  readonly reason?: string | undefined;
  /** What would end the reason. */
  readonly endedBy?: string | undefined;
  /** Monotonic ms since which state and reason are what they are. */
  readonly sinceMs?: number | undefined;
  /** Of a role with a state, while it is held here. */
  readonly replica?: ReplicaState | undefined;
}

/** How much of a role's state would survive the loss of this machine. */
export interface ReplicaState {
  /** The last one that counts; 0 before the first. */
  readonly generation: number;
  /** ISO 8601; when it was committed. */
  readonly committedAt?: string | undefined;
  /** Ids of the other nodes that have it. */
  readonly copies: readonly string[];
  /** Seconds since the oldest change that is not committed; 0 when all of them are. */
  readonly lagSeconds: number;
  /** Of the files that changed since. */
  readonly lagBytes: number;
  /** Why this holder began with an older state than the last committed one. */
  readonly fellBack?: string | undefined;
}

export interface NodeWorkloadState {
  readonly name: string;
  /** `waiting`: not started, but what runs already goes on. `unwanted`: settings or labels keep it from this node. */
  readonly state: 'running' | 'waiting' | 'failed' | 'unwanted';
  /** Advice for the operator, while it runs. */
  readonly hint?: string | undefined;
  /** For all but `running`. */
  readonly reason?: string | undefined;
  /** What would end the reason. */
  readonly endedBy?: string | undefined;
  /** Monotonic ms since which state and reason are what they are. */
  readonly sinceMs?: number | undefined;
}
