import type { OwnRange } from '../../../settings/ranges.ts';
import type { Port } from '../../base/config/ports.ts';
import type { Settings } from '../../base/config/settings.ts';
import type { WorkloadName } from '../../base/config/workloads.ts';
import type { Paths } from '../../base/paths.ts';
import type { FoundCondition, View } from '../../cluster/engine/controller.ts';
import type { UnitSpec, Units } from '../../cluster/engine/units.ts';
import type { RoleReport } from '../../cluster/registry/registry.ts';
import type { Phase } from '../../node/identity/key-uses.ts';
import type { Ask, Service } from './service.ts';
import type { VersionNeeds } from './versions.ts';

export interface KeyChange {
  /** The phase is that of the whole cluster; otherwise that of this node, which is not done with it yet. */
  readonly everywhere: boolean;
  /** Absent without a rotation of the key. */
  readonly phase: Phase | undefined;
  /** The one in force here. */
  readonly key: Buffer;
}

/**
 * Something that the cluster runs: on one machine at a time, or on every one. Add one to `workloads/workloads.ts`,
 * and its settings to `base/config/workloads.ts`.
 */
export type Workload = Role | NodeWorkload;

interface Common {
  /** `[a-z0-9-]`, at most 32: the prefix of its units, and where its settings stand. */
  readonly name: WorkloadName;
  readonly needs?: VersionNeeds;
  /** Absolute path of what it runs: a node without it, by its image, has no such workload. */
  readonly program?: string;
  /**
   * Called in each phase of a key rotation, about once a second until it is done with it. `use` begins when all
   * nodes are done with `distribute`, and `trust` when all use the new key.
   *
   * @returns whether this node is done with the phase
   */
  keyChanges?(change: KeyChange): boolean;
  /**
   * Whether it has work of users on this node; true when that cannot be told. Asked when a node that was alone meets
   * another cluster: it joins that one, and gives up its own, only if nothing is used.
   */
  isUsed?(paths: Paths): Promise<boolean>;
  /** Ids of the nodes to which it has given secrets of the whole cluster: a closed cluster counts them as core nodes. */
  coreNodes?(view: Pick<View, 'get'>): readonly string[];
  /** Whether a worker may replace the workload's record in `registry.kept` by this JSON; never when absent. */
  mayKeep?(view: Pick<View, 'get'>, worker: string, value: string): boolean;
  /** Folders below `paths.state` with secrets of the whole cluster, besides the state of a role: workers erase them. */
  readonly coreFolders?: readonly string[];
  /** What it listens on, and who may reach that. All else is closed to other machines, the cluster's own too. */
  ports?(settings: Settings): readonly Port[];
  /** Address ranges that it takes on this node; the node reports a LAN that overlaps one. */
  ranges?(settings: Settings): readonly OwnRange[];
  /** Its operations, and what runs for it inside the agent. */
  readonly service?: Service;
}

