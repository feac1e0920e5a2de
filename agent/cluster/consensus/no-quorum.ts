import { count } from '../../base/plural.ts';
import type { FoundCondition } from '../engine/controller.ts';
import type { ConditionFacts } from './condition-facts.ts';

/** Machines that are powered on together can be minutes apart, and etcd needs time to replay its log. */
const START_MS = 300_000;
const SEE_LOG = 'journalctl -u clusteros-etcd';

/**
 * Why there is no quorum. A recovery discards data, so it is suggested only when voters vanish from a cluster that
 * this agent has seen working, or when a start takes too long. Pure.
 *
 * @param voters their ids; empty until a member answers
 * @param forMs how long there has been no quorum
 */
export function noQuorum(facts: ConditionFacts, voters: readonly string[], forMs: number): FoundCondition {
  const { observation, members, hadQuorum, unit, nameOf } = facts;
  const { self, present } = observation;
  const missing = voters.filter((id) => id !== self && !present.includes(id)).map(nameOf);
  const required = Math.floor(voters.length / 2) + 1;
  const reachable = voters.length - missing.length;
  const isEarly = forMs < START_MS;
  const hasCopy = members.some(({ learner, name }) => learner && name === self);
  const recover = hasCopy
    ? 'run sudo node-agent recover --force-new-cluster (this node has a copy of the data)'
    : 'see node-agent recover --help';
  const condition = (summary: string, endedBy: string): FoundCondition => ({
    code: 'consensus.no-quorum',
    state: 'waiting',
    summary,
    evidence: missing.length > 0 ? `missing: ${missing.join(', ')}` : undefined,
    endedBy,
  });
  const tally = `no quorum: ${reachable} of ${count(voters.length, 'voter')} reachable`;

  if (voters.length === 0) {
    if (!isEarly || hadQuorum)
      return condition('no quorum: no voter is reachable', `start the voters. If they are lost, ${recover}`);
    return unit.state === 'running'
      ? condition('etcd is starting', 'no action needed')
      : condition('contacting the voters of the cluster', 'no action needed if the voters are running');
  }
  if (reachable >= required) {
    const summary = `${tally}, but etcd does not answer`;
    if (!isEarly)
      return condition(summary, `see ${SEE_LOG} on the voters. If their data is lost, ${recover}`);
    if (hadQuorum || unit.state === 'failed')
      return condition(summary, `wait; if this persists, see ${SEE_LOG}`);
    return condition('etcd is starting', 'no action needed');
  }
  const more = required - reachable;
  const start = `start ${more > 1 ? `${more} of ${missing.join(', ')}` : missing.join(' or ')}`;
  const lost = `If ${missing.length === 1 ? 'it is' : 'they are'} lost, ${recover}`;
  return condition(`${tally}, ${required} required`, isEarly && !hadQuorum ? start : `${start}. ${lost}`);
}
