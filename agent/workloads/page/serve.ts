import { stepOf } from '../../base/config/steps.ts';
import type { Page } from '../../base/host/web.ts';
import { boottime, clock, unixSocket, web } from '../../base/host.ts';
import { leaseEndMs } from '../../runtime/contract/lease-file.ts';
import { pageDocument } from './document.ts';
import { renderPage } from './render.ts';

interface PageOptions {
  /** The service address. */
  readonly address: string;
  readonly port: number;
  /** A socket of the agent that returns its state. */
  readonly socket: string;
  /** See `RoleContext.leaseFile`. */
  readonly leaseFile: string;
}

/** The page requests the status at most this often, however many look. */
const FRESH_MS = 1_000;
/** As long as an agent on the slowest machines may take. */
const ASK_MS = stepOf('slowest').answerMs;
/** Timers do not count the sleep of a machine: look at the lease this often, though it may last longer. */
const WATCH_MS = 2_000;

/**
 * `node-agent page`: serve the status page until the signal, or until the lease of the role is over. It looks at
 * the lease itself, so that it ends in time even while the agent is suspended.
 *
 * @throws the system's error when the address cannot be bound
 * @returns why it ended
 */
export async function servePage(options: PageOptions, stop: AbortSignal): Promise<'stopped' | 'lease'> {
  const answer = createAnswer(options.socket);
  if ((await leaseLeftMs(options.leaseFile)) <= 0) return 'lease';
  const listener = await web.listenWeb(options.address, options.port, answer);
  try {
    while (!stop.aborted) {
      const leftMs = await leaseLeftMs(options.leaseFile);
      if (leftMs <= 0) return 'lease';
      await clock.pause(Math.min(WATCH_MS, leftMs), stop);
    }
    return 'stopped';
  } finally {
    await listener.close();
  }
}

/** 0 or less without a lease. */
async function leaseLeftMs(file: string): Promise<number> {
  try {
    return (await leaseEndMs(file)) - boottime.sinceBootMs();
  } catch {
    return 0;
  }
}

interface Source {
  /** A path of the agent's API. */
  readonly ask: string;
  readonly make: (body: unknown) => Page;
}

const SOURCES: ReadonlyMap<string, Source> = new Map([
  ['/', { ask: '/v1/status', make: statusPage }],
  ['/metrics/targets', { ask: '/v1/targets', make: targetsPage }],
]);

/** The pages. One question to the agent at a time for each, its answer kept for a second. */
export function createAnswer(socket: string): (path: string) => Promise<Page> {
  const kept = new Map<string, { readonly page: Promise<Page>; readonly atMs: number }>();
  return async (path) => {
    if (path === '/healthz') return web.plain(200, 'ok\n');
    const source = SOURCES.get(path);
    if (source === undefined) {
      return web.plain(404, `not found; only ${[...SOURCES.keys()].join(', ')} and /healthz exist\n`);
    }
    const nowMs = clock.monotonicMs();
    const last = kept.get(path);
    if (last !== undefined && nowMs - last.atMs <= FRESH_MS) return last.page;
    const page = makePage(socket, source);
    kept.set(path, { page, atMs: nowMs });
    return page;
  };
}

async function makePage(socket: string, { ask, make }: Source): Promise<Page> {
  try {
    const { status, body } = await unixSocket.askJson(socket, { path: ask }, ASK_MS);
    return status === 200 ? make(body) : web.plain(503, 'the agent on this node is starting\n');
  } catch {
    return web.plain(503, 'the agent on this node does not answer\n');
  }
}

/** For `http_sd_configs` of Prometheus, which wants this type. */
function targetsPage(body: unknown): Page {
  return { status: 200, type: 'application/json', body: JSON.stringify(body) };
}

function statusPage(body: unknown): Page {
  const document = pageDocument.safeParse(body);
  if (!document.success) return web.plain(502, 'invalid response from the agent\n');
  return {
    status: 200,
    type: 'text/html; charset=utf-8',
    body: renderPage(document.data, clock.wallClock()),
  };
}
