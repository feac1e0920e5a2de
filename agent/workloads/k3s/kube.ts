import * as z from 'zod';
import type { LabelChanges } from '../../base/config/labels.ts';
import { AgentError } from '../../base/errors.ts';
import { clock } from '../../base/host.ts';
import { LEAVING_LABEL, PORTS } from './config.ts';
import { planEvictions } from './evictions.ts';
import { ACCOUNT_LABEL, type Grant, HUB, SERVICE_ACCOUNTS } from './grants.ts';
import {
  firstFault,
  jsonOf,
  type KubeNode,
  type KubePod,
  movablePods,
  noAnswer,
  nodesIn,
  podsIn,
  rowsIn,
} from './kube-answers.ts';
import { connectionTo } from './kube-connection.ts';

/** The API of the server on this node, as its administrator. */
export interface Kube {
  /** @returns whether it answers and has what it needs, or why not. Never throws */
  ready(): Promise<true | string>;
  /** @throws AgentError `k3s.no-answer` */
  nodes(): Promise<readonly KubeNode[]>;
  /** Why a node is not ready, in the words of Kubernetes. @throws AgentError `k3s.no-answer` */
  whyNotReady(name: string): Promise<string>;
  /** Of one namespace, or of all. @throws AgentError `k3s.no-answer` */
  pods(namespace?: string): Promise<readonly KubePod[]>;
  /** Whether it has objects of users: see {@link OF_USERS}. @throws AgentError `k3s.no-answer` */
  isUsed(): Promise<boolean>;
  /** With its membership in etcd, when it is a server; what is not there is fine. @throws AgentError `k3s.no-answer` */
  removeNode(name: string): Promise<void>;
  /**
   * Give a node no new pods, and ask its pods to move: those of a DaemonSet stay, and so do those that a
   * PodDisruptionBudget still needs there. To be repeated.
   *
   * @param how `returns`: see `planEvictions`
   * @returns `NAMESPACE/NAME` of those that have not gone yet
   * @throws AgentError `k3s.no-answer`
   */
  evacuate(node: KubeNode, how: { readonly returns: boolean }): Promise<readonly string[]>;
  /** A node that was to leave takes pods again. @throws AgentError `k3s.no-answer` */
  welcome(name: string): Promise<void>;
  /** Null removes a label; a node that has gone is fine. @throws AgentError `k3s.no-answer` */
  label(name: string, changes: LabelChanges): Promise<void>;
  /** A token that expires. @throws AgentError `k3s.no-answer` */
  grant(grant: Grant): Promise<{ readonly ca: string; readonly token: string }>;
  /** End the tokens of all people but those with these ids. @throws AgentError `k3s.no-answer` */
  revokeAllBut(accounts: readonly number[]): Promise<void>;
}

/** With the same accounts only for a token that was granted while its account was being disabled. */
const REVOKE_MS = 30_000;

const grantSchema = z.object({ status: z.object({ token: z.string() }) });

const AS_PATCH = { 'content-type': 'application/merge-patch+json' };
const AS_METADATA = { accept: 'application/json;as=PartialObjectMetadataList;v=v1;g=meta.k8s.io' };

/** A new Kubernetes has none of these outside `kube-system`, but for the certificate in each namespace. */
const OF_USERS = [
  ...['pods', 'secrets', 'configmaps', 'persistentvolumeclaims'].map((kind) => `/api/v1/${kind}`),
  ...['apps/v1/deployments', 'apps/v1/statefulsets', 'batch/v1/cronjobs'].map((kind) => `/apis/${kind}`),
];
const NOT_BUILT_IN = 'metadata.namespace!=kube-system,metadata.name!=kube-root-ca.crt';

const nodeSchema = z.object({
  status: z.object({ conditions: z.array(z.object({ type: z.string(), message: z.string().default('') })) }),
});

