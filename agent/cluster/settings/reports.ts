/** What nodes tell each other of a change. It goes by the peer channel, which needs neither the mesh nor a quorum. */
import * as z from 'zod';
import { expected } from '../../base/errors.ts';
import { printable } from '../../base/terminal/table.ts';
import { callNode, nodesSeenIn } from '../discovery/call-node.ts';
import type { PeerChannel } from '../discovery/channel/channel.ts';
import type { View } from '../engine/controller.ts';
import { selfIn } from '../engine/self.ts';

const words = z.string().transform((text) => printable(text).slice(0, 200));

const reportSchema = z.object({
  /** Id and number of the revision in force, and for how long it has been. */
  runs: z.string(),
  number: z.int(),
  forMs: z.number(),
  /** Id of a revision whose trial is over on this node. */
  dropped: z.string().optional(),
  /** Why the node does not count as connected. */
  trouble: words.optional(),
  /** Settings of the cluster that the node overrides or cannot use. */
  unused: z.array(words),
});
export type Report = z.infer<typeof reportSchema>;

/** Reports by node id. A node that is silent, or has an older agent, has none. */
export type AskReports = (nodes: readonly string[]) => Promise<ReadonlyMap<string, Report>>;

const KIND = 'settings-report';

export function exchangeReports(
  channel: Pick<PeerChannel, 'call' | 'handle'>,
  get: View['get'],
  own: () => Promise<Report>,
): AskReports {
  channel.handle(KIND, own);
  return async (nodes) => {
    const seen = nodesSeenIn({ get });
    const reports = new Map<string, Report>();
    await Promise.all(
      nodes.map(async (id) => {
        const answer = id === selfIn({ get })?.identity.id ? own() : callNode(channel, seen, id, KIND, {});
        const { data } = reportSchema.safeParse(
          await answer.catch((error) => expected(error, 'node.silent')),
        );
        if (data !== undefined) reports.set(id, data);
      }),
    );
    return reports;
  };
}
