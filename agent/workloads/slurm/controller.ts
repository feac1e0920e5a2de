import { AgentError, expected } from '../../base/errors.ts';
import { clock, files, programs } from '../../base/host.ts';
import { allCardsOf, ownCardOf } from '../../cluster/discovery/own-card.ts';
import { until } from '../../runtime/contract/poll.ts';
import type { Role, RoleContext } from '../../runtime/contract/workload.ts';
import { answers } from './answers.ts';
import { createClockSteps } from './clock-steps.ts';
import { PORTS } from './config.ts';
import { type Ask, removeDeparted } from './departed.ts';
import { createHomesPause } from './homes-pause.ts';
import { createKeyPause } from './key-pause.ts';
import { CONTROLLER, CONTROLLER_ADDRESS } from './node.ts';
import { configFile, STATE, slurm, stateFolder } from './programs.ts';
import { createHandOver } from './receipts/hand-over.ts';
import { beginWith } from './recovery/beginning.ts';
import { createStrays } from './recovery/orphan-jobs.ts';
import { recover } from './recovery/recover.ts';
import { type Crash, forgetCrash, hadJobs, keepEndedShort } from './recovery/scripts.ts';
import { listLeft, type Unasked } from './recovery/uncommitted-jobs.ts';
import { createSubmitUnlaunched } from './recovery/unlaunched.ts';
import { requeueUnsent } from './recovery/unsent.ts';
import { createConfiguration } from './settings/configuration.ts';
import { memoryPerProcessor, NODES_FORMAT, nodesIn, summaryOf } from './summary.ts';

export const CONTROLLER_PROGRAM = '/usr/sbin/slurmctld';
/** slurmctld saves a change within five seconds. */
const SAVED_MS = 7_000;
const MUNGE_SOCKET = '/run/munge/munge.socket.2';
const MUNGE_MS = 30_000;
const START_MS = 60_000;
/** Between two looks at something that users wait for. */
const SOON_MS = 20;

/** From one look at SLURM to the next, in ms. */
const [SOONEST_MS, LATEST_MS] = [10_000, 30_000];
/** A look takes seconds on a slow machine, which needs them for jobs. The pause after it is this many times as long. */
const REST = 10;

/**
 * The queue of the cluster: slurmctld, with copies of its state on other nodes. After a crash of its machine, the
 * next holder closes the partitions until the nodes are known again, and corrects what the saved state lacks; see
 * `recovery/`.
 */
