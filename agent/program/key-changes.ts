import * as z from 'zod';
import { expected } from '../base/errors.ts';
import type { Log } from '../base/log.ts';
import { KEYS } from '../base/records/keys.ts';
import { nodeId, tokenId, waitingRecord } from '../base/records/records.ts';
import { createApplicant } from '../cluster/admission/applicant.ts';
import { createEnrolServer, ENROL_KIND } from '../cluster/admission/enrol.ts';
import { enrolmentController } from '../cluster/admission/enrolment.ts';
import { keptEvictionsController } from '../cluster/admission/kept-evictions.ts';
import { tokenClock } from '../cluster/admission/token-clock.ts';
import { createTokenStore, type Taken, type TokenEtcd } from '../cluster/admission/token-store.ts';
import { answerApplicant, application } from '../cluster/admission/waiting.ts';
import type { KeyHolder } from '../cluster/cluster-key/held-keys.ts';
import { createLastVoters } from '../cluster/cluster-key/last-voters.ts';
import { lockOutController } from '../cluster/cluster-key/lock-out.ts';
import { answerRekey } from '../cluster/cluster-key/rekey.ts';
import { rekeyController } from '../cluster/cluster-key/rekey-controller.ts';
import { rotationController } from '../cluster/cluster-key/rotation-controller.ts';
import { type RotationEtcd, readRotation } from '../cluster/cluster-key/rotation-records.ts';
import type { AddressHeard } from '../cluster/discovery/addresses-heard.ts';
import { callCore } from '../cluster/discovery/call-core.ts';
import { REKEY } from '../cluster/discovery/channel/answering.ts';
import type { PeerChannel } from '../cluster/discovery/channel/channel.ts';
import type { Refusals } from '../cluster/discovery/refusals.ts';
import type { Controller, View } from '../cluster/engine/controller.ts';
import type { Events } from '../cluster/events/recorder.ts';
import { bootedAtMs } from '../cluster/time/booted-at.ts';
import { type ClusterKey, caKeysOf, gossipKeys, keyInForce, keysInUse } from '../node/identity/key-uses.ts';
import { fingerprint } from '../node/identity/keys.ts';
import type { KeyChange } from '../runtime/contract/workload.ts';

interface KeyChangeDeps {
  readonly state: string;
  readonly keys: KeyHolder;
  readonly etcd: RotationEtcd & TokenEtcd;
  readonly discovery: {
    readonly channel: PeerChannel;
    readonly addressesHeard: { list(): readonly AddressHeard[] };
    readonly refusals: Refusals;
    forgetCards(): void;
  };
  readonly gossip: { holdsKeys(keys: readonly Uint8Array[]): Promise<boolean> };
  readonly consensus: { hasApplied(caKeys: readonly Uint8Array[]): boolean };
  readonly self: () => string | undefined;
  readonly get: View['get'];
  /** This node votes or holds a role, and lacks a core secret of these keys. */
  readonly awaitsSecret: (held: ClusterKey) => boolean;
  readonly clusterName: () => string;
  readonly events: Pick<Events, 'record'>;
  readonly log: Log;
  /** Monotonic ms. */
  readonly now: () => number;
  /** @returns whether they are done with the phase */
  readonly tellWorkloads: (change: KeyChange) => boolean;
  readonly wallClock: () => Date;
  /** In [0, 1), to spread load. */
  readonly random: () => number;
  /** From the system's generator. */
  readonly randomBytes: (bytes: number) => Buffer;
}

export interface KeyChanges {
  readonly controllers: readonly Controller[];
  /** Etcd may be started again for new certificates now: during our turn, and after the key was replaced. */
  mayRestart(): boolean;
  /** For admission to a closed cluster. */
  isWaiting(): boolean;
}

/** etcd has this long to start again after the key was replaced; then it waits for its turn like any other. */
const REPLACED_MS = 300_000;

