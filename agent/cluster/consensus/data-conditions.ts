import type { FoundCondition } from '../engine/controller.ts';
import type { ConditionFacts } from './condition-facts.ts';
import { seriesOf } from './membership.ts';

/** What is wrong with etcd's data and releases, in the operator's words. Pure. */
export function database({ alarms }: ConditionFacts): FoundCondition[] {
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

export function snapshots({ snapshot }: ConditionFacts): FoundCondition[] {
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

export function versions({ versions: known, nameOf }: ConditionFacts): FoundCondition[] {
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
