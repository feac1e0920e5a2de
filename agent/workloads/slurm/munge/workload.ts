import { createHash } from 'node:crypto';
import * as path from 'node:path';
import { files } from '../../../base/host.ts';
import { clusterSubkey } from '../../../node/identity/keys.ts';
import type { NodeContext, NodeWorkload } from '../../../runtime/contract/workload.ts';

/** Where its unit puts the key for munged alone; see image-layers/slurm/. */
const OWN = '/run/munge';

/** Of the munged that runs here. */
let inUse: Buffer | undefined;

/** Authenticates users between nodes. Every node has the same key for it. */
export const munge: NodeWorkload = {
  name: 'munge',
  placement: 'every',
  program: '/usr/sbin/munged',
  units: (context) => {
    const key = keyOf(context);
    if (key === undefined) {
      return {
        reason: 'this node has no cluster key yet',
        endedBy: 'run node-agent status to see how to provide the key',
      };
    }
    return [
      {
        name: 'node-munge',
        argv: [
          '/usr/sbin/munged',
          '--foreground',
          `--key-file=${OWN}/munge.key`,
          `--seed-file=${OWN}/munge.seed`,
          `--origin=${context.address}`,
          // Each command of SLURM asks it several times, and a burst of submissions hundreds of times a second.
          '--num-threads=4',
        ],
        configDigest: createHash('sha256').update(key).update(context.address).digest('hex').slice(0, 32),
      },
    ];
  },
  async tend(context) {
    inUse = context.clusterKey();
    return [];
  },
  keyChanges: ({ phase, key }) => phase !== 'use' || inUse === undefined || inUse.equals(key),
  async prepare(context) {
    const folder = path.join(context.paths.run, 'munge');
    await files.needFolder(folder, 0o750);
    await files.writeVolatile(path.join(folder, 'munge.key'), keyOf(context)?.toString('hex') ?? '', 0o640);
  },
};

function keyOf({ clusterKey }: NodeContext): Buffer | undefined {
  const key = clusterKey();
  return key && clusterSubkey(key, 'munge');
}