/** One holder: the election, the lease, the service address and the stop in time are the framework's (`roles/`). */
export interface Role extends Common {
  readonly placement: 'holder';
  /** 1 is 10.42.255.1: an address of the mesh that is wherever the role is. */
  readonly serviceAddress?: number;
  /** Of that address in /etc/hosts, unless a node has this name. */
  readonly hostName?: string;
  /** A folder whose content moves to the next holder, even after the loss of this machine; see `replica/`. */
  readonly state?: StateFolder;
  /** A workload that must run on a node before it takes the role. */
  readonly requires?: WorkloadName;
  /**
   * It runs no program, and little waits for a new holder. So it costs an idle node less: its lease is at least 10 s, it
   * has no lease file, and its holder sleeps between two beats. Status shows its conditions up to 30 s later.
   */
  readonly isCalm?: boolean;
  /** No job waits for a new holder, and every node hears each beat: automatic timers leave its lease at 10 s or more. */
  readonly canWait?: boolean;
  /** In a new cluster it leaves the processor to the start of what runs jobs, for some seconds. */
  readonly startsLast?: boolean;
  /** A role that the settings do not ask for is neither taken nor shown. */
  isWanted?(settings: Settings): boolean;
  /** Before the units start; and while they run, after a restart of the agent. */
  prepare?(context: RoleContext, signal: AbortSignal): Promise<void>;
  /** Started in this order, stopped in the reverse one. All of them end with the lease. */
  units(context: RoleContext): readonly RoleUnit[];
  /** Its units besides `role-NAME`: a reset stops them without a context. */
  readonly otherUnits?: readonly RoleUnit['name'][];
  /**
   * Maintenance while the units run, until the role ends here, which aborts the signal. Called again after a failure.
   */
  tend?(context: RoleContext, signal: AbortSignal): Promise<void>;
  /** It is in the middle of work that a restart of the agent would lose: it is given back then. */
  needsAgent?(): boolean;
  /** Problems that do not stop the role, while it is held here. */
  conditions?(): readonly FoundCondition[];
  /** A reason why it does not work; three in a row and the role goes to another node. */
  health(context: RoleContext): Promise<true | string>;
  /** How long the first sign of health may take; 15 s when absent. */
  readonly startMs?: number;
  /**
   * The time for an orderly stop; 5 s when absent. An ending lease allows less, and a role with a state reserves two
   * fifths of it to store the last changes.
   */
  readonly stopMs?: number;
}

export interface StateFolder {
  /**
   * Below `paths.state`: `slurm/state`. Another folder takes its place before the units start, so it must be no mount
   * point. It is root's then, with the permission bits of the files: the unit gives it to its user (`StateDirectory=`).
   */
  readonly folder: string;
  /** Names of files and folders that stay here, besides `*.new`. */
  readonly ignored?: readonly string[];
  /** What the next holder learns with the files; asked for each generation. At most 1 KiB as JSON. */
  facts?(context: RoleContext): Promise<Readonly<Record<string, string>>>;
}

/** What the folder of a role holds when its holder starts. */
export interface Restored {
  /**
   * `first`: no holder ever kept a state. `clean`: the last one stopped its units in order, and this is what they left;
   * or they have run through a restart of the agent. `crash`: this is what was committed last, and what came after it is lost.
   */
  readonly kind: 'first' | 'clean' | 'crash';
  /** ISO 8601, by the clock of the holder that took it. */
  readonly takenAt?: string | undefined;
  /** Counts up over all holders. */
  readonly generation?: number | undefined;
  /** Why it is older than what was committed last; absent when it is that. */
  readonly reason?: string | undefined;
  /** Those of that generation; empty for `first`. */
  readonly facts: Readonly<Record<string, string>>;
}

/** On every node that its settings and labels allow; it outlives the agent, and a restart or upgrade of it. */
export interface NodeWorkload extends Common {
  readonly placement: 'every';
  /** The units to run now, in this order, or what they wait for. Running ones continue meanwhile. */
  units(context: NodeContext): Wanted | Promise<Wanted>;
  /** Before a unit is started or started again; must not take long. */
  prepare?(context: NodeContext, signal: AbortSignal): Promise<void>;
  /** In each pass while its units run, at least every 10 s. @returns what is not as it should be */
  tend?(context: NodeContext, signal: AbortSignal): Promise<readonly FoundCondition[]>;
  /** Advice that status shows while it runs. Unlike a condition, it leaves the node ready. */
  hint?(context: NodeContext): Promise<string | undefined>;
  /** Where its metrics are, on each node that may run it; Prometheus sees them as this job. */
  scrape?(settings: Settings): { readonly job: string; readonly port: number };
  /** With its units up: whether it serves already. Until then it is `waiting`, and no role that requires it comes here. */
  ready?(context: NodeContext): Promise<true | Obstacle>;
  /**
   * Answers to {@link RoleContext.ask}, by kind: `[a-z-]`, unlike any other of the peer channel. The asking node has proved
   * its id; absent when it is this one.
   */
  readonly answers?: Readonly<Record<string, Answer>>;
  /**
   * Before the machine shuts down: take no new work, and move what can move. Called every few seconds until nothing is left.
   * `tend` takes work again once {@link NodeContext.isDraining} is false.
   *
   * @returns what still runs here, for people: `job 17`
   */
  drain?(context: NodeContext, signal: AbortSignal): Promise<readonly string[]>;
  /** Before the node leaves its cluster: move away what others need. Whatever it throws, the node leaves. */
  leave?(context: NodeContext, signal: AbortSignal): Promise<void>;
  /**
   * Run to its end after the units were stopped permanently: it removes what they left running.
   *
   * @param forget the node is reset: nothing of it may stay on the disk either
   */
  cleanUp?(paths: Paths, forget?: 'forget'): NodeUnit;
  /** How long an orderly stop may take; 5 s when absent. */
  readonly stopMs?: number;
}

