import * as path from 'node:path';
import { MOUNT_HOME } from '../../base/config/home.ts';
import { clock, files, tcp } from '../../base/host.ts';
import type { FoundCondition } from '../../cluster/engine/controller.ts';
import type { NodeContext, NodeWorkload, Obstacle } from '../../runtime/contract/workload.ts';
import { backupHint, diskConditions } from './disk.ts';
import { afterStep, recordIn, STEP_WORDS, stepOf } from './move.ts';
import { homeService } from './operations.ts';
import { type HomePlan, nodesIn, planHome, serverOf } from './plan.ts';
import { homeUnits, type Situation } from './units.ts';

const PORT = 2049;
const ANSWER_MS = 2_000;
const NOTE_BYTES = 1_024;

const NOT_MOUNTED: Obstacle = {
  reason: 'the home directories are not mounted yet',
  endedBy: 'wait; if this persists, see journalctl -u home-shared.mount',
};
const NEWER: HomePlan = {
  act: 'wait',
  reason: 'a newer agent has moved the home directories',
  endedBy: 'upgrade this node to the version of the other nodes',
};

/**
 * The home directories that all nodes share: one node serves them from its state partition, or the lab has them already.
 * The agent itself never enters them, so that a silent server cannot stop it.
 */
export const home: NodeWorkload = {
  name: 'home',
  placement: 'every',
  service: homeService,
  program: MOUNT_HOME,
  ports: ({ workloads }) =>
    workloads.home.server === ''
      ? []
      : [
          {
            port: PORT,
            protocol: 'tcp',
            audience: 'mesh',
            summary: 'home directories (NFS)',
            boundToMesh: true,
            // NFS believes the user id that a client names.
            systemOnly: true,
          },
        ],
  units(context) {
    const { plan, ...situation } = look(context);
    if (plan.act === 'none') return { ...why(plan), isElsewhere: true };
    return plan.act === 'wait' ? why(plan) : homeUnits(plan, situation);
  },
  async tend(context) {
    const { plan, record, revision } = look(context);
    if (stepOf(record, context.me) !== undefined) {
      const next = afterStep(record, revision, (await note(context, 'step')) ?? '');
      if (next !== undefined) await context.keep('home', next, revision);
    }
    if (plan.act === 'serve') {
      const lacksQuota =
        context.settings.workloads.home.quota > 0 && (await note(context, 'no-quota')) !== undefined;
      return diskConditions((await note(context, 'disk.json')) ?? '', lacksQuota);
    }
    const server = plan.act === 'mount' ? serverOf(plan.mount) : undefined;
    if (plan.act !== 'mount' || server === undefined) return [];
    const reason = await tcp.refusal(server, PORT, ANSWER_MS);
    return reason === undefined ? [] : [silent(plan.server ?? server, reason)];
  },
  // Only a mount that exists makes jobs wait for a silent server. Before that they would fail.
  ready: async (context) => (await note(context, 'ready')) !== undefined || NOT_MOUNTED,
  async hint(context) {
    const { plan, record, nodes } = look(context);
    const { move } = record;
    if (move !== undefined) {
      return `moving to ${nodes.find(({ id }) => id === move.to)?.name ?? move.to}: ${STEP_WORDS[move.step]}`;
    }
    if (plan.act !== 'serve') return undefined;
    const failure = record.failure && `the last move failed: ${record.failure}`;
    return backupHint((await note(context, 'disk.json')) ?? '', clock.wallClock()) ?? failure;
  },
  // The end of a mount waits for no server, but the end of a server for its last requests.
  stopMs: 20_000,
};

function look({ settings, me, address, view }: NodeContext): Situation & { readonly plan: HomePlan } {
  const registry = view.get('registry');
  const { home } = settings.workloads;
  const { record, revision } = recordIn(home.server === '' ? undefined : registry);
  const nodes = nodesIn(registry);
  const plan = record === undefined ? NEWER : planHome(home, me, nodes, record);
  return { plan, me, address, settings, record: record ?? {}, revision, nodes };
}

/** What a script of the layer has written for the agent. */
async function note({ paths }: NodeContext, name: string): Promise<string | undefined> {
  return (await files.readLimited(path.join(paths.run, 'home', name), NOTE_BYTES))?.bytes.toString('utf8');
}

function why({ reason, endedBy }: Extract<HomePlan, { reason: string }>) {
  return { reason, endedBy };
}

function silent(server: string, evidence: string): FoundCondition {
  return {
    code: 'home.silent',
    state: 'waiting',
    summary: `the file server ${server} does not answer`,
    evidence: `${evidence}; jobs that use home directories wait, and new logins get a temporary one`,
    endedBy: `bring ${server} back; jobs then continue automatically`,
  };
}
