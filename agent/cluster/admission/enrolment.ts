import { AgentError } from '../../base/errors.ts';
import type { Log } from '../../base/log.ts';
import { holdKey } from '../../node/identity/key-store.ts';
import { fingerprint } from '../../node/identity/keys.ts';
import { parseToken } from '../../node/identity/tokens.ts';
import { forgetToken, noteEnrolled } from '../../node/seed/token-file.ts';
import { ENROL_WAITING } from '../../node/status/status.ts';
import type { AddressHeard } from '../discovery/addresses-heard.ts';
import type { Controller, FoundCondition, Outcome } from '../engine/controller.ts';
import type { Events } from '../events/recorder.ts';
import {
  type Asked,
  afterAsking,
  candidatesOf,
  describeAsked,
  keepAsked,
  planAsking,
  type Target,
  targetKey,
} from './ask-members.ts';
import { enrol, type TokenCall } from './enrol.ts';

interface EnrolmentDeps {
  readonly state: string;
  readonly call: TokenCall;
  readonly addressesHeard: () => readonly AddressHeard[];
  readonly events: Pick<Events, 'record'>;
  readonly log: Log;
  /** Monotonic ms. */
  readonly now: () => number;
  /** In [0, 1), to spread load. */
  readonly random: () => number;
}

/**
 * Gets the cluster key for a node that has only a token. Join lists and beacons, which cannot be verified yet, say
 * whom to ask: the token's secret authenticates both sides, so a wrong address only costs a call.
 */
export function enrolmentController(deps: EnrolmentDeps): Controller {
  const { now, random, log } = deps;
  let asked = new Map<string, Asked>();
  let token = '';
  let enrolled = false;

  const ask = async (target: Target, text: string): Promise<boolean> => {
    try {
      const { clusterKey, clusterName } = await enrol(text, target, deps.call);
      await hold(deps, text, clusterKey);
      const details = { address: target.address, cluster: clusterName, key: fingerprint(clusterKey) };
      log.info('enrolled with a token', details);
      deps.events.record({
        kind: 'node.enrolled',
        summary: `this node enrolled with a token and received the cluster key from ${target.address}`,
        details,
      });
      return true;
    } catch (error) {
      if (!(error instanceof AgentError)) throw error;
      const key = targetKey(target);
      const reason = error.evidence ?? error.message;
      if (asked.get(key)?.reason !== reason) log.info('not enrolled', { peer: key, reason });
      asked.set(key, afterAsking(asked.get(key), reason, now(), random()));
      return false;
    }
  };

  return {
    name: 'enrolment',
    inputs: ['facts', 'contacts'],
    outputs: [],
    async reconcile(view): Promise<Outcome> {
      const facts = view.get('facts');
      const settings = facts?.settings.settings;
      const identity = facts?.identity;
      if (facts?.token === undefined || facts.key !== undefined || !settings) return {};
      if (!identity || identity instanceof AgentError || (enrolled && token === facts.token)) return {};
      if (token !== facts.token) {
        asked = new Map();
        enrolled = false;
      }
      token = facts.token;
      const contacts = (view.get('contacts') ?? []).map(({ address, peerPort }) => ({
        address,
        port: peerPort,
      }));
      const candidates = candidatesOf(contacts, deps.addressesHeard());
      asked = keepAsked(asked, candidates);
      const { targets, againMs } = planAsking(candidates, asked, now());
      const done = await Promise.all(targets.map((target) => ask(target, token)));
      enrolled = done.includes(true);
      return { conditions: enrolled ? [] : [waiting(token, candidates, asked)], againMs };
    },
  };
}

/** In this order a power cut at any moment leaves a node that asks again, or one that has the key. */
async function hold({ state }: EnrolmentDeps, text: string, clusterKey: Buffer): Promise<void> {
  await noteEnrolled(state, parseToken(text)?.id ?? '');
  await holdKey(state, clusterKey);
  await forgetToken(state);
}

function waiting(
  text: string,
  candidates: readonly Target[],
  asked: ReadonlyMap<string, Asked>,
): FoundCondition {
  const id = parseToken(text)?.id ?? '';
  return {
    code: ENROL_WAITING,
    state: 'waiting',
    summary: `waiting for a member that accepts the token ${id}`,
    evidence: candidates.length === 0 ? 'no member has been found yet' : describeAsked(asked),
    endedBy:
      candidates.length === 0
        ? 'start a cluster member on this network, or run node-agent join ADDRESS'
        : 'if the token is expired or used up, replace it: run node-agent token create on a member',
  };
}
