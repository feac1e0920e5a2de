/** Prometheus and Alertmanager, on the two nodes that have a seat. */
import * as path from 'node:path';
import type { Port } from '../../base/config/ports.ts';
import { clock, files, tcp } from '../../base/host.ts';
import { authorityFrom } from '../../cluster/consensus/certificates/authority.ts';
import type { Authority } from '../../cluster/consensus/certificates/certificate.ts';
import { ensureCertificates } from '../../cluster/consensus/certificates/files.ts';
import { digestOfConfig } from '../../cluster/engine/child-units.ts';
import type { FoundCondition } from '../../cluster/engine/controller.ts';
import { viewOf } from '../../interface/api/view.ts';
import { scrapeTargets } from '../../interface/metrics/targets.ts';
import { keysInUse, rootOf } from '../../node/identity/key-uses.ts';
import { clusterSubkey } from '../../node/identity/keys.ts';
import type { NodeContext, NodeUnit, NodeWorkload, Obstacle } from '../../runtime/contract/workload.ts';
import {
  alertmanagerArguments,
  alertmanagerFiles,
  type Files,
  prometheusArguments,
  prometheusFiles,
  retentionBytes,
  targetFiles,
  webhookUrl,
} from './config.ts';
import { ALERTMANAGER, MONITORING, PORTS, PROMETHEUS, placesIn, SECRET_FOLDER } from './places.ts';
import { copiesIn, recordIn, seatsIn } from './seats.ts';
import { localSecret } from './secret.ts';
import { monitoringService } from './service.ts';

const CONNECT_MS = 3_000;

const NO_KEY: Obstacle = {
  reason: 'this node does not have the key for the certificates of the monitoring yet',
  endedBy: 'no action needed while a core node runs',
};

const NO_SECRET: FoundCondition = {
  code: 'monitoring.no-secret',
  state: 'misconfigured',
  summary: 'the webhook gets no alerts: alerts.webhook needs a secret, and none is stored that fits',
  endedBy: 'run node-agent alert secret',
};

/** @param scraped the workloads that have metrics */
export function createMonitoring(scraped: readonly NodeWorkload[]): NodeWorkload {
  /** As last written. */
  let targets = '';
  const writeTargets = async (context: NodeContext): Promise<void> => {
    const wanted = targetsOf(context, scraped);
    if (JSON.stringify(wanted) !== targets) await write(placesIn(context.paths).prometheus.config, wanted);
    targets = JSON.stringify(wanted);
  };
  return {
    name: MONITORING,
    placement: 'every',
    program: ALERTMANAGER,
    service: monitoringService,
    stopMs: 20_000,
    coreNodes: seatsIn,
    coreFolders: [SECRET_FOLDER],
    ports: () => [
      portOf(PORTS.prometheus, 'Prometheus'),
      portOf(PORTS.alertmanager, 'Alertmanager'),
      portOf(PORTS.gossip, "Alertmanager's gossip"),
    ],
    async units(context) {
      if (!seatsIn(context.view).includes(context.me)) return elsewhere(context);
      const keys = authorityKeys(context);
      return keys.length === 0 ? NO_KEY : unitsOf(context, keys);
    },
    async prepare(context) {
      const [signer, ...others] = authorityKeys(context).map(authorityFrom);
      if (signer === undefined) throw new Error(NO_KEY.reason);
      const authorities: [Authority, ...Authority[]] = [signer, ...others];
      const [places, wanted] = [placesIn(context.paths), await filesOf(context)];
      for (const program of ['prometheus', 'alertmanager'] as const) {
        const { config } = places[program];
        await ensureCertificates(config, { nodeId: context.me, meshAddress: context.address, authorities });
        await write(config, wanted[program]);
      }
      await writeTargets(context);
    },
    async tend(context) {
      await writeTargets(context);
      const { alerts } = context.settings;
      const stored = await localSecret(context.paths);
      const isOnItsWay = stored?.stamp !== recordIn(context.view).record?.secret;
      const lacks = alerts.webhook !== '' && webhookUrl(alerts, stored?.secret ?? '') === undefined;
      return lacks && !isOnItsWay ? [NO_SECRET] : [];
    },
    async ready({ address }) {
      if ((await tcp.refusal(address, PORTS.prometheus, CONNECT_MS)) === undefined) return true;
      return {
        reason: 'Prometheus does not accept connections yet',
        endedBy: 'no action needed during startup; otherwise see journalctl -u clusteros-node-prometheus',
      };
    },
    hint: async ({ settings: { alerts } }) =>
      alerts.email === '' && alerts.webhook === ''
        ? 'nobody gets its alerts: set alerts.email or alerts.webhook'
        : undefined,
  };
}

