import { nodeName } from '../base/config/name.ts';
import { AgentError } from '../base/errors.ts';
import { boottime, clock, memory, network, processes } from '../base/host.ts';
import type { Log } from '../base/log.ts';
import type { Environment, Paths } from '../base/paths.ts';
import type { ServiceManager } from '../base/systemd.ts';
import { VERSION } from '../base/version.ts';
import { createBell } from '../cluster/engine/bell.ts';
import { AGAIN } from '../cluster/engine/controller.ts';
import { createTurns } from '../cluster/engine/serial-queue.ts';
import { serveApi } from '../interface/api/server.ts';
import { type ClusterView, statusDocument } from '../interface/api/view.ts';
import { shortHash } from '../node/identity/identity.ts';
import { fingerprint } from '../node/identity/keys.ts';
import type { Facts } from '../node/status/facts.ts';
import { type IdleGpu, watchIdleGpus } from '../node/status/idle-gpus.ts';
import { infoOf } from '../node/status/info.ts';
import { pageAccessOf } from '../node/status/page.ts';
import { inWallTime, type Standing, standingOf } from '../node/status/standing.ts';
import { headline, type Status } from '../node/status/status.ts';
import { createStatusLog } from '../node/status/status-log.ts';
import type { ClusterPart } from './assemble.ts';
import { createInputs } from './inputs.ts';
import { createPublisher } from './publisher.ts';
import { feedWatchdog } from './watchdog.ts';

/** Readers of the last known status trust it for ten seconds. A node that is not ready has ages in its conditions. */
const [READY_MS, WAITING_MS] = [5_000, 2_000];
/** An editor writes a file in several steps, and conditions come in groups. */
const SETTLE_MS = 50;
/** The status names every node: news of a large cluster are published less often. */
const [REST_MS, REST_OF_A_NODE_MS] = [200, 60];
/** A stop takes at most two seconds, even if systemd does not respond. */
const FAREWELL_MS = 1_000;

/** A start, or rare work, needs much of the program once; waiting needs a small part of it. */
const RELEASE_MS = 60_000;
/** After the first time, only each fifth: the pages that are still needed must come back. */
const RELEASES_APART = 5;

interface DaemonInputs {
  readonly paths: Paths;
  readonly environment: Environment;
  readonly log: Log;
  readonly manager: ServiceManager;
  /** Ends the agent in order. */
  readonly stop: AbortSignal;
  /** The cluster part; absent in tests of the other parts. */
  readonly cluster?: ClusterPart | undefined;
}

/**
 * Run the agent until it gets a signal: follow the inputs, apply what is offered, and publish the
 * state of the node. It starts and answers in every state, since a silent node helps nobody.
 *
 * @throws AgentError `agent.already-running`
 */