/** @param data folder of k3s: its certificates are there once it has started */
export function createKube(data: string, api = `https://127.0.0.1:${PORTS.api}`): Kube {
  const { ask, read, list, create, remove } = connectionTo(data, api);

  let revoked: { readonly accounts: string; readonly atMs: number } | undefined;

  const podsWhere = async (fieldSelector: string) =>
    movablePods(await list(`/api/v1/pods?${new URLSearchParams({ fieldSelector })}`, AS_METADATA));

  async function change(name: string, patch: object): Promise<void> {
    const { status } = await ask('PATCH', `/api/v1/nodes/${encodeURIComponent(name)}`, AS_PATCH, patch);
    if (status >= 300 && status !== 404) throw noAnswer(`HTTP ${status}`);
  }

  return {
    async ready() {
      try {
        const { status, text } = await ask('GET', '/readyz');
        return status === 200 || `the API is not ready: ${firstFault(text)}`;
      } catch (error) {
        return error instanceof AgentError ? (error.evidence ?? error.message) : String(error);
      }
    },
    nodes: async () => nodesIn(await list('/api/v1/nodes?includeObject=Metadata')),
    async whyNotReady(name) {
      const { text } = await ask('GET', `/api/v1/nodes/${encodeURIComponent(name)}`);
      const conditions = nodeSchema.safeParse(jsonOf(text)).data?.status.conditions ?? [];
      return conditions.find(({ type }) => type === 'Ready')?.message || 'no reason given';
    },
    async pods(namespace) {
      const where = namespace === undefined ? '' : `namespaces/${namespace}/`;
      // From the server's memory: there may be thousands.
      const query = 'includeObject=None&resourceVersion=0';
      return podsIn(await list(`/api/v1/${where}pods?${query}`));
    },
    async isUsed() {
      for (const kind of OF_USERS) {
        // The claims of the notebooks exist before anybody uses them.
        const fieldSelector =
          NOT_BUILT_IN + (kind.endsWith('claims') ? `,metadata.namespace!=${HUB.name}` : '');
        const query = new URLSearchParams({ fieldSelector, includeObject: 'None', limit: '1' });
        if (rowsIn(await list(`${kind}?${query}`)).length > 0) return true;
      }
      return false;
    },
    removeNode: (name) => remove(`/api/v1/nodes/${encodeURIComponent(name)}`),
    async evacuate({ name, isCordoned }, { returns }) {
      // Without the label, the cordon of an operator outlasts `welcome`.
      if (!isCordoned)
        await change(name, {
          metadata: { labels: { [LEAVING_LABEL]: 'yes' } },
          spec: { unschedulable: true },
        });
      const here = `spec.nodeName=${name}`;
      const unfinished = `${here},status.phase!=Succeeded,status.phase!=Failed`;
      const running = await podsWhere(unfinished);
      const { evicted, awaited } = planEvictions(await podsWhere(here), running, returns);
      for (const { name: pod, namespace } of evicted) {
        const wish = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name: pod, namespace } };
        // 429: not yet, by a PodDisruptionBudget.
        await ask('POST', `/api/v1/namespaces/${namespace}/pods/${pod}/eviction`, {}, wish);
      }
      return awaited;
    },
    welcome: (name) =>
      change(name, { metadata: { labels: { [LEAVING_LABEL]: null } }, spec: { unschedulable: null } }),
    label: (name, labels) => change(name, { metadata: { labels } }),
    async revokeAllBut(accounts) {
      const now = { accounts: accounts.join(), atMs: clock.monotonicMs() };
      if (revoked?.accounts === now.accounts && now.atMs - revoked.atMs < REVOKE_MS) return;
      const query = new URLSearchParams({ labelSelector: ACCOUNT_LABEL, includeObject: 'Metadata' });
      for (const { name, labels } of rowsIn(await list(`${SERVICE_ACCOUNTS}?${query}`))) {
        if (!accounts.includes(Number(labels[ACCOUNT_LABEL]))) await remove(`${SERVICE_ACCOUNTS}/${name}`);
      }
      revoked = now;
    },
    async grant({ holder, objects, seconds: expirationSeconds }) {
      for (const [collection, object] of objects) await create(collection, object);
      const made = await create(`${SERVICE_ACCOUNTS}/${holder.name}/token`, {
        apiVersion: 'authentication.k8s.io/v1',
        kind: 'TokenRequest',
        spec: { expirationSeconds },
      });
      const { data } = grantSchema.safeParse(jsonOf(made));
      if (data === undefined) throw noAnswer('no token in the response');
      return { ca: await read('server-ca.crt'), token: data.status.token };
    },
  };
}
