import { nodeName } from '../../base/config/name.ts';
import { AgentError } from '../../base/errors.ts';
import { files, inPlace, network } from '../../base/host.ts';
import { shortHash } from '../../node/identity/identity.ts';
import type { Controller } from '../engine/controller.ts';
import { selfIn } from '../engine/self.ts';
import { serviceAddress } from './address.ts';
import { type HostEntry, withBlock } from './hosts-block.ts';
import { keptFile } from './kept-file.ts';
import { hostsOf, namedBy } from './node-names.ts';

const LIMIT = 4 * 1024 * 1024;
const VERIFY_MS = 30_000;
const REST_MS = 500;

export interface Service {
  readonly hostName?: string;
  readonly serviceAddress?: number;
}

/** Makes the name of every node and service known on this one, by the hosts file. */
export function namesController(hosts: string, services: readonly Service[] = []): Controller {
  const keep = keptFile(hosts);
  return {
    name: 'names',
    inputs: ['facts', 'clusterKey', 'cards', 'registry', 'mesh'],
    outputs: [],
    reads: (view) => [view.get('facts'), ...namedBy(view)],
    async reconcile(view) {
      const self = selfIn(view);
      if (self === undefined || view.get('clusterKey') === undefined) return {};
      const { identity, settings } = self;
      const own = { id: identity.id, name: nodeName(settings.name, network.hostname(), shortHash(identity)) };
      const entries = hostsOf(own, view);
      if (entries === undefined) return {};
      const named = services.flatMap(({ hostName: name, serviceAddress: number }) =>
        name === undefined || number === undefined || entries.some((node) => node.name === name)
          ? []
          : { name, address: serviceAddress(settings.mesh.range, number) },
      );
      try {
        const all = [...entries, ...named];
        await keep(all.map(({ name, address }) => `${name} ${address}`).join(), () => writeHosts(hosts, all));
        return { againMs: VERIFY_MS, restMs: REST_MS };
      } catch (error) {
        if (!(error instanceof AgentError)) throw error;
        const condition = {
          code: 'names.unwritable',
          state: 'failed' as const,
          summary: `cannot publish the node names: ${error.message}`,
          endedBy: error.fix ?? `make ${hosts} writable for the agent`,
        };
        return { conditions: [condition], againMs: 10_000 };
      }
    },
  };
}

/** Bring the block up to date; the file is only touched when it differs. @throws AgentError */
export async function writeHosts(hosts: string, entries: readonly HostEntry[]): Promise<void> {
  const found = await files.readLimited(hosts, LIMIT);
  if (found === undefined && entries.length === 0) return;
  // latin1 keeps each byte, whatever the file's encoding is.
  const before = found?.bytes.toString('latin1') ?? '';
  const after = withBlock(before, entries);
  if (after !== before) await inPlace.overwriteLines(hosts, Buffer.from(after, 'latin1'));
}