export function createSlurmController(handOver = createHandOver()): Role {
  /** SLURM's own count, as last seen: what a crash takes with it is above. */
  let nextJob = 0;
  let strays = createStrays();
  /** After a crash, until the queue is right: the state that it began with. */
  let crash: Crash | undefined;
  /** When that was, until slurmctld has saved the corrections. */
  let recoveredMs: number | undefined;
  let unasked: Unasked | undefined;
  /** Default memory of a job, as last configured in this slurmctld. */
  let share: number | undefined;
  /** Since the last check of its health: one that crashes before the first would keep the role for all its time to start. */
  let hasListened = false;
  const configuration = createConfiguration(stateFolder);
  const homes = createHomesPause(configuration);
  const pause = createKeyPause();
  let steps = createClockSteps();
  let submitUnlaunched = createSubmitUnlaunched();

  /** What others should know of the queue, and what it should know of its nodes. */
  const look = async (context: RoleContext, signal: AbortSignal): Promise<void> => {
    const config = configFile(context.paths);
    const ask = (...argv: [string, ...string[]]) => slurm(argv, { config, signal });
    const shown = await ask('scontrol', 'show', 'config');
    nextJob = Number(/^NEXT_JOB_ID\s*=\s*(\d+)/m.exec(shown ?? '')?.[1] ?? nextJob);
    const format = `--format=${NODES_FORMAT}`;
    const seen = await ask('sinfo', '--noheader', '--Node', '--partition=all', format);
    const jobs = await ask('squeue', '--all', '--noheader', '--format=%T');
    if (seen === undefined || jobs === undefined) return;
    const nodes = nodesIn(seen);
    const version = /^SLURM_VERSION\s*=\s*(\S+)/m.exec(shown ?? '')?.[1] ?? '(unknown version)';
    await context.report(summaryOf(nodes, jobs, version));
    await configuration.followLabels(
      context,
      nodes.map(({ name, features }) => `${name} ${features}`).join(),
    );
    await followRegistry(context, ask, nodes);
    await steps.releaseJobs((...argv) => slurm(argv, { config, signal, timesInSeconds: true }));
    const memory = memoryPerProcessor(nodes);
    if (memory === undefined || memory === share) return;
    configuration.setMemory(memory);
    const done = await ask('scontrol', 'update', 'partitionname=all', `defmempercpu=${memory}`);
    if (done !== undefined) share = memory;
  };

  /** @returns whether the next look is urgent */
  const lookAll = async (context: RoleContext, signal: AbortSignal): Promise<boolean> => {
    // First: after a move there are 20 s for it.
    const isUrgent = await requeueUnsent(context, signal, { triedAtMs: configuration.triedAtMs() });
    await submitUnlaunched(context, signal);
    await configuration.follow(context);
    await look(context, signal);
    await handOver.takeLate(context, signal);
    if (
      recoveredMs !== undefined &&
      Math.min(clock.monotonicMs() - recoveredMs, strays.quietMs()) > SAVED_MS
    ) {
      await forgetCrash(stateFolder(context));
      recoveredMs = undefined;
    }
    unasked &&= await listLeft(context, stateFolder(context), unasked);
    await keepEndedShort(stateFolder(context), () => context.signal(`role-${CONTROLLER}`, 'SIGUSR2'));
    return isUrgent;
  };

  return {
    name: CONTROLLER,
    placement: 'holder',
    program: CONTROLLER_PROGRAM,
    ports: () => [
      { port: PORTS.controller, protocol: 'tcp', audience: 'mesh', summary: 'queue (slurmctld)' },
    ],
    serviceAddress: CONTROLLER_ADDRESS,
    hostName: 'slurm',
    requires: 'munge',
    state: {
      folder: STATE,
      // A crash of slurmctld leaves 100 MB.
      ignored: ['core'],
      facts: async () => ({ nextJob: String(nextJob) }),
    },
    isUsed: (paths) => hadJobs(stateFolder({ paths })),
    async prepare(context, signal) {
      await untilMungeAnswers(signal);
      [share, unasked, recoveredMs, steps] = [undefined, undefined, undefined, createClockSteps()];
      [strays, submitUnlaunched, hasListened] = [createStrays(), createSubmitUnlaunched(), false];
      ({ nextJob, crash } = await beginWith(context, configuration, homes.begin(context), signal));
      await speakAsThisNode(context, signal);
    },
    units: ({ fence, paths }) => [
      {
        name: `role-${CONTROLLER}`,
        argv: [CONTROLLER_PROGRAM, '--systemd', '-f', configFile(paths)],
        configDigest: fence,
      },
    ],
    async tend(context, signal) {
      pause.begin(signal);
      hasListened = await untilListening(context, signal);
      if (crash !== undefined) {
        const recovery = { context, crash, firstJob: nextJob, configuration, strays, submitUnlaunched };
        unasked = await recover(recovery, signal);
        await configuration.write(context, { closed: homes.isClosed(), firstJob: nextJob });
        [crash, recoveredMs] = [undefined, clock.monotonicMs()];
      }
      handOver.begin(context, signal);
      while (!signal.aborted) {
        const beganMs = clock.monotonicMs();
        await homes.follow(context, nextJob, signal);
        // One command that hangs ends no more than this look.
        const isUrgent = await lookAll(context, signal).catch((error) => expected(error, 'program.'));
        // A look that has waited for a restart of slurmctld was long, too.
        const earnedMs = isUrgent ? 0 : (clock.monotonicMs() - beganMs) * REST;
        const restMs = Math.min(LATEST_MS, Math.max(SOONEST_MS, earnedMs));
        await pause.during((resting) => strays.follow(context, restMs, resting), context, signal);
      }
    },
    needsAgent: () => crash !== undefined || pause.isDue(),
    keyChanges: pause.hear,
    conditions: configuration.conditions,
    async health({ address = '' }) {
      const isUp = hasListened || pause.isOn();
      hasListened = false;
      return steps.fault() ?? (isUp || answers('slurmctld', address, PORTS.controller));
    },
    startMs: START_MS,
    stopMs: 10_000,
  };
}

async function followRegistry(
  context: RoleContext,
  ask: Ask,
  nodes: ReturnType<typeof nodesIn>,
): Promise<void> {
  const registry = context.view.get('registry');
  const ownCard = ownCardOf(context.view);
  // A registry without this node is not whole.
  if (registry !== undefined && ownCard !== undefined && ownCard.name in registry.names) {
    const called = new Map(allCardsOf(context.view).map(({ meshAddress, name }) => [meshAddress, name]));
    await removeDeparted(ask, nodes, new Set(Object.keys(registry.names)), called);
  }
}

/** A command of SLURM that finds the port closed sleeps for a second, and nodes wait for the first report. */
async function untilListening({ address = '' }: RoleContext, signal: AbortSignal): Promise<boolean> {
  const listens = async () => (await answers('slurmctld', address, PORTS.controller)) === true;
  return until(listens, START_MS, signal, SOON_MS);
}

/** Without it slurmctld ends at once, and a machine that has just started may still be starting munged. */
async function untilMungeAnswers(signal: AbortSignal): Promise<void> {
  const isThere = async () => (await files.look(MUNGE_SOCKET)) !== undefined;
  if ((await until(isThere, MUNGE_MS, signal, SOON_MS)) || signal.aborted) return;
  throw new AgentError({
    code: 'slurm.no-munge',
    exit: 'internal',
    message: 'cannot start slurmctld: munge is not running on this node',
    fix: 'see journalctl -u clusteros-node-munge',
  });
}

/**
 * slurmctld takes the source address of a connection for the address of the node. On its own machine that would be
 * the service address, which moves with the role: so local connections to it use this node's address as their source.
 */
async function speakAsThisNode({ address, view }: RoleContext, signal: AbortSignal): Promise<void> {
  const own = view.get('mesh')?.address;
  if (own === undefined || address === undefined) return;
  const rules = `table ip clusteros-slurm
delete table ip clusteros-slurm
table ip clusteros-slurm {
  chain own {
    type nat hook postrouting priority srcnat; policy accept;
    ip saddr ${address} ip daddr ${address} snat to ${own}
  }
}
`;
  await programs.runOk(['nft', '-f', '-'], { input: rules, signal, timeoutMs: 30_000 });
}