function portOf(port: number, summary: string): Port {
  return { port, protocol: 'tcp', audience: 'mesh', summary, boundToMesh: true, systemOnly: true };
}

function elsewhere({ view }: NodeContext) {
  const names = copiesIn(view).map(({ name }) => name);
  return {
    isElsewhere: true,
    reason: names.length === 0 ? 'no node was chosen for it yet' : `it runs on ${names.join(' and ')}`,
    endedBy: 'no action needed; to choose the nodes, set workloads.monitoring.where',
  } as const;
}

/** The first signs. Not etcd's authority: a certificate of that has all rights in the cluster. */
function authorityKeys({ view }: NodeContext): Buffer[] {
  const held = view.get('clusterKey');
  const roots = held === undefined ? [] : keysInUse(held).flatMap((key) => rootOf(held, key) ?? []);
  return roots.map((root) => clusterSubkey(root, 'monitoringCa'));
}

async function filesOf({
  settings,
  paths,
}: NodeContext): Promise<{ prometheus: Files; alertmanager: Files }> {
  const { prometheus, alertmanager } = placesIn(paths);
  return {
    prometheus: prometheusFiles(settings.cluster.name, prometheus.config),
    alertmanager: alertmanagerFiles(settings, (await localSecret(paths))?.secret ?? '', alertmanager.config),
  };
}

/** A disk seldom grows. */
const DISK_MS = 600_000;
let disk: { readonly folder: string; readonly bytes: number; readonly atMs: number } | undefined;

async function diskBytes(folder: string): Promise<number> {
  const atMs = clock.monotonicMs();
  if (disk?.folder !== folder || atMs - disk.atMs >= DISK_MS)
    disk = { folder, bytes: await files.totalBytes(folder), atMs };
  return disk.bytes;
}

async function unitsOf(context: NodeContext, keys: readonly Buffer[]): Promise<NodeUnit[]> {
  const { address, me, paths, settings, view } = context;
  const [{ prometheus, alertmanager }, wanted] = [placesIn(paths), await filesOf(context)];
  const digestOf = (own: Files, words: readonly string[]): string =>
    digestOfConfig(JSON.stringify([own, words]), ...keys.map((key) => key.toString('hex')));
  const bytes = retentionBytes(settings.workloads.monitoring.size, await diskBytes(paths.state));
  const stores = prometheusArguments(
    prometheus.config,
    prometheus.data,
    `${address}:${PORTS.prometheus}`,
    bytes,
  );
  const sendsWith = (peers: readonly string[]): string[] =>
    alertmanagerArguments(alertmanager.config, alertmanager.data, {
      ...{ api: `${address}:${PORTS.alertmanager}`, gossip: `${address}:${PORTS.gossip}`, peers },
    });
  const others = copiesIn(view).filter(({ id }) => id !== me);
  return [
    {
      name: 'node-alertmanager',
      argv: [ALERTMANAGER, ...sendsWith(others.map((other) => `${other.address}:${PORTS.gossip}`))],
      environment: { SECRET_FILE: path.join(alertmanager.config, 'secret') },
      // A new copy joins the one that runs, which must not restart for it.
      configDigest: digestOf(wanted.alertmanager, sendsWith([])),
    },
    {
      name: 'node-prometheus',
      argv: [PROMETHEUS, ...stores],
      configDigest: digestOf(wanted.prometheus, stores),
    },
  ];
}

function targetsOf({ view, settings }: NodeContext, scraped: readonly NodeWorkload[]): Files {
  const names = ['cards', 'consensus', 'gossip', 'ownCard', 'registry'] as const;
  const known = Object.fromEntries(names.map((name) => [name, view.get(name)]));
  const cluster = viewOf(known, clock.monotonicMs(), clock.wallClock());
  return targetFiles(scrapeTargets(cluster, settings, scraped), copiesIn(view));
}

async function write(folder: string, wanted: Files): Promise<void> {
  for (const [name, text] of Object.entries(wanted))
    await files.writeVolatile(path.join(folder, name), text, 0o640);
}
