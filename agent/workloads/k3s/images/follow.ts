import * as path from 'node:path';
import { AgentError } from '../../../base/errors.ts';
import { files } from '../../../base/host.ts';
import type { Paths } from '../../../base/paths.ts';
import { nodesSeenIn } from '../../../cluster/discovery/call-node.ts';
import type { PeerChannel } from '../../../cluster/discovery/channel/channel.ts';
import { ownCardOf } from '../../../cluster/discovery/own-card.ts';
import type { Controller, FoundCondition, View } from '../../../cluster/engine/controller.ts';
import { type Archive, IMAGES, imagesFolder, planArchives, readArchives } from './archives.ts';
import { fetchArchive, offerArchives } from './transfer.ts';

/** Many GiB over a slow network. */
const PASS_MS = 60 * 60_000;
const [REST_MS, RETRY_MS] = [1_000, 10_000];

/**
 * Every node with pods has the archives of container images that an operator loaded on one of them: it copies them from
 * any node that has them, and k3s imports them.
 */
export function followImages(
  paths: Pick<Paths, 'state' | 'run'>,
  channel: Pick<PeerChannel, 'handle' | 'open'>,
): Controller {
  const folder = imagesFolder(paths);
  offerArchives(channel, folder);

  /** @returns why this node does not have it yet */
  async function fetch(
    view: View,
    archive: Archive & { readonly name: string },
    signal: AbortSignal,
  ): Promise<string | undefined> {
    const nodes = nodesSeenIn(view);
    const me = ownCardOf(view)?.id;
    const others = (nodes.gossip?.members ?? []).filter(({ id, status }) => status === 'alive' && id !== me);
    let reason = 'no reachable node has the archive';
    for (const { id } of others) {
      try {
        if (await fetchArchive(channel, nodes, id, archive, folder, signal)) return undefined;
      } catch (error) {
        if (!(error instanceof AgentError)) throw error;
        reason = error.message;
      }
    }
    return reason;
  }

  return {
    name: 'images',
    inputs: ['cards', 'gossip', 'registry', 'ownCard'],
    outputs: [],
    timeoutMs: PASS_MS,
    async reconcile(view, signal) {
      const registry = view.get('registry');
      if (registry === undefined) return {};
      const present = await files.list(folder);
      // k3s makes it when it starts here for the first time, which is no input.
      if (present === undefined)
        return registry.kept?.[IMAGES] ? { againMs: RETRY_MS, restMs: RETRY_MS } : { restMs: REST_MS };
      const { missing, gone } = planArchives(
        readArchives(registry.kept?.[IMAGES]?.value),
        present.map(({ name }) => name),
      );
      for (const name of gone) await files.remove(path.join(folder, name));
      const conditions: FoundCondition[] = [];
      for (const archive of missing) {
        const reason = await fetch(view, archive, signal);
        if (reason !== undefined) conditions.push(lacking(archive.name, reason));
      }
      // Gossip changes all the time.
      if (conditions.length === 0) return { restMs: REST_MS };
      return { conditions, againMs: RETRY_MS, restMs: RETRY_MS };
    },
  };
}

function lacking(name: string, reason: string): FoundCondition {
  return {
    code: 'k3s.images-missing',
    state: 'waiting',
    summary: `the image archive ${name} is missing on this node`,
    evidence: reason,
    endedBy: `start a node that has the archive, or run node-agent image load ${name}`,
  };
}
