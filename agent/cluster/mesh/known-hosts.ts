import * as path from 'node:path';
import { AgentError } from '../../base/errors.ts';
import { files } from '../../base/host.ts';
import type { Paths } from '../../base/paths.ts';
import { conditionOf } from '../../node/status/status.ts';
import { allCardsOf, ownCardOf } from '../discovery/own-card.ts';
import type { Controller } from '../engine/controller.ts';
import { DOMAIN } from './hosts-block.ts';
import { keptFile } from './kept-file.ts';
import { hostsOf, namedBy } from './node-names.ts';

const VERIFY_MS = 30_000;
const REST_MS = 500;

interface KnownHost {
  readonly name: string;
  /** In the mesh. */
  readonly address: string;
  /** See `Card.hostKey`. */
  readonly key: string | undefined;
}

/** In the form of sshd(8), sorted by name; nodes without a key have no line. Pure. */
export function renderKnownHosts(hosts: readonly KnownHost[]): string {
  const lines = hosts.flatMap(({ name, address, key }) =>
    key === undefined ? [] : [`${name},${name}.${DOMAIN},${address} ${key}\n`],
  );
  return ['# The nodes of the cluster, written by node-agent\n', ...lines.sort()].join('');
}

/** Makes the host key of every node known to ssh on this one: each has signed it with its identity, in its card. */
export function knownHostsController({ run }: Pick<Paths, 'run'>): Controller {
  const file = knownHostsFile(run);
  const keep = keptFile(file);
  return {
    name: 'known-hosts',
    inputs: ['clusterKey', 'ownCard', 'cards', 'registry', 'mesh'],
    outputs: [],
    reads: (view) => [view.get('ownCard'), ...namedBy(view)],
    async reconcile(view) {
      const own = ownCardOf(view);
      const hosts = own && hostsOf(own, view);
      if (hosts === undefined || view.get('clusterKey') === undefined) return {};
      const keys = new Map(allCardsOf(view).map(({ id, hostKey }) => [id, hostKey]));
      const text = renderKnownHosts(
        hosts.map(({ id, name, address }) => ({ name, address, key: keys.get(id) })),
      );
      try {
        await keep(text, () => write(file, text));
        return { againMs: VERIFY_MS, restMs: REST_MS };
      } catch (error) {
        if (!(error instanceof AgentError)) throw error;
        return { conditions: [conditionOf(error)], againMs: VERIFY_MS };
      }
    },
  };
}

/** ssh reads it by the layer `mesh` of the image. */
export function knownHostsFile(run: string): string {
  return path.join(run, 'ssh_known_hosts');
}

async function write(file: string, text: string): Promise<void> {
  const found = await files.readLimited(file, 4 * 1024 * 1024);
  if (found?.bytes.toString('utf8') !== text) await files.writeVolatile(file, text, 0o644);
}
