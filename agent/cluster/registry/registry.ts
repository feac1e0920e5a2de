import type * as z from 'zod';
import type { LabelChanges, Labels } from '../../base/config/labels.ts';
import type { admissionRecord, waitingRecord } from '../../base/records/records.ts';
import type { SignedCard } from '../../base/records/signed-card.ts';
import type { Agreement, Report } from '../timers/agree.ts';

/** What stands in etcd below `/clusteros/v1/`. */
export interface Registry {
  readonly nodes: readonly RegisteredNode[];
  /** Mesh address to node id. */
  readonly addresses: Readonly<Record<string, string>>;
  /** Name to node id. */
  readonly names: Readonly<Record<string, string>>;
  readonly holders: readonly Holder[];
  readonly evicted: readonly string[];
  /** What evicted nodes were called: their cards and records are gone. */
  readonly evictedNames?: Readonly<Record<string, string>>;
  readonly tokens: readonly Token[];
  /** Absent in a cluster that an older agent founded, until its operator closes it. */
  readonly admission?: z.infer<typeof admissionRecord>;
  /** See `KEYS.lockOut`. */
  readonly locksOut?: true;
  /** Absent while no machine waits. */
  readonly waiting?: readonly Waiting[];
  /** Roles on their way, by role; absent while there are none. */
  readonly moves?: Readonly<Record<string, Move>>;
  /** What holders report of the work of their roles, by role; absent while there is nothing. */
  readonly reports?: Readonly<Record<string, RoleReport>>;
  /** What workloads keep for all their nodes, by workload; absent while it is nothing. */
  readonly kept?: Readonly<Record<string, Kept>>;
  /** What operators changed of the labels in the settings of nodes, by id; absent while it is nothing. */
  readonly labels?: Readonly<Record<string, LabelChanges>>;
  /** See `KEYS.settingsStamp`; absent before the first change. */
  readonly settingsStamp?: string;
  /** Differs after a change of etcd's members or leader, and after a node has asked for one. */
  readonly membersStamp?: number;
  /** etcd's revision of the record of the last key rotation. */
  readonly rotationStamp?: string;
  /** Absent before the first one. */
  readonly accounts?: Accounts;
  /** Absent before the first report. */
  readonly timers?: {
    readonly agreed: Agreement | undefined;
    /** Who may restart its etcd. */
    readonly turn: string | undefined;
    readonly reports: Readonly<Record<string, Report>>;
  };
}

export type Waiting = z.infer<typeof waitingRecord> & { readonly id: string };

export interface RegisteredNode {
  readonly id: string;
  readonly signed: SignedCard;
  /** ISO 8601. */
  readonly registeredAt: string;
  /** Of its settings; absent without any. */
  readonly labels?: Labels | undefined;
  /** See `digestsOf`; absent for an older agent. */
  readonly settings?: Readonly<Record<string, string>> | undefined;
}

export interface Holder {
  readonly role: string;
  readonly id: string;
  /** etcd's create revision of the lease's key: greater for each later holder. */
  readonly fence: string;
  /** ISO 8601, the holder's clock. */
  readonly since: string;
  /** A service address that moves with the role. */
  readonly address?: string | undefined;
}

/** It counts only while its holder has the role. */
export interface RoleReport {
  readonly fence: string;
  /** One line for people. */
  readonly summary: string;
  /** For Prometheus: `{ jobs_running: 12 }`. */
  readonly numbers?: Readonly<Record<string, number>> | undefined;
}

export interface Kept {
  /** JSON, which the workload checks. */
  readonly value: string;
  /** etcd's revision of the last change: the next one names it. */
  readonly revision: string;
}

/**
 * A request of an operator to move a role to a node. It ends with a lease in etcd, whatever happens to the requester.
 */
export interface Move {
  /** Node id. */
  readonly to: string;
  /** etcd's create revision of the wish. */
  readonly fence: string;
  /** etcd's revision of the answer; of the wish while there is none. */
  readonly revision: string;
  /** etcd's lease. */
  readonly lease: string;
  /** Of that node: only then the holder gives the role back. */
  readonly answer?: 'ready' | { readonly reason: string; readonly endedBy: string } | undefined;
}

/** The people of the cluster, by name. */
export interface Accounts {
  /** Greater than every id that was given automatically. */
  readonly nextId: number;
  /** etcd's revision of the last change. */
  readonly revision?: string | undefined;
  readonly users: readonly Account[];
  readonly groups: readonly AccountGroup[];
  /** Names of the settings' accounts that were created once; absent without any. */
  readonly first?: readonly string[];
}

export interface Account {
  readonly name: string;
  readonly id: number;
  /** See `accountRecord`. */
  readonly gid?: number | undefined;
  readonly shell?: string | undefined;
  readonly logouts?: number | undefined;
  /** Lines of authorized_keys. */
  readonly keys: readonly string[];
  /** As crypt(5) has it. */
  readonly password?: string | undefined;
  /** See `accountRecord`. */
  readonly hasPassword?: boolean | undefined;
  readonly link?: { readonly digest: string; readonly until: number } | undefined;
  readonly disabled?: boolean | undefined;
  /** Ids of groups; some may be gone. */
  readonly groups: readonly number[];
}

export interface AccountGroup {
  readonly name: string;
  readonly id: number;
}

export interface Token {
  readonly id: string;
  /** base64 of the pre-shared key derived from the token's secret. */
  readonly key: string;
  /** ISO 8601, by the clock of the node that made it. */
  readonly expires: string;
  readonly ttlSeconds?: number | undefined;
  readonly usesLeft: number;
  readonly note?: string | undefined;
}