type Wanted = readonly NodeUnit[] | Obstacle | Elsewhere;

/** Other nodes run it, or nobody needs it here: it is stopped. */
interface Elsewhere extends Obstacle {
  readonly isElsewhere: true;
}

/** Why a workload cannot run, for the operator. */
export interface Obstacle {
  readonly reason: string;
  /** What would end it. */
  readonly endedBy: string;
}

type RoleUnit = Omit<UnitSpec, 'boundToAgent' | 'name'> & { readonly name: `role-${string}` };
export type NodeUnit = Omit<UnitSpec, 'boundToAgent' | 'name'> & { readonly name: `node-${string}` };

export interface NodeContext {
  /** Node id. */
  readonly me: string;
  /** Of this node in the mesh; it has it by now. */
  readonly address: string;
  /** Of this node. */
  readonly settings: Settings;
  /** How this program starts itself: absolute path first. */
  readonly selfArgv: readonly [string, ...string[]];
  readonly paths: Paths;
  /** All that the agent knows, as of this pass. */
  readonly view: Pick<View, 'get'>;
  /** The end of the output of a unit. */
  lastLines(unit: NodeUnit['name']): Promise<readonly string[]>;
  /** The machine is about to shut down. */
  isDraining(): boolean;
  /** The one in force; absent on a node that has none yet. */
  clusterKey(): Buffer | undefined;
  readonly ask: Ask;
  readonly keep: Keep;
  /** To the main process of a unit. @returns false when it does not run */
  readonly signal: Units['signal'];
}

/** Also called where the workload does not run, and before its first pass. */
type Answer = (
  asker: string | undefined,
  body: unknown,
  paths: Paths,
  view: Pick<View, 'get'>,
) => Promise<unknown>;

/**
 * Change what all nodes know of a workload: `registry.kept`. At most 8 KiB as JSON.
 *
 * @param revision of what it replaces; '0' when there is nothing yet
 * @returns false when somebody else was faster
 * @throws AgentError `etcd.`...
 */
export type Keep = (workload: WorkloadName, value: unknown, revision: string) => Promise<boolean>;

export interface RoleContext {
  /** Create revision of the role's key: for `fencedTxn`. */
  readonly fence: string;
  /** All that the agent knows, as of now. */
  readonly view: Pick<View, 'get'>;
  readonly address: string | undefined;
  /** How this program starts itself: absolute path first. */
  readonly selfArgv: readonly [string, ...string[]];
  readonly paths: Paths;
  /**
   * JSON `{fence, endsMs}`, renewed with each beat: the role is ours until `endsMs` (ms since boot) at the
   * latest. A program that watches it ends in time even when the agent is suspended.
   */
  readonly leaseFile: string;
  /** Publish the state of the role to every node, for status, page and metrics. An unchanged report costs nothing. */
  report(report: Omit<RoleReport, 'fence'>): Promise<void>;
  readonly ask: Ask;
  readonly keep: Keep;
  /** To the main process of a unit. @returns false when it does not run */
  readonly signal: Units['signal'];
  /**
   * Stop the units of the role in order, and start them again after the work, unless the role has ended. Health is
   * not checked meanwhile: the role reports that it is well.
   */
  restart(meanwhile: () => Promise<void>): Promise<void>;
  /** Of `Role.state`; `first` for a role without one. */
  readonly restored: Restored;
  /** The age of the oldest change of that state which is not committed yet; 0 without one. */
  lagMs(): number;
}
