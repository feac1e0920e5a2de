import { AgentError } from '../../base/errors.ts';
import { files } from '../../base/host.ts';
import type { Log } from '../../base/log.ts';
import type { FoundCondition } from '../engine/controller.ts';

/**
 * Two machines with one identity: a disk was cloned. Both hold the private key, so each can prove to be the node. The
 * instance, a random number of each run of the agent, distinguishes them. Only runs that answer now over the peer
 * channel count: our own previous run cannot.
 */
export interface Standing {
  /** 16 hexadecimal digits, random, of this run of the agent. */
  readonly instance: string;
  /** Ms for which this run has been in a cluster, by the monotonic clock; 0 when it is in none. */
  readonly memberMs: number;
  /** It has given up the identity to another machine. */
  readonly duplicate: boolean;
}

export interface Clones {
  standing(): Standing;
  /** A run with our identity and another instance has proved itself; both sides judge by the same numbers. */
  met(own: Standing, other: Standing, address: string): 'keeps' | 'yields';
  /** A majority of the voters says that our identity is in use elsewhere. */
  told(address: string): void;
  /** This machine is the clone: engines must not run under this identity here. */
  isClone(): boolean;
  setMember(member: boolean): void;
  conditions(): readonly FoundCondition[];
  /** What an earlier run had found; call it before the engines start. */
  load(): Promise<void>;
  /** Write what was found, if it changed. */
  save(): Promise<void>;
  /** Called when {@link isClone} may have changed. */
  onChange(call: () => void): void;
}

interface CloneDeps {
  readonly instance: string;
  readonly file: string;
  readonly log: Log;
  /** Monotonic ms. */
  readonly now: () => number;
}

/**
 * A machine that gave up its identity takes it back when the other has not been seen for this long: longer than a
 * reboot or an upgrade of the other, or it would return as the newcomer.
 */
const FORGET_MS = 10 * 60_000;
const MOST = 16;

/**
 * Whether `own` keeps the identity against `other`. A machine that gave it up does not take it back; then the longer
 * membership counts, then the lower instance. Antisymmetric: both sides reach the same result from the same two
 * standings. Pure.
 */
export function judge(own: Standing, other: Standing): 'keeps' | 'yields' {
  if (own.duplicate !== other.duplicate) return own.duplicate ? 'yields' : 'keeps';
  if (own.memberMs !== other.memberMs) return own.memberMs > other.memberMs ? 'keeps' : 'yields';
  return own.instance < other.instance ? 'keeps' : 'yields';
}

export function createClones({ instance, file, log, now }: CloneDeps): Clones {
  /** To whom we yielded, by instance, and when it was last seen. */
  const stronger = new Map<string, { readonly address: string; readonly seenMs: number }>();
  let memberSince: number | undefined;
  let changed = () => {};
  let saved = '';
  const alive = () => [...stronger].filter(([, { seenMs }]) => now() - seenMs < FORGET_MS);
  const yieldTo = (key: string, address: string) => {
    const before = alive().length > 0;
    stronger.delete(key);
    stronger.set(key, { address, seenMs: now() });
    const [oldest] = stronger.keys();
    if (stronger.size > MOST && oldest !== undefined) stronger.delete(oldest);
    if (!before) {
      log.error('this identity is in use on another machine; this one stays out of the cluster', {
        peer: address,
      });
      changed();
    }
  };
  return {
    standing: () => ({
      instance,
      memberMs: memberSince === undefined ? 0 : Math.max(0, Math.floor(now() - memberSince)),
      duplicate: alive().length > 0,
    }),
    met(own, other, address) {
      const verdict = judge(own, other);
      if (verdict === 'yields') yieldTo(other.instance, address);
      else {
        log.warning(
          'another machine has our identity (a cloned disk); that machine must stay out of the cluster',
          {
            peer: address,
          },
        );
        if (stronger.delete(other.instance)) changed();
      }
      return verdict;
    },
    told: (address) => yieldTo(`told:${address}`, address),
    isClone: () => alive().length > 0,
    setMember(member) {
      if (!member) memberSince = undefined;
      else memberSince ??= now();
    },
    conditions: () =>
      alive()
        .slice(-1)
        .map(([, { address }]) => duplicateAt(address)),
    async load() {
      for (const address of await readAddresses(file, log)) {
        stronger.set(`told:${address}`, { address, seenMs: now() });
      }
      saved = textOf(alive());
    },
    async save() {
      const text = textOf(alive());
      if (text === saved) return;
      if (text === '[]\n') await files.remove(file);
      else await files.writeDurable(file, text, 0o600);
      saved = text;
    },
    onChange(call) {
      changed = call;
    },
  };
}

function textOf(alive: readonly (readonly [string, { readonly address: string }])[]): string {
  return `${JSON.stringify([...new Set(alive.map(([, { address }]) => address))].sort())}\n`;
}

async function readAddresses(file: string, log: Log): Promise<string[]> {
  try {
    const found = await files.readLimited(file, 4096);
    const value: unknown = found === undefined ? [] : JSON.parse(found.bytes.toString('utf8'));
    if (!Array.isArray(value)) return [];
    return value.filter((one): one is string => typeof one === 'string' && one.length <= 64).slice(0, MOST);
  } catch (error) {
    // Only a memory of what the next meeting shows again.
    if (!(error instanceof SyntaxError || error instanceof AgentError)) throw error;
    log.warning('lost the record of a second machine with our identity', { reason: error.message });
    return [];
  }
}

function duplicateAt(address: string): FoundCondition {
  return {
    code: 'identity.duplicate',
    state: 'failed',
    summary: `the machine at ${address} has the same identity: one is a clone of the other's disk`,
    evidence: 'that machine has been a member for longer, so this one stays out of the cluster',
    endedBy:
      'run sudo node-agent reset --yes here to make this a new node, or power off the other machine for 10 minutes',
  };
}
