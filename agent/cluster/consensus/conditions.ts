import type { FoundCondition } from '../engine/controller.ts';
import { carriersOf, neededFor } from '../genesis/genesis-record.ts';
import type { Observation } from '../genesis/observation.ts';
import type { ConditionFacts } from './condition-facts.ts';
import { mayBegin } from './joining.ts';
import { seriesOf } from './membership.ts';
import { noQuorum } from './no-quorum.ts';
import { held } from './old-data.ts';

/** A change of leaders is shorter. */
const BLINK_MS = 5_000;
/** A node that has just left a cluster appears as its member until its new card arrives. */
const GIVEN_UP_MS = 30_000;
const EXCEEDED = 'consensus.expect-exceeded';
const ASKED = 'contacting the voters of the cluster';

/** All problems of the cluster, in the operator's words. Pure. */
export function conditionsOf(facts: ConditionFacts): FoundCondition[] {
  return [
    ...beginning(facts),
    ...agreement(facts),
    ...rivals(facts),
    ...ordered(facts),
    ...engine(facts),
    ...quorum(facts),
    ...joining(facts),
    ...database(facts),
    ...snapshots(facts),
    ...versions(facts),
  ];
}

function beginning({
  durable,
  observation,
  founding: { step, differing },
  nameOf,
}: ConditionFacts): FoundCondition[] {
  const found: FoundCondition[] = [];
  if (differing.length > 0) {
    found.push({
      code: 'consensus.expect-differs',
      state: 'misconfigured',
      summary: `nodes disagree on consensus.expect: this node expects ${observation.expect ?? 'none'}`,
      evidence: differing.map(({ id, expects }) => `${nameOf(id)} expects ${expects}`).join('\n'),
      endedBy: 'set the same consensus.expect on all nodes',
    });
  }
  if (step.kind === 'wait' && step.for === 'expect') found.push(tooMany(step.known, observation, nameOf));
  if (durable.genesis !== undefined || found.some(({ code }) => code === EXCEEDED)) return found;
  const seen = [observation.self, ...observation.present].map(nameOf).sort().join(', ');
  const waiting = (summary: string, endedBy: string): FoundCondition => ({
    code: 'consensus.waiting',
    state: 'waiting',
    summary,
    evidence: `seen: ${seen}`,
    endedBy,
  });
  if (step.kind === 'wait' && step.for === 'machines') {
    const { seen: count, needed } = step;
    found.push(
      waiting(
        `waiting for machines: ${count} of ${observation.expect} seen, ${needed} required`,
        `start ${needed - count} more of the ${observation.expect} expected machines`,
      ),
    );
  } else if (step.kind === 'wait' && step.for === 'join') {
    found.push(
      waiting(
        'waiting for a machine in discovery.join',
        'start a machine listed in discovery.join; or, to bootstrap here, set consensus.bootstrap: true',
      ),
    );
  } else if (step.kind === 'wait' && step.for === 'founder' && step.founder !== undefined) {
    const others = `${nameOf(step.founder)} to bootstrap the cluster`;
    found.push(waiting(`waiting for ${others}`, 'no action needed: another node takes over after a minute'));
  } else {
    found.push(waiting('looking for other machines before bootstrapping a cluster', 'no action needed'));
  }
  return found;
}

function tooMany(known: number, observation: Observation, nameOf: (id: string) => string): FoundCondition {
  const names = [observation.self, ...observation.known].map(nameOf).sort();
  return {
    code: EXCEEDED,
    state: 'misconfigured',
    summary: `refusing to bootstrap: ${known} machines have this cluster key, but consensus.expect is ${observation.expect}, so they could split into two clusters`,
    evidence: `known: ${names.join(', ')}`,
    endedBy: `set consensus.expect to ${known} or more on all of them, or set consensus.bootstrap: true on one`,
  };
}

