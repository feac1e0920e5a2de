import * as path from 'node:path';
import * as z from 'zod';
import { clock, files } from '../../../base/host.ts';
import { ownCardOf } from '../../../cluster/discovery/own-card.ts';
import type { JobsHere } from '../jobs-here.ts';
import { isFinal } from './ended.ts';
import { readGaps } from './gaps.ts';
import { type Asking, askPatiently } from './nodes.ts';
import { readLost, recordLost } from './record.ts';
import { addAside, readEnded, type Script, scriptsIn } from './scripts.ts';

/**
 * Batch jobs that only a former holder has: it accepted them while etcd had no quorum to record its state, and then lost
 * its lease. Its folder stays as it is until that node holds the role again. This covers nodes that keep no receipts.
 */
export const LEFT_BEHIND = 'slurm-left';

/** Jobs with greater numbers. */
const question = z.object({ after: z.number() });
const FILES = ['environment', 'script'] as const;
/** Each file in base64; without them the job is only listed as lost. */
const left = z.object({
  job: z.string().regex(/^\d{1,10}$/),
  environment: z.string().optional(),
  script: z.string().optional(),
});
type Left = z.infer<typeof left>;
/** Of an answer on the peer channel. */
const PAGE_BYTES = 56 * 1024;
const MOST_ENDS = 400;

/** A page of those on this node, in the order of their numbers; empty after the last. */
export async function leftHere(stateFolder: string, asked: unknown): Promise<readonly Left[]> {
  const { after } = question.parse(asked);
  const ended = new Map((await readEnded(stateFolder)).map(({ job, state }) => [job, state]));
  const page: Left[] = [];
  let bytes = 0;
  for (const script of await scriptsIn(stateFolder)) {
    // A controller that is cut off fails the jobs that it cannot launch, and nobody hears of it.
    const isFailed = ended.get(script.job) === 'NODE_FAIL';
    if (Number(script.job) <= after || (ended.has(script.job) && !isFailed)) continue;
    const read = isFailed ? { job: script.job } : await readFiles(script);
    bytes += JSON.stringify(read).length;
    if (bytes > PAGE_BYTES) break;
    page.push(read);
  }
  return page;
}

/**
 * The last ends that a controller on this node has logged; no copy of the state may have them. For older agents also its
 * successes, as nodes tell their ends.
 */
export async function completedHere(stateFolder: string, wallMs: number): Promise<JobsHere> {
  const final = (await readEnded(stateFolder)).filter(isFinal).slice(-MOST_ENDS);
  const completed = final.filter(({ state }) => state === 'COMPLETED');
  return {
    running: [],
    ended: completed.map(({ job, endedAt }) => [job, wallMs - endedAt * 1_000]),
    logged: final.map(({ job, name, state, exit, endedAt }) => ({ job, name, state, exit, endedAt })),
  };
}

async function readFiles({ job, folder }: Script): Promise<Left> {
  const read = await Promise.all(
    FILES.map(async (name) => {
      const file = path.join(folder, name);
      const isSmall = ((await files.look(file))?.size ?? 0) < PAGE_BYTES;
      return [name, isSmall ? (await files.readLimited(file, PAGE_BYTES))?.bytes.toString('base64') : ''];
    }),
  );
  const whole: Left = { job, ...Object.fromEntries(read) };
  return JSON.stringify(whole).length < PAGE_BYTES ? whole : { job };
}

/** Nodes that did not answer during a recovery: one of them may be the former holder. */
export interface Unasked {
  /** Ids. */
  readonly nodes: readonly string[];
  /** The greatest number of a job that the restored state knew. */
  readonly after: number;
}

/** Put them beside the scripts of the restored state. @param after the greatest number that it knows */
export async function fetchLeft(context: Asking, stateFolder: string, after: number): Promise<Unasked> {
  const own = ownCardOf(context.view)?.id;
  const members = context.view.get('gossip')?.members ?? [];
  const nodes = members.map(({ id }) => id).filter((id) => id !== own);
  return eachLeft(context, { nodes, after }, ({ job, ...texts }) => {
    const found = FILES.map((name) => [name, Buffer.from(texts[name] ?? '', 'base64')] as const);
    return addAside(stateFolder, job, found);
  });
}

/**
 * List as lost what a former holder brings when it returns. Only a receipt has such a job submitted again:
 * without one, the node's agent cannot tell whether it has run there.
 *
 * @returns the nodes that still do not answer
 */
export async function listLeft(context: Asking, stateFolder: string, unasked: Unasked): Promise<Unasked> {
  const jobs: string[] = [];
  const silent = await eachLeft(context, unasked, async ({ job }) => void jobs.push(job));
  if (jobs.length === 0) return silent;
  const restored = (await readGaps(stateFolder)).flatMap((gap) => gap.restored.map(({ job }) => job));
  const listed = new Set([...restored, ...(await readLost(stateFolder)).map(({ was }) => was)]);
  const at = clock.wallClock().toISOString();
  const records = jobs.filter((was) => !listed.has(was)).map((was) => ({ was, at, reason: CUT_OFF }));
  await recordLost(stateFolder, records);
  return silent;
}

const CUT_OFF = 'its controller was cut off before another node had it; check whether it ran';

async function eachLeft(
  context: Asking,
  { nodes, after }: Unasked,
  take: (job: Left) => Promise<void>,
): Promise<Unasked> {
  const silent = nodes.map(async (id) => {
    for (let last = after; ; ) {
      const answer = await askPatiently(context, id, LEFT_BEHIND, { after: last });
      const page = z
        .array(left)
        .safeParse(answer)
        .data?.filter(({ job }) => Number(job) > last);
      if (page === undefined) return [id];
      if (page.length === 0) return [];
      for (const job of page) await take(job);
      last = Math.max(...page.map(({ job }) => Number(job)));
    }
  });
  return { nodes: (await Promise.all(silent)).flat(), after };
}
