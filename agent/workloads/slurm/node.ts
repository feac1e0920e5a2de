import * as path from 'node:path';
import { sharesHomes } from '../../base/config/home.ts';
import type { Port } from '../../base/config/ports.ts';
import { expected } from '../../base/errors.ts';
import { clock, files } from '../../base/host.ts';
import { homeChoice } from '../../cluster/accounts/homes.ts';
import { ownCardOf } from '../../cluster/discovery/own-card.ts';
import type { FoundCondition } from '../../cluster/engine/controller.ts';
import { serviceAddress } from '../../cluster/mesh/address.ts';
import type { NodeContext, NodeUnit, NodeWorkload, Obstacle } from '../../runtime/contract/workload.ts';
import { reservedMemory } from '../storage/node/local.ts';
import { GPUS_FILE, PORTS } from './config.ts';
import { type Ask, forgetNode } from './departed.ts';
import { findHardware } from './hardware/find-hardware.ts';
import { renderGpus } from './hardware/gpus.ts';
import {
  type Hardware,
  hasGrown,
  NOT_LOOKED_AT,
  promisesTooMuch,
  registrationOf,
} from './hardware/hardware.ts';
import { isDrainedForHomes, lacksHomes, updateForHomes } from './homes-drain.ts';
import { COMPLETED_HERE, createJobsHere, JOBS_HERE, jobNumbers, UNSEEN_HERE } from './jobs-here.ts';
import { featuresOf, type NodeState, stateOf, troubleWith, wasSilent } from './node-state.ts';
import { drainNode, followNode } from './node-updates.ts';
import { configFolder, slurm, stateFolder } from './programs.ts';
import { GIVEN_UP, givenUpHere } from './recovery/given-up.ts';
import { FORGET_HERE, STRAY_PERIOD } from './recovery/orphan-jobs.ts';
import { completedHere, LEFT_BEHIND, leftHere } from './recovery/uncommitted-jobs.ts';
import { REGISTER_HERE } from './recovery/unsaved-nodes.ts';

export const SLURMD = '/usr/sbin/slurmd';
export const CONTROLLER = 'slurm-controller';
export const CONTROLLER_ADDRESS = 2;

/** slurmd reports all its jobs to a new controller when asked, once that controller has settled. */
const SETTLED_MS = 25_000;
const LOOK_MS = 15_000;
/** It reports itself when it starts, and starts again in place for each report. */
const REPORTS_APART_MS = 30_000;

/** Less than the node that asks us waits. */
const SLURMD_MS = 2_000;

const NEVER_LOOKED = {
  atMs: Number.NEGATIVE_INFINITY,
  drains: false,
  isLacking: false,
  found: [] as readonly FoundCondition[],
};

const NODE_PORTS: readonly Port[] = [
  { port: PORTS.node, protocol: 'tcp', audience: 'mesh', summary: 'jobs (slurmd)' },
  { port: PORTS.srun, protocol: 'tcp', audience: 'mesh', summary: 'job output (srun)' },
  // Programs of MPI listen where the kernel lets them: ip_local_port_range in ip(7).
  { port: PORTS.jobs, protocol: 'tcp', audience: 'mesh', summary: 'job processes', onFabric: true },
  { port: '1024-65535', protocol: 'tcp+udp', audience: 'mesh', summary: 'other ports of jobs', isRest: true },
];

/**
 * Runs jobs on every node: slurmd, which gets its configuration from the controller and reports the hardware of this
 * machine.
 */