/** The expected machines vote on a new cluster by accepting its genesis; etcd starts when a majority has. */
function agreement({ durable, observation, nameOf }: ConditionFacts): FoundCondition[] {
  const { genesis } = durable;
  if (genesis === undefined || mayBegin(durable)) return [];
  const carriers = [...new Set([...carriersOf(genesis, observation), observation.self])];
  const needed = neededFor(genesis);
  if (carriers.length >= needed) return [joiningCondition(ASKED, 'no action needed')];
  const more = `start ${needed - carriers.length} more of the ${genesis.expect} expected machines`;
  return [
    {
      code: 'consensus.agreeing',
      state: 'waiting',
      summary: `agreeing on a new cluster: ${carriers.length} of ${needed} machines have accepted it`,
      evidence: `founder: ${nameOf(genesis.founder)}\naccepted by: ${carriers.map(nameOf).sort().join(', ')}`,
      endedBy:
        genesis.expect === observation.expect
          ? more
          : `${more}; or, since consensus.expect is now ${observation.expect ?? 'unset'}, run node-agent reset --yes on those that accepted it`,
    },
  ];
}

function rivals({
  durable,
  founding: { twoClusters, conflictSinceMs = Number.POSITIVE_INFINITY },
  observation,
  nameOf,
}: ConditionFacts): FoundCondition[] {
  if (twoClusters.kind !== 'conflict' || durable.genesis === undefined) return [];
  const own = durable.genesis.uuid;
  const heirs = twoClusters.others.filter(({ genesis }) => genesis.ancestors?.includes(own));
  const founders = heirs.map(({ genesis }) => nameOf(genesis.founder)).join(', ');
  const ours = carriersOf(durable.genesis, observation);
  const line = (uuid: string, ids: readonly string[]) => `${uuid}: ${ids.map(nameOf).join(', ')}`;
  const evidence = [
    line(durable.genesis.uuid, [observation.self, ...ours].sort()),
    ...twoClusters.others.map(({ genesis, carriers }) => line(genesis.uuid, carriers)),
  ].join('\n');
  if (observation.nowMs - conflictSinceMs < GIVEN_UP_MS) {
    return [
      {
        code: 'consensus.other-cluster',
        state: 'waiting',
        summary: 'found another cluster with this key',
        evidence,
        endedBy: 'no action needed yet: one cluster yields within 30 seconds, unless both hold data',
      },
    ];
  }
  return [
    {
      code: 'consensus.two-clusters',
      state: durable.confirmed ? 'failed' : 'waiting',
      summary: `${twoClusters.others.length + 1} clusters use the same key; they stay separate`,
      evidence,
      endedBy:
        heirs.length === 0
          ? 'choose the cluster to discard, and run node-agent reset --yes on each of its nodes'
          : `choose a cluster: to keep this one, run node-agent reset --yes on each node of the cluster recovered on ${founders}; to discard this one, run node-agent recover --follow ${founders} on each of its nodes`,
    },
  ];
}

function ordered({ durable, nameOf }: ConditionFacts): FoundCondition[] {
  if (durable.follow === undefined) return [];
  const founder = nameOf(durable.follow);
  return [
    {
      code: 'consensus.following',
      state: 'waiting',
      summary: `waiting for the cluster recovered on ${founder}, which this node will follow`,
      endedBy: `start ${founder} on this network, or run node-agent join ADDRESS`,
    },
  ];
}

function engine({ unit, peerPort, clientPort, joining: { kind } }: ConditionFacts): FoundCondition[] {
  if (unit.state === 'running' || kind === 'client' || kind === 'wait' || kind === 'hold') return [];
  const said = unit.lastLines.join('\n');
  if (/address already in use/.test(said)) {
    return [
      {
        code: 'consensus.port-busy',
        state: 'failed',
        summary: `etcd cannot start: port ${peerPort} or ${clientPort} is in use`,
        evidence: unit.lastLines.filter((line) => line.includes('already in use')).at(-1),
        endedBy: `stop the program that uses it (ss -ltnp 'sport = :${peerPort} or sport = :${clientPort}')`,
      },
    ];
  }
  if (/no space left on device/.test(said)) {
    return [
      {
        code: 'consensus.disk-full',
        state: 'failed',
        summary: 'etcd cannot write: the disk is full',
        evidence: unit.lastLines.at(-1),
        endedBy: 'free some space on the disk; etcd restarts automatically',
      },
    ];
  }
  if (unit.state !== 'failed') return [];
  return [
    {
      code: 'consensus.etcd-failed',
      state: 'failed',
      summary: `etcd exited with ${unit.exit?.signal ?? `code ${unit.exit?.code ?? 'unknown'}`}`,
      evidence: unit.lastLines.slice(-3).join('\n') || undefined,
      endedBy: 'see journalctl -u clusteros-etcd; etcd restarts automatically',
    },
  ];
}

