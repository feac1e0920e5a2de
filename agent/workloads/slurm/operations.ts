import * as z from 'zod';
import { expected } from '../../base/errors.ts';
import { type Done, doneSchema } from '../../cluster/engine/done.ts';
import { findMember } from '../../cluster/registry/find-node.ts';
import { defineOperation, nodeRequest } from '../../runtime/contract/operation.ts';
import type { Service, ServiceContext, ServiceHooks } from '../../runtime/contract/service.ts';
import { jobFilter, jobId, jobList, type Queue, queueSchema } from './queue/documents.ts';
import { createOffers } from './receipts/offers.ts';
import { type LostJob, lostJob } from './recovery/record.ts';
import { type AskController, createControllerClient } from './requests/client.ts';
import { type Answer, reasonSchema, runningJob } from './requests/messages.ts';

interface Slurm extends ServiceHooks {
  readonly controller: AskController;
}
type SlurmContext = ServiceContext & Slurm;

export const listLostJobs = defineOperation({
  method: 'GET',
  path: '/v1/slurm/lost',
  summary: 'list the jobs that a controller crash removed from the queue, oldest first',
  response: z.object({ jobs: z.array(lostJob.extend({ userName: z.string().optional() })) }),
  async handle({ controller, get }: SlurmContext) {
    const jobs: LostJob[] = [];
    for (let from: number | undefined = 0; from !== undefined; ) {
      const answer: Answer = await controller({ act: 'lost', from });
      if (!('lost' in answer)) break;
      jobs.push(...answer.lost);
      from = answer.next;
    }
    const names = new Map<unknown, string>(
      get('registry')?.accounts?.users.map(({ id, name }) => [id, name]),
    );
    return { jobs: jobs.map((job) => ({ ...job, userName: job.user === 0 ? 'root' : names.get(job.user) })) };
  },
});

export const drainNode = defineOperation({
  method: 'POST',
  path: '/v1/slurm/drain',
  summary: 'stop starting jobs on a node',
  request: nodeRequest.extend({ reason: reasonSchema }),
  response: doneSchema,
  handle: async ({ controller, members }: SlurmContext, { node, reason }) =>
    doneOf(await controller({ act: 'drain', node: findMember(members(), node).name, reason })),
});

export const resumeNode = defineOperation({
  method: 'POST',
  path: '/v1/slurm/resume',
  summary: 'resume scheduling jobs on a drained or down node',
  request: nodeRequest,
  response: doneSchema,
  handle: async ({ controller, members }: SlurmContext, { node }) =>
    doneOf(await controller({ act: 'resume', node: findMember(members(), node).name })),
});

export const listRunningJobs = defineOperation({
  method: 'POST',
  path: '/v1/slurm/jobs',
  summary: 'list the jobs that run on a node',
  request: nodeRequest,
  response: z.object({ jobs: z.array(runningJob) }),
  async handle({ controller, members }: SlurmContext, { node }) {
    const answer = await controller({ act: 'jobs', node: findMember(members(), node).name });
    return { jobs: 'running' in answer ? answer.running : [] };
  },
});

export const showQueue = defineOperation({
  method: 'GET',
  path: '/v1/slurm/queue',
  summary: 'count the jobs by their reason for waiting, and show what jobs use on each node',
  response: queueSchema,
  async handle({ controller }: SlurmContext) {
    let queue: Queue = { running: 0, pending: 0, waiting: [], nodes: [] };
    for (let from: number | undefined = 0; from !== undefined; ) {
      const answer: Answer = await controller({ act: 'queue', from });
      if (!('queue' in answer)) break;
      queue = { ...answer.queue, nodes: [...queue.nodes, ...answer.queue.nodes] };
      from = answer.next;
    }
    return queue;
  },
});

export const findJobs = defineOperation({
  method: 'POST',
  path: '/v1/slurm/find',
  summary: 'list a page of the jobs that match a filter; with `owner`, only those of that uid',
  request: z.strictObject({ filter: jobFilter, owner: z.int().optional() }),
  response: jobList,
  async handle({ controller }: SlurmContext, request) {
    const answer = await controller({ act: 'list', ...request });
    return 'listed' in answer ? answer.listed : { jobs: [], total: 0 };
  },
});

export const cancelJob = defineOperation({
  method: 'POST',
  path: '/v1/slurm/cancel',
  summary: 'cancel a job; with `owner`, only if it belongs to that uid',
  request: z.strictObject({ job: jobId, owner: z.int().optional() }),
  response: doneSchema,
  handle: async ({ controller }: SlurmContext, request) =>
    doneOf(await controller({ act: 'cancel', ...request })),
});

export const slurmService: Service<Slurm> = {
  operations: [listLostJobs, drainNode, resumeNode, listRunningJobs, showQueue, findJobs, cancelJob],
  start(context) {
    const controller = createControllerClient(context);
    return {
      controller,
      controllers: [createOffers(context.ask)],
      async retireNode(node) {
        // Without SLURM, or without its controller, there is nothing to do: SLURM notices the missing node later.
        await controller({ act: 'retire', node }).catch((error) =>
          expected(error, 'slurm.', 'node.', 'program.'),
        );
      },
      async changeJobsOf(user, act) {
        const answer = await controller({ act, user }).catch((error) => expected(error, 'slurm.absent'));
        return answer !== undefined && 'changed' in answer ? answer.changed : 0;
      },
    };
  },
};

function doneOf(answer: Answer): Done {
  return 'done' in answer ? answer : { done: '' };
}