export function createSlurmNode(
  nowMs = clock.monotonicMs,
  jobs = createJobsHere(),
  find = findHardware,
): NodeWorkload {
  let controller: { readonly fence: string; readonly sinceMs: number; told: boolean } | undefined;
  /** slurmd was started by us, and SLURM's view of this node not seen since. */
  let isNew = false;
  let reportedMs = Number.NEGATIVE_INFINITY;
  let looked = { ...NEVER_LOOKED };
  /** With which SLURM was made to forget this node: should it count in another way, once is enough. */
  let registered = '';
  let hardware = { atMs: Number.NEGATIVE_INFINITY, ...NOT_LOOKED_AT };
  /** Has slurmd register again. @returns false when it does not run */
  let report = async () => false;

  return {
    name: 'slurm-node',
    placement: 'every',
    program: SLURMD,
    ports: () => NODE_PORTS,
    async units(context) {
      const obstacle = obstacleOf(context);
      if (obstacle !== undefined) {
        // slurmd may be about to register, which it does once: with what the machine has then.
        hardware.atMs = Number.NEGATIVE_INFINITY;
        return obstacle;
      }
      if (nowMs() - hardware.atMs >= LOOK_MS)
        hardware = { atMs: nowMs(), ...(await find()), reserved: await reservedMemory(context.paths) };
      return [slurmdUnit(context, hardware)];
    },
    drain: drainNode,
    answers: answersOf(jobs, () => report()),
    async prepare({ paths }) {
      const folder = configFolder(paths);
      await files.needFolder(folder, 0o750);
      await files.writeVolatile(path.join(folder, GPUS_FILE), renderGpus(hardware.gpus), 0o640);
      isNew = true;
      reportedMs = nowMs();
    },
    async tend(context, signal) {
      report = async () => {
        const isAsked = await context.signal('node-slurm', 'SIGHUP');
        if (isAsked) reportedMs = nowMs();
        return isAsked;
      };
      await jobs.watch();
      const name = ownCardOf(context.view)?.name ?? '';
      const fence = holderOf(context)?.fence;
      if (fence === undefined) return looked.found;
      // The first one that this agent sees may be new as well: being asked once more costs slurmd nothing.
      if (controller?.fence !== fence) controller = { fence, sinceMs: nowMs(), told: false };
      const mayReport = nowMs() - reportedMs >= REPORTS_APART_MS;
      const settled = mayReport && nowMs() - controller.sinceMs >= SETTLED_MS;
      if (!controller.told && settled && !(await hasStrays((await jobs.answer()).running, signal))) {
        controller.told = await report();
        if (controller.told) looked = { ...looked, atMs: nowMs() };
      }
      const [drains, isLacking] = [context.isDraining(), await lacksHomes(context)];
      if (nowMs() - looked.atMs < LOOK_MS && looked.drains === drains && looked.isLacking === isLacking)
        return looked.found;
      const ask: Ask = (...argv) => slurm(argv, { signal });
      const shown = await ask('scontrol', '--oneliner', 'show', 'node', name);
      looked = { ...looked, atMs: nowMs(), drains, isLacking };
      if (shown === undefined) {
        // slurmd may be about to register, and SLURM saves the node only after `followNode`.
        if (isNew) looked.atMs = Number.NEGATIVE_INFINITY;
        // A controller that does not know this node has restored an older state: a report updates it.
        const answers = await ask('scontrol', 'ping');
        if (answers !== undefined && mayReport) await report();
        return looked.found;
      }
      const state = stateOf(shown);
      looked.found = isDrainedForHomes(state) ? [] : troubleWith(name, state);
      const update = updateForHomes(state, isLacking, drains);
      if (update.length > 0) {
        await ask('scontrol', 'update', `nodename=${name}`, ...update);
        // The next pass sees whether it has worked.
        looked.atMs = Number.NEGATIVE_INFINITY;
        return looked.found;
      }
      if (mayReport && wasSilent(state)) {
        await report();
        return looked.found;
      }
      await followNode(ask, { name, state, isNew, context, features: featuresOf(context, hardware) });
      isNew = false;
      const registration = registrationOf(hardware);
      const mayForget = mayReport && registered !== registration && isOutdated(hardware, state);
      if (mayForget && (await forgetNode(ask, name))) {
        registered = registration;
        await report();
      }
      return looked.found;
    },
  };
}

/** Whether SLURM should forget the node, to count its hardware again. Pure. */
function isOutdated(hardware: Hardware, state: NodeState): boolean {
  // Drained, it would forget that too.
  if (state.flags.includes('DRAIN')) return state.reason === 'Low TmpDisk';
  return hasGrown(hardware, state) || promisesTooMuch(hardware, state);
}

