import { decodeKey } from '../../node/identity/identity.ts';
import { fingerprint } from '../../node/identity/keys.ts';
import type { AddressHeard } from '../discovery/addresses-heard.ts';
import { REKEY } from '../discovery/channel/answering.ts';
import type { PeerChannel } from '../discovery/channel/channel.ts';
import { ownCardOf } from '../discovery/own-card.ts';
import type { Refusals } from '../discovery/refusals.ts';
import type { Controller, FoundCondition, View } from '../engine/controller.ts';
import {
  type Asked,
  afterAsking,
  candidatesOf,
  keepAsked,
  planAsking,
  type Target,
  targetKey,
} from './ask-members.ts';
import { codeOf, verdict } from './waiting.ts';

interface ApplicantDeps {
  readonly channel: Pick<PeerChannel, 'call'>;
  readonly addressesHeard: () => readonly AddressHeard[];
  readonly refusals: Pick<Refusals, 'list'>;
  readonly take: (clusterKey: Buffer) => Promise<void>;
  /** Monotonic ms. */
  readonly now: () => number;
  readonly random: () => number;
}

interface Applicant {
  readonly controller: Controller;
  /** It must not found a cluster of its own meanwhile. */
  isWaiting(): boolean;
}

/** After the cluster's last answer. */
const WAIT_MS = 600_000;
const ASK_MS = 3_000;

/**
 * A new machine whose seed has a replaced key asks that cluster for admission. It trusts whoever knows the key of its seed,
 * as it does in an open cluster. A member never comes here: it believes only a majority, see `rekey.ts`.
 */
export function createApplicant(deps: ApplicantDeps): Applicant {
  const { now } = deps;
  let asked = new Map<string, Asked>();
  let answered: { readonly atMs: number; readonly key: string } | undefined;
  const isWaiting = () => answered !== undefined && now() - answered.atMs < WAIT_MS;

  const ask = async (target: Target, applicant: string, key: string): Promise<Buffer | undefined> => {
    const said = verdict.safeParse(
      (await deps.channel.call(target, REKEY, { applicant }, { replaced: key })).answer,
    ).data;
    if (said === undefined)
      asked.set(targetKey(target), afterAsking(asked.get(targetKey(target)), '', now(), deps.random()));
    else answered = { atMs: now(), key };
    return decodeKey(said?.clusterKey ?? '');
  };

  /** Machines with another key: by their beacons, or those of a join list that have refused ours. */
  const strangers = (view: View, key: string): Target[] => {
    const refusing = deps.refusals
      .list()
      .flatMap(({ code, address }) => (code === 'other-key' ? [address] : []));
    const listed = (view.get('contacts') ?? []).filter(({ address }) => refusing.includes(address));
    const heard = deps.addressesHeard().filter((it) => it.fingerprint !== key);
    return candidatesOf(
      listed.map(({ address, peerPort }) => ({ address, port: peerPort })),
      heard,
    );
  };

  return {
    isWaiting,
    controller: {
      name: 'applicant',
      inputs: ['clusterKey', 'ownCard', 'consensus'],
      outputs: [],
      async reconcile(view) {
        const [held, card] = [view.get('clusterKey'), ownCardOf(view)];
        if (held === undefined || card === undefined || !isNew(view)) return {};
        const key = fingerprint(held.current);
        if (answered?.key !== key) answered = undefined;
        const candidates = strangers(view, key);
        asked = keepAsked(asked, candidates);
        const { targets, againMs } = planAsking(candidates, asked, now());
        const some = targets.slice(0, isWaiting() ? 1 : undefined);
        const given = (await Promise.all(some.map((target) => ask(target, card.name, key)))).find(Boolean);
        if (given !== undefined) await deps.take(given);
        return isWaiting() ? { conditions: [waitsFor(card.id)], againMs: ASK_MS } : { againMs };
      },
    },
  };
}

/** It has no cluster, or one that it founded alone. */
function isNew(view: View): boolean {
  const consensus = view.get('consensus');
  return consensus?.confirmed === false && !consensus.genesis?.ancestors?.length;
}

function waitsFor(id: string): FoundCondition {
  return {
    code: 'admission.waiting',
    state: 'waiting',
    summary: 'waiting for admission: the cluster is closed to new machines',
    endedBy: `run on a core node: sudo node-agent admit ${codeOf(id)}`,
  };
}
