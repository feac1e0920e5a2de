/** Questions to the nodes of an upgrade. They go by the peer channel: workers cannot write their progress to etcd. */
import type * as z from 'zod';
import { expected } from '../../base/errors.ts';
import { callNode, nodesSeenIn } from '../../cluster/discovery/call-node.ts';
import { ownCardOf } from '../../cluster/discovery/own-card.ts';
import type { Member } from '../../runtime/contract/operation.ts';
import type { ServiceContext } from '../../runtime/contract/service.ts';
import { serversIn } from '../k3s/seats.ts';
import type { SeenCluster } from './order.ts';
import type { Report } from './record.ts';

/** @returns undefined when the node does not answer, or its agent does not know the question */
export type Question<T> = (node: string) => Promise<T | undefined>;

const AT_ONCE = 16;

/** Answer a kind of question here. @returns how to put it to any node, this one too */
export function defineQuestion<T>(
  { channel, get }: ServiceContext,
  kind: string,
  schema: z.ZodType<T>,
  answer: (asker: string) => Promise<T>,
): Question<T> {
  channel.handle(kind, ({ id }) => answer(id));
  return async (id) => {
    if (id === ownCardOf({ get })?.id) return answer(id);
    const called = callNode(channel, nodesSeenIn({ get }), id, kind, {});
    return schema.safeParse(await called.catch((error) => expected(error, 'node.silent'))).data;
  };
}

export function membersOf({ members, get }: ServiceContext): Member[] {
  const voters = get('consensus')?.voters ?? [];
  return members().filter(
    ({ id, status, evicted }) => voters.includes(id) || (!evicted && status !== 'left'),
  );
}

/** By id. */
export async function askLiving<T>(
  members: readonly Member[],
  question: Question<T>,
): Promise<Map<string, T | undefined>> {
  const answers = new Map<string, T | undefined>();
  const queue = members.filter(({ status }) => status === 'alive').values();
  const work = async (): Promise<void> => {
    for (const { id } of queue) answers.set(id, await question(id));
  };
  await Promise.all(Array.from({ length: AT_ONCE }, work));
  return answers;
}

export async function surveyCluster(
  context: ServiceContext,
  reportOf: Question<Report>,
): Promise<SeenCluster> {
  const { get } = context;
  const members = membersOf(context);
  const reports = await askLiving(members, reportOf);
  const { voters = [], learners = [], joining = [], leader } = get('consensus') ?? {};
  const changes = [
    get('clusterKey')?.next !== undefined && 'the change of the cluster key to finish',
    get('registry')?.timers?.turn !== undefined && 'the voters to change their timers',
    voters.length > 1 && learners.length + joining.length > 0 && 'a new voter to catch up',
  ];
  const servers = serversIn(context);
  return {
    otherChange: changes.find((it) => it !== false),
    nodes: members.map(({ id, name, status }) => ({
      ...{ id, name, isAlive: status === 'alive', isLeader: id === leader, report: reports.get(id) },
      hasSeat: servers.includes(id),
      place: voters.includes(id) ? 'voter' : [...learners, ...joining].includes(id) ? 'learner' : 'client',
    })),
  };
}