function answersOf(
  jobs: ReturnType<typeof createJobsHere>,
  report: () => Promise<boolean>,
): NonNullable<NodeWorkload['answers']> {
  const isHolder = (asker: string | undefined, view: NodeContext['view']) =>
    asker === undefined || asker === holderOf({ view })?.id;
  return {
    [REGISTER_HERE]: async (asker, _body, _paths, view) => isHolder(asker, view) && report(),
    async [FORGET_HERE](asker, body, _paths, view) {
      if (!isHolder(asker, view)) return false;
      const { ended, runs = [] } = await jobs.answer(asker, STRAY_PERIOD);
      const had = new Set([...ended.map(([job]) => job), ...runs.map(({ job }) => job)]);
      return jobNumbers.parse(body).some((job) => had.has(job)) && report();
    },
    [JOBS_HERE]: jobs.answer,
    // A launch may still wait in the socket of a slurmd that has stalled.
    [UNSEEN_HERE]: async (_asker, asked) => ((await slurmdAnswers()) ? jobs.unseen(asked) : []),
    [GIVEN_UP]: givenUpHere,
    // From the state that this node had as the holder, whether it takes jobs or not.
    [COMPLETED_HERE]: (_asker, _body, paths) =>
      completedHere(stateFolder({ paths }), clock.wallClock().getTime()),
    [LEFT_BEHIND]: (_asker, asked, paths) => leftHere(stateFolder({ paths }), asked),
  };
}

/** What slurmd waits for. Pure. */
function obstacleOf(context: NodeContext): Obstacle | undefined {
  if (context.view.get('workloads')?.find((it) => it.name === 'munge')?.state !== 'running') {
    return {
      reason: 'munge is not running yet',
      endedBy: 'run node-agent status to see what munge is waiting for',
    };
  }
  if (context.view.get('registry')?.accounts !== undefined && context.view.get('userdb') === undefined) {
    return { reason: 'this node has not written the accounts yet', endedBy: 'no action needed' };
  }
  // Jobs begin in their home directories.
  const home = context.view.get('workloads')?.find((it) => it.name === 'home');
  if (
    sharesHomes(context.settings.workloads.home, homeChoice(context.view)) &&
    home !== undefined &&
    home.state !== 'running'
  ) {
    return {
      reason: 'the shared home directories are not mounted yet',
      endedBy: 'run node-agent status to see what home is waiting for',
    };
  }
  const holder = holderOf(context);
  if (ownCardOf(context.view) === undefined || holder === undefined) {
    return {
      reason: `no node holds ${CONTROLLER}`,
      endedBy: 'wait; if this persists, run node-agent status to see why no node takes the role',
    };
  }
  // slurmd asks once, and then rests for ten seconds.
  if (context.view.get('registry')?.reports?.[CONTROLLER]?.fence !== holder.fence) {
    return { reason: `${CONTROLLER} is still starting`, endedBy: 'no action needed' };
  }
  return undefined;
}

function slurmdUnit(context: NodeContext, hardware: Hardware): NodeUnit {
  const name = ownCardOf(context.view)?.name ?? '';
  const server = `${serviceAddress(context.settings.mesh.range, CONTROLLER_ADDRESS)}:${PORTS.controller}`;
  return {
    name: 'node-slurm',
    argv: ['/usr/sbin/slurmd', '-D', '-Z', '-N', name, '--conf-server', server],
    environment: { SLURMD_CONF: `Feature=${featuresOf(context, hardware)}${registrationOf(hardware)}` },
    configDigest: [
      name,
      ...hardware.gpus.files,
      ...[hardware.scratch, hardware.reserved].filter(Boolean),
    ].join(),
  };
}

/** The controller would end an unexpected job when slurmd reports it. */
async function hasStrays(running: readonly string[], signal: AbortSignal): Promise<boolean> {
  if (running.length === 0) return false;
  const states = '--states=RUNNING,COMPLETING,SUSPENDED';
  const shown = await slurm(['squeue', '--all', '--noheader', states, '--format=%A'], { signal });
  const expected = new Set(shown?.split('\n').map((job) => job.trim()));
  return running.some((job) => !expected.has(job));
}

async function slurmdAnswers(): Promise<boolean> {
  const asked = slurm(['scontrol', 'show', 'slurmd'], { timeoutMs: SLURMD_MS });
  return /^Slurmd PID/m.test((await asked.catch((error) => expected(error, 'program.'))) ?? '');
}

/** Of the controller. */
export function holderOf({ view }: Pick<NodeContext, 'view'>) {
  return view.get('registry')?.holders.find(({ role }) => role === CONTROLLER);
}