export async function runDaemon(given: DaemonInputs): Promise<void> {
  const { paths, environment, log, manager, stop, cluster } = given;
  const startedMs = boottime.sinceBootMs();
  let facts: Facts | undefined;
  let standing: Standing | undefined;
  const gpus = watchIdleGpus(log);
  const look = (): Status => {
    const nowMs = boottime.sinceBootMs();
    standing = standingOf(facts, cluster?.conditions() ?? [], standing, nowMs);
    return { ...inWallTime(standing, startedMs, nowMs, clock.wallClock()), ...aboutNode(facts, gpus()) };
  };
  let status = look();
  const refresh = () => {
    status = look();
    return status;
  };
  const api = await serveApi(paths, () => snapshotOf(facts, refresh(), paths, cluster?.view()), cluster?.api);
  const stopReleasing = releaseMemory(log);
  const tell = teller(manager, log);
  const [inputBell, statusBell] = [createBell(stop), createBell(stop)];
  let hasNews = true;
  const news = (wake: () => void) => () => {
    hasNews = true;
    wake();
  };
  cluster?.follow?.({
    inputs: inputBell.ring,
    conditions: news(statusBell.ring),
    view: news(statusBell.change),
  });
  const inputs = createInputs(paths, environment, log, () => clock.afterIfRunning(SETTLE_MS, inputBell.ring));
  let passedMs = clock.monotonicMs();
  let stopWatchdog: (() => void) | undefined;

  const { exclusive } = createTurns();
  const readInputs = () =>
    exclusive(async () => {
      inputBell.reset();
      const before = facts;
      facts = await inputs.read(cluster?.settings());
      if (facts === before) return;
      cluster?.takeFacts(facts);
      news(statusBell.ring)();
    });

  async function followInputs(): Promise<void> {
    while (!stop.aborted) {
      await readInputs();
      await inputBell.wait(inputs.pauseMs());
    }
  }

  async function followStatus(): Promise<void> {
    const publisher = createPublisher(paths, log);
    const logStatus = createStatusLog(log, status);
    let announced: string | undefined;
    let restMs = 0;
    while (!stop.aborted) {
      // A mount causes no notification. And a rollout takes its seed away when the status was written twice.
      await readInputs();
      statusBell.reset();
      if (hasNews || announced === undefined || status.state !== 'ready' || !(await publisher.confirm())) {
        hasNews = false;
        const document = statusDocument(refresh(), cluster?.view());
        logStatus(status, boottime.sinceBootMs() - (standing?.sinceMs ?? startedMs));
        const line = headline(status);
        await publisher.publish(document);
        if (line !== announced) {
          // Not awaited: systemd may be slow, and our own work continues.
          void tell(...(stopWatchdog === undefined ? ['READY=1'] : []), `STATUS=${line}`).then((heard) => {
            if (!heard) announced = undefined;
            // The first notification arms the watchdog, which would kill a slow start.
            else if (!stop.aborted) stopWatchdog ??= feedWatchdog(manager, () => passedMs, tell, log);
          });
          announced = line;
        }
        if (restMs === 0) memory.keepSmall();
        restMs = REST_MS + REST_OF_A_NODE_MS * (document.members?.length ?? 0);
        await clock.pause(SETTLE_MS, stop);
      }
      passedMs = clock.monotonicMs();
      await statusBell.wait(status.state === 'ready' ? READY_MS : WAITING_MS, restMs);
    }
  }

  await Promise.all([followInputs(), followStatus()]);
  inputs.close();
  stopWatchdog?.();
  stopReleasing();
  await end({ stop, log, tell }, async () => {
    await cluster?.done;
    await api.close();
  });
}

type Tell = (...words: string[]) => Promise<boolean>;

/** @returns whether systemd has the message */
function teller(manager: ServiceManager, log: Log): Tell {
  return async (...words) => {
    const failure = await manager.notify(...words);
    if (failure !== undefined) log.warning('could not notify systemd', { words: words[0], failure });
    return failure === undefined;
  };
}

async function end(
  { stop, log, tell }: { stop: AbortSignal; log: Log; tell: Tell },
  close: () => Promise<void>,
) {
  // systemd is not notified: the same process goes on.
  if (stop.reason === AGAIN) return close();
  log.info('stopping', { signal: String(stop.reason) });
  const heard = new AbortController();
  const farewell = tell('STOPPING=1', 'STATUS=stopping').finally(() => heard.abort());
  await close();
  await Promise.race([farewell, clock.pause(FAREWELL_MS, heard.signal)]);
}

/** @returns ends it */
function releaseMemory(log: Log): () => void {
  let minutes = 0;
  return clock.aboutEvery(RELEASE_MS, () => {
    if (minutes++ % RELEASES_APART !== 0) return;
    memory.releaseUnused().catch((error: unknown) => {
      log.warning('could not release memory', { reason: String(error) });
    });
  });
}

/** What the status contains besides the state of the node. */
function aboutNode(
  facts: Facts | undefined,
  idleGpus: readonly IdleGpu[],
): Omit<Status, 'state' | 'since' | 'startedAt' | 'conditions'> {
  const identity = identityOf(facts);
  const key = Buffer.isBuffer(facts?.key) ? facts.key : undefined;
  const settings = facts?.settings.settings;
  const addresses = network.addresses();
  return {
    name: nodeName(settings?.name, network.hostname(), identity && shortHash(identity)),
    id: identity?.id,
    version: VERSION,
    pid: processes.self().pid,
    cluster: { name: settings?.cluster.name, keyFingerprint: key && fingerprint(key) },
    addresses,
    seed: facts?.seed ?? [],
    ...(facts?.adopted ? { adopted: true } : {}),
    ...(idleGpus.length === 0 ? {} : { idleGpus }),
    ...(settings === undefined ? {} : { page: pageAccessOf(settings, addresses) }),
  };
}

function snapshotOf(facts: Facts | undefined, status: Status, paths: Paths, view?: ClusterView) {
  const info = infoOf(status.name, identityOf(facts), facts?.settings.settings, paths, view?.timers);
  return { status, info, view };
}

function identityOf(facts: Facts | undefined) {
  return facts?.identity instanceof AgentError ? undefined : facts?.identity;
}