function quorum(facts: ConditionFacts): FoundCondition[] {
  const { durable, observation, members, quorumLostMs } = facts;
  if (!mayBegin(durable) || facts.quorum || quorumLostMs === undefined) return [];
  if (!facts.meshReady) return [];
  const voters = members.filter(({ learner }) => !learner).map(({ name }) => name);
  if (observation.nowMs - quorumLostMs < BLINK_MS) {
    return voters.length > 0 ? [] : [joiningCondition(ASKED, 'no action needed')];
  }
  return [noQuorum(facts, voters, observation.nowMs - quorumLostMs)];
}

function joining({ joining: step, durable, meshReady, quorum }: ConditionFacts): FoundCondition[] {
  if (durable.genesis === undefined) return [];
  if (!meshReady)
    return [
      joiningCondition(
        'waiting for the mesh, which connects this node to the cluster',
        'no action needed; if this persists, see journalctl -u node-agent',
      ),
    ];
  if (step.kind === 'hold') return [held(step.past)];
  if (step.kind === 'report-lost') {
    return [
      {
        code: 'consensus.removed',
        state: 'waiting',
        summary: 'this voter has lost its data; its old membership must be removed first',
        endedBy: 'no action needed: the leader removes it within seconds, then adds this node again',
      },
    ];
  }
  if (step.kind === 'start' && quorum)
    return [joiningCondition('etcd is starting as a member', 'no action needed')];
  return [];
}

function joiningCondition(summary: string, endedBy: string): FoundCondition {
  return { code: 'consensus.joining', state: 'waiting', summary, endedBy };
}

/** What is wrong with etcd's data and releases, in the operator's words. Pure. */
function database({ alarms }: ConditionFacts): FoundCondition[] {
  const found: FoundCondition[] = [];
  if (alarms.includes('NOSPACE')) {
    found.push({
      code: 'consensus.disk-full',
      state: 'failed',
      summary: 'the etcd database is full: writes are refused',
      endedBy: 'wait for the automatic compaction; if that is not enough, delete unused keys (etcdctl del)',
    });
  }
  if (alarms.includes('CORRUPT')) {
    found.push({
      code: 'consensus.corrupt',
      state: 'failed',
      summary: 'etcd members have inconsistent data',
      endedBy:
        'run node-agent leave, then join, on the member with bad data; or run node-agent recover --from-snapshot',
    });
  }
  return found;
}

function snapshots({ snapshot }: ConditionFacts): FoundCondition[] {
  if (snapshot?.failed === undefined || !snapshot.keeps) return [];
  const newest = snapshot.newest && `the newest one on this node is from ${snapshot.newest.takenAt}`;
  return [
    {
      code: 'consensus.snapshot-failed',
      state: 'failed',
      summary: `the hourly etcd snapshot failed; ${newest ?? 'this node has none'}`,
      evidence: snapshot.failed,
      endedBy: 'run sudo node-agent snapshot save FILE, or wait: the agent retries every minute',
    },
  ];
}

function versions({ versions: known, nameOf }: ConditionFacts): FoundCondition[] {
  const told = [...known.values()].filter((version) => version !== 'missing' && version !== 'unknown');
  const series = new Set(told.map(seriesOf));
  if (series.size < 2) return [];
  return [
    {
      code: 'consensus.versions-differ',
      state: 'misconfigured',
      summary: `nodes run different etcd releases: ${[...series].sort().join(', ')}`,
      evidence: [...known].map(([id, version]) => `${nameOf(id)}: ${version}`).join('\n'),
      endedBy: 'install the same image on all nodes; until then, only nodes with one of these releases vote',
    },
  ];
}
