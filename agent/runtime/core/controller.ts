import * as z from 'zod';
import { AgentError, expected } from '../../base/errors.ts';
import { clock } from '../../base/host.ts';
import type { KeyHolder } from '../../cluster/cluster-key/held-keys.ts';
import { takeSealedSecret } from '../../cluster/cluster-key/rotation-records.ts';
import { callCore } from '../../cluster/discovery/call-core.ts';
import type { PeerChannel } from '../../cluster/discovery/channel/channel.ts';
import type { Controller, FoundCondition, Outcome, View } from '../../cluster/engine/controller.ts';
import { selfIn } from '../../cluster/engine/self.ts';
import type { Events } from '../../cluster/events/recorder.ts';
import { keyOfSecret } from '../../node/identity/core-secret.ts';
import type { Identity } from '../../node/identity/identity.ts';
import { type ClusterKey, coreKeysOf, rootOf } from '../../node/identity/key-uses.ts';
import { fingerprint, wireguardKeys } from '../../node/identity/keys.ts';
import { type EraseDeps, eraseSecrets } from './erase.ts';
import { coreNodesOf } from './nodes.ts';

interface CoreDeps extends EraseDeps {
  readonly keys: KeyHolder;
  readonly channel: Pick<PeerChannel, 'call' | 'handle'>;
  readonly events: Pick<Events, 'record'>;
}

const KIND = 'core-secret';
const question = z.object({ fingerprint: z.string().max(8) });
const answer = z.object({ secret: z.base64().max(64) });

const [ASK_MS, LOOK_MS] = [1_000, 30_000];
/** Views differ for some seconds: so long a node waits before it erases, or complains. */
const STEADY_MS = 15_000;

/** Writes `core`. Gets the core secret when this node is promoted, and erases what it held when it is demoted. */
export function createCore(deps: CoreDeps): Controller {
  const { keys, workloads, events } = deps;
  let since = { mark: '', atMs: 0 };
  let erased = { atMs: Number.NEGATIVE_INFINITY, conditions: [] as readonly FoundCondition[] };
  let outputs: NonNullable<Outcome['outputs']> = {};
  giveSecrets(deps);

  async function asCore(self: Identity, held: ClusterKey, isSteady: boolean): Promise<Outcome> {
    try {
      const secrets: Record<string, string> = {};
      for (const key of coreKeysOf(held))
        secrets[fingerprint(key)] = (rootOf(held, key) ?? (await fetchSecret(deps, self, key))).toString(
          'base64',
        );
      if (Object.keys(secrets).join() !== Object.keys(held.secrets ?? {}).join())
        await keys.holdSecrets(secrets);
      if (held.secrets === undefined)
        events.record({ kind: 'core.promoted', summary: 'this node is a core node' });
      return {};
    } catch (error) {
      expected(error, 'node.silent');
      return {
        conditions: isSteady && error instanceof AgentError ? [noSecret(error)] : [],
        againMs: ASK_MS,
      };
    }
  }

  async function asWorker(held: ClusterKey, nowMs: number): Promise<Outcome> {
    if (held.secrets !== undefined) {
      await keys.holdSecrets({});
      events.record({
        kind: 'core.demoted',
        summary: 'this node is a worker, and erases the secrets that it held',
      });
    } else if (nowMs - erased.atMs < LOOK_MS)
      return { conditions: erased.conditions, againMs: erased.atMs + LOOK_MS - nowMs };
    erased = { atMs: nowMs, conditions: await eraseSecrets(deps) };
    return { conditions: erased.conditions, againMs: LOOK_MS };
  }

  return {
    name: 'core',
    inputs: ['facts', 'clusterKey', 'gossip', 'consensus', 'registry', 'roles'],
    outputs: ['core'],
    async reconcile(view): Promise<Outcome> {
      const [held, self, consensus] = [keys.now(), selfIn(view)?.identity, view.get('consensus')];
      if (held === undefined || self === undefined || coreKeysOf(held).length === 0) return {};
      const core = coreNodesOf(view, workloads);
      const isKnown = view.get('registry') !== undefined && Boolean(view.get('gossip')?.members.length);
      if (isKnown && consensus?.voters.length) outputs = { core };
      const isSure = isKnown && consensus?.quorum === true;
      const isCore = core.includes(self.id) || (!isSure && consensus?.lastVoters?.includes(self.id) === true);
      const mayErase = !isCore && isSure && !consensus.runsEtcd && !holdsRole(view);
      const [mark, nowMs] = [
        `${isCore} ${mayErase} ${coreKeysOf(held).map(fingerprint)}`,
        clock.monotonicMs(),
      ];
      if (mark !== since.mark) since = { mark, atMs: nowMs };
      const leftMs = since.atMs + STEADY_MS - nowMs;
      if (isCore) return { outputs, ...(await asCore(self, held, leftMs <= 0)) };
      if (!mayErase) return { outputs };
      return { outputs, ...(leftMs > 0 ? { againMs: leftMs } : await asWorker(held, nowMs)) };
    },
  };
}

/** A rotation waits for a node that would lose its vote or its role without the new secret. */
export function awaitsSecret(view: Pick<View, 'get'>, held: ClusterKey): boolean {
  const self = selfIn(view)?.identity.id ?? '';
  const needs = view.get('consensus')?.voters.includes(self) || holdsRole(view);
  return needs && coreKeysOf(held).some((key) => rootOf(held, key) === undefined);
}

function holdsRole({ get }: Pick<View, 'get'>): boolean {
  return (get('roles') ?? []).some(({ state }) => state === 'holding' || state === 'stopping');
}

function giveSecrets({ channel, keys, get, workloads }: CoreDeps): void {
  channel.handle(KIND, async ({ id }, body) => {
    const secret = keys.now()?.secrets?.[question.parse(body).fingerprint];
    if (typeof secret === 'string' && coreNodesOf({ get }, workloads).includes(id)) return { secret };
    const message =
      secret === undefined ? 'it lacks the secret too' : 'it does not count this node as a core node';
    throw new AgentError({ code: 'core.refused', exit: 'refused', message });
  });
}

/** The key proves its secret, so nobody needs to be trusted for it. @throws AgentError `node.silent` */
async function fetchSecret(deps: CoreDeps, { id, seed }: Identity, key: Buffer): Promise<Buffer> {
  const sealed = await takeSealedSecret(deps.etcd, key, id, wireguardKeys(seed).privateKey).catch((error) =>
    expected(error, 'etcd.'),
  );
  if (sealed !== undefined && keyOfSecret(sealed).equals(key)) return sealed;
  const said = await callCore(deps.channel, deps, KIND, { fingerprint: fingerprint(key) });
  const secret = Buffer.from(answer.safeParse(said).data?.secret ?? '', 'base64');
  if (keyOfSecret(secret).equals(key)) return secret;
  throw new AgentError({
    code: 'node.silent',
    exit: 'notRunning',
    message: 'the secret does not match the cluster key',
  });
}

function noSecret({ message, evidence = message }: AgentError): FoundCondition {
  return {
    code: 'core.no-secret',
    state: 'waiting',
    summary: 'this node is to be a core node, but has not received the core secret',
    evidence,
    endedBy: 'start another core node, and give all nodes the same settings below workloads',
  };
}
