import * as assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { observationOf } from '../genesis/testing/observation.ts';
import type { ConditionFacts } from './condition-facts.ts';
import { conditionsOf } from './conditions.ts';

const genesis = { uuid: 'u1', founder: 'a', signature: '' };
const member = (name: string) => ({ id: name, name, peerUrls: [], clientUrls: [], learner: false });
const facts = (more: Partial<ConditionFacts>): ConditionFacts => ({
  durable: { genesis, confirmed: true, clusterId: '1' },
  observation: observationOf('a', { expect: 6, present: ['b', 'c'], known: ['b', 'c'] }),
  founding: { step: { kind: 'none' }, twoClusters: { kind: 'none' }, differing: [] },
  joining: { kind: 'run' },
  unit: { state: 'running', lastLines: [] },
  meshReady: true,
  quorum: true,
  members: ['a', 'b', 'd'].map(member),
  alarms: [],
  nameOf: (id) => `node-${id}`,
  versions: new Map(),
  peerPort: 7373,
  clientPort: 7374,
  ...more,
});

describe('what keeps the cluster from being ready', () => {
  test('a healthy cluster has no conditions', () => {
    assert.deepEqual(conditionsOf(facts({})), []);
  });

  test('old data is reported with both remedies, and a stopped etcd is then no failure', () => {
    const unit = { state: 'failed', lastLines: [] } as const;
    const [found, ...more] = conditionsOf(facts({ joining: { kind: 'hold', past: 'behind' }, unit }));
    assert.deepEqual(more, []);
    assert.equal(found?.code, 'consensus.old-data');
    assert.match(found.endedBy, /reset --yes.*recover --trust-disk/);
    const [moved] = conditionsOf(facts({ joining: { kind: 'hold', past: 'moved' }, unit }));
    assert.equal(moved?.code, 'consensus.other-machine');
    const [asking] = conditionsOf(facts({ joining: { kind: 'hold', past: 'awaited' }, unit }));
    assert.equal(asking?.code, 'consensus.joining');
  });

  test('a waiting node names the machines it sees, and how many more it needs', () => {
    const step = { kind: 'wait', for: 'machines', seen: 3, needed: 4 } as const;
    const [found] = conditionsOf(
      facts({ durable: {}, founding: { step, twoClusters: { kind: 'none' }, differing: [] } }),
    );
    assert.deepEqual(found, {
      code: 'consensus.waiting',
      state: 'waiting',
      summary: 'waiting for machines: 3 of 6 seen, 4 required',
      evidence: 'seen: node-a, node-b, node-c',
      endedBy: 'start 1 more of the 6 expected machines',
    });
  });

  test('too many machines are listed, with both solutions', () => {
    const step = { kind: 'wait', for: 'expect', known: 4 } as const;
    const observation = { ...facts({}).observation, expect: 3, known: ['b', 'c', 'd'] };
    const founding = { step, twoClusters: { kind: 'none' }, differing: [] } as const;
    assert.deepEqual(conditionsOf(facts({ durable: {}, observation, founding })), [
      {
        code: 'consensus.expect-exceeded',
        state: 'misconfigured',
        summary:
          'refusing to bootstrap: 4 machines have this cluster key, but consensus.expect is 3, so they could split into two clusters',
        evidence: 'known: node-a, node-b, node-c, node-d',
        endedBy: 'set consensus.expect to 4 or more on all of them, or set consensus.bootstrap: true on one',
      },
    ]);
  });

  test('a cluster without a majority shows how many machines accepted it, and how many are missing', () => {
    const voted = { ...genesis, expect: 5 };
    const carriedBy = (carriers: string[], expect = 5) => ({
      ...facts({}).observation,
      expect,
      geneses: [{ genesis: voted, carriers }],
    });
    const observation = carriedBy(['a', 'b']);
    const unconfirmed = { observation, quorum: false, quorumLostMs: 10_000, members: [] };
    assert.deepEqual(conditionsOf(facts({ ...unconfirmed, durable: { genesis: voted } })), [
      {
        code: 'consensus.agreeing',
        state: 'waiting',
        summary: 'agreeing on a new cluster: 2 of 3 machines have accepted it',
        evidence: 'founder: node-a\naccepted by: node-a, node-b',
        endedBy: 'start 1 more of the 5 expected machines',
      },
    ]);
    const of = (seen: ConditionFacts['observation']) =>
      conditionsOf(facts({ ...unconfirmed, observation: seen, durable: { genesis: voted } }));
    assert.match(
      of(carriedBy(['a', 'b'], 2))[0]?.endedBy ?? '',
      /since consensus\.expect is now 2, run node-agent reset/,
    );
    // It stands in a moment; until then the node is not ready.
    assert.deepEqual(
      of(carriedBy(['a', 'b', 'c', 'd'])).map(({ code }) => code),
      ['consensus.joining'],
    );
  });

  test('a node that has just started is not ready before voters have answered', () => {
    const [found] = conditionsOf(facts({ quorum: false, quorumLostMs: 98_000, members: [] }));
    assert.equal(found?.summary, 'contacting the voters of the cluster');
  });

  const without = (voters: string, forMs: number, more: Partial<ConditionFacts> = {}) => {
    const quorumLostMs = facts({}).observation.nowMs - forMs;
    const [found] = conditionsOf(
      facts({ quorum: false, quorumLostMs, members: [...voters].map(member), ...more }),
    );
    assert.equal(found?.code, 'consensus.no-quorum');
    return found;
  };

  test('a lost majority names the voters that are missing', () => {
    const found = without('ade', 6_000, { hadQuorum: true });
    assert.equal(found.summary, 'no quorum: 1 of 3 voters reachable, 2 required');
    assert.equal(found.evidence, 'missing: node-d, node-e');
    assert.equal(found.endedBy, 'start node-d or node-e. If they are lost, see node-agent recover --help');
    assert.match(without('adefg', 6_000).endedBy, /^start 2 of node-d, node-e, node-f, node-g$/);
    assert.deepEqual(conditionsOf(facts({ quorum: false, quorumLostMs: 98_000 })), []);
  });

  test('a slow first boot or restart says that etcd is starting', () => {
    for (const voters of ['', 'a', 'abd']) {
      const { summary, endedBy } = without(voters, 60_000);
      assert.deepEqual([summary, endedBy], ['etcd is starting', 'no action needed'], voters);
    }
  });

  test('a node that boots before the other voters suggests no recovery for five minutes', () => {
    assert.equal(without('ade', 299_000).endedBy, 'start node-d or node-e');
    for (const voters of ['', 'a', 'ade'])
      assert.match(without(voters, 300_000).endedBy, /node-agent recover/);
  });

  test('etcd that restarts on reachable voters suggests no recovery', () => {
    const { summary, endedBy } = without('a', 60_000, { hadQuorum: true });
    assert.equal(summary, 'no quorum: 1 of 1 voter reachable, but etcd does not answer');
    assert.doesNotMatch(endedBy, /recover|reset/);
  });

  test('both sides list two competing clusters with their nodes', () => {
    const other = { genesis: { ...genesis, uuid: 'u2' }, carriers: ['x'] };
    const twoClusters = { kind: 'conflict', others: [other] } as const;
    const { nowMs } = facts({}).observation;
    const shown = (sinceMs: number) =>
      conditionsOf(
        facts({
          founding: { step: { kind: 'none' }, twoClusters, conflictSinceMs: nowMs - sinceMs, differing: [] },
        }),
      )[0];
    const found = shown(30_000);
    assert.deepEqual([found?.code, found?.state], ['consensus.two-clusters', 'failed']);
    assert.equal(found?.evidence, 'u1: node-a\nu2: node-x');
    const early = shown(29_000);
    assert.deepEqual([early?.code, early?.state], ['consensus.other-cluster', 'waiting'], 'it may give way');
    assert.equal(early?.evidence, found?.evidence);
    assert.doesNotMatch(early?.endedBy ?? '', /reset/);
  });

  test('a busy port, a full disk and other exits of etcd have different conditions', () => {
    const code = (line: string) =>
      conditionsOf(
        facts({
          joining: { kind: 'start', state: 'existing', members: {} },
          unit: { state: 'failed', exit: { code: 1 }, lastLines: [line] },
        }),
      ).map((condition) => condition.code)[0];
    assert.equal(code('listen tcp 10.42.0.1:7373: bind: address already in use'), 'consensus.port-busy');
    assert.equal(code('write wal: no space left on device'), 'consensus.disk-full');
    assert.equal(code('panic'), 'consensus.etcd-failed');
  });

  test('nodes with etcd 3.4 and 3.5 do not vote together', () => {
    const versions = new Map([
      ['a', '3.4.23'],
      ['b', '3.5.16'],
      ['c', 'missing'],
    ]);
    assert.equal(conditionsOf(facts({ versions }))[0]?.code, 'consensus.versions-differ');
    // Too slow to say it while it starts: no other release for that.
    versions.set('a', 'unknown');
    assert.deepEqual(conditionsOf(facts({ versions })), []);
  });
});