/** All by which a node gets the cluster key or another one; registers what peers may ask for it. */
export function createKeyChanges(deps: KeyChangeDeps): KeyChanges {
  const { keys, etcd, events, log, now, random } = deps;
  const { channel, addressesHeard, refusals } = deps.discovery;
  let replacedMs = Number.NEGATIVE_INFINITY;
  answerPeers(deps);
  const applicant = createApplicant({
    ...{ channel, refusals, now, random, addressesHeard: addressesHeard.list },
    async take(key) {
      await keys.adopt({ key });
      // Those of other waiting machines: they would be peers of this node's mesh.
      deps.discovery.forgetCards();
      replacedMs = now();
      events.record({
        kind: 'node.enrolled',
        summary: 'this node was admitted and received the cluster key',
      });
    },
  });
  const common = { keys, events, log, now, random };
  return {
    mayRestart: () => keys.now()?.next !== undefined || now() - replacedMs < REPLACED_MS,
    isWaiting: applicant.isWaiting,
    controllers: [
      applicant.controller,
      lockOutController(deps),
      keptEvictionsController({ etcd, state: deps.state, events, wallClock: deps.wallClock }),
      tokenClock({ etcd, state: deps.state, wallClock: deps.wallClock, bootedAtMs, now: deps.now }),
      rotationController({
        ...common,
        etcd,
        seen: ({ phase }) => {
          const held = keys.now();
          if (held !== undefined) deps.tellWorkloads({ everywhere: true, phase, key: keyInForce(held) });
        },
        isApplied: async (held) =>
          deps.tellWorkloads({ everywhere: false, phase: held.next?.phase, key: keyInForce(held) }) &&
          !deps.awaitsSecret(held) &&
          deps.consensus.hasApplied(caKeysOf(held)) &&
          (await deps.gossip.holdsKeys(gossipKeys(held))),
      }),
      rekeyController({
        ...common,
        channel,
        voters: createLastVoters(deps.state, deps.self),
        addressesHeard: addressesHeard.list,
        replaced: () => {
          replacedMs = now();
        },
      }),
      enrolmentController({
        ...common,
        state: deps.state,
        call: channel.call,
        addressesHeard: addressesHeard.list,
      }),
    ],
  };
}

/** A new machine may know only a worker, which has a core node write for it. */
const [TAKE_TOKEN, LIST_APPLICANT] = ['take-token', 'list-applicant'];
const tokenUse = z.object({ token: tokenId, node: nodeId });
const listing = waitingRecord.omit({ admitted: true }).extend({ id: nodeId });
const taken: z.ZodType<Taken> = z.union([
  z.object({ outcome: z.literal('taken') }),
  z.object({ outcome: z.literal('refused'), reason: z.string() }),
]);

/** What machines without the current key may ask for. */
function answerPeers(deps: KeyChangeDeps): void {
  const { keys, etcd, events } = deps;
  const { channel, refusals } = deps.discovery;
  const isRotating = async () => {
    const phase = (await readRotation(etcd))?.rotation.phase ?? 'done';
    return phase !== 'done' || (await etcd.range(KEYS.lockOut)).kvs.length > 0;
  };
  const isWorker = () => deps.get('consensus')?.isRelayed === true;
  const tokens = createTokenStore({ etcd, now: deps.wallClock, random: deps.randomBytes });
  channel.handle(TAKE_TOKEN, (_peer, body) => {
    const { token, node } = tokenUse.parse(body);
    return tokens.take(token, node);
  });
  channel.handle(LIST_APPLICANT, (_peer, body) =>
    answerApplicant(etcd, deps.get('registry') ?? {}, listing.parse(body), async () => undefined),
  );
  const enrolServer = createEnrolServer({
    tokens: {
      take: async (token, node) =>
        isWorker()
          ? taken.parse(await callCore(channel, deps, TAKE_TOKEN, { token, node }))
          : tokens.take(token, node),
    },
    clusterKey: () => keys.now()?.current,
    clusterName: deps.clusterName,
    isRotating,
  });
  channel.handle(ENROL_KIND, async (peer) => {
    const answer = await enrolServer(peer.token, peer.id);
    if ('refused' in answer) refusals.record(peer.address, 'token', answer.refused);
    else
      events.record({
        kind: 'node.enrolled',
        summary: `sent the cluster key to the machine at ${peer.address}, which enrolled with the token ${peer.token}`,
        node: peer.id,
        details: { address: peer.address, token: peer.token },
      });
    return answer;
  });
  channel.handle(REKEY, async ({ id, replacedKey, address }, body) => {
    const [name, registry] = [application.safeParse(body).data?.applicant, deps.get('registry')];
    // A machine that has just got the key still remembers that it was refused, and asks once more.
    const hasKey = replacedKey === fingerprint(keys.now()?.current ?? Buffer.alloc(0));
    if (name !== undefined && registry?.admission?.closed && !hasKey) {
      const key = async () => ((await isRotating()) ? undefined : keys.now()?.current);
      const applicant = { id, name, address };
      const enter = isWorker() ? () => callCore(channel, deps, LIST_APPLICANT, applicant) : undefined;
      const answered = answerApplicant(etcd, registry, applicant, key, enter);
      return answered.catch((error) => expected(error, 'etcd.', 'node.silent') ?? { closed: true });
    }
    const fingerprints = () => {
      const held = keys.now();
      return held === undefined ? [] : keysInUse(held).map(fingerprint);
    };
    const answer = await answerRekey({ etcd, fingerprints }, id, replacedKey);
    events.record({
      kind: 'key.given',
      summary: `sent the new cluster key to a node at ${address} that missed the rotation`,
      node: id,
      details: { address, from: replacedKey, to: answer.newFingerprint },
    });
    return answer;
  });
}
