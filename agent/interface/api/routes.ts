import type * as z from 'zod';
import type { Answer, Request } from '../../base/host/unix-socket.ts';
import type { Event } from '../../cluster/events/event.ts';
import type { Status } from '../../node/status/status.ts';
import { type Operation, type OperationContext, perform } from '../../runtime/contract/operation.ts';
import { parseSince } from './since.ts';
import { type ClusterView, statusDocument } from './view.ts';

/** What the API can say of the node at this moment. */
export interface Snapshot {
  readonly status: Status;
  readonly info: unknown;
  /** Absent until the node is part of a cluster's machinery. */
  readonly view?: ClusterView | undefined;
}

/** What the API needs. Parts that the agent does not have yet are absent, and reported as such. */
export interface ApiParts {
  readonly snapshot: () => Snapshot;
  /** See {@link routeOf}. */
  readonly operations?: readonly Route[] | undefined;
  readonly events?: EventSource | undefined;
  /** Prometheus text. */
  readonly metrics?: (() => string) | undefined;
  /** What Prometheus finds in the cluster, in its own form: see `metrics/targets.ts`. */
  readonly targets?: (() => readonly unknown[]) | undefined;
  /** Controllers and resources, as Mermaid. */
  readonly graph?: (() => string) | undefined;
  /** The time of day, for `since=1h`. */
  readonly now: () => Date;
}

interface EventSource {
  since(from: { readonly seq?: number; readonly time?: Date }): Promise<readonly Event[]>;
  follow(signal: AbortSignal): AsyncIterable<Event>;
}

export interface Route {
  readonly method: 'GET' | 'POST' | 'DELETE';
  readonly path: string;
  /** See `Operation.isForPage`. */
  readonly isForPage?: true | undefined;
  readonly run: (parts: ApiParts, request: Request) => Answer | Promise<Answer>;
}

/** What the agent reports in every state, without asking the cluster. */
export const VIEW_ROUTES: readonly Route[] = [
  get('/v1/status', ({ snapshot }) => {
    const { status, view } = snapshot();
    return ok(statusDocument(status, view));
  }),
  get('/v1/info', ({ snapshot }) => ok(snapshot().info)),
  get('/v1/health', ({ snapshot }) => {
    const { state } = snapshot().status;
    return { status: state === 'ready' ? 200 : 503, body: { healthy: state === 'ready', state } };
  }),
  get('/v1/members', ({ snapshot }) => ok({ members: snapshot().view?.members ?? [] })),
  get('/v1/events', events),
  get('/v1/metrics', ({ metrics }) => (metrics === undefined ? absent('metrics') : ok({ text: metrics() }))),
  get('/v1/graph', ({ graph }) => (graph === undefined ? absent('graph') : ok({ text: graph() }))),
  get('/v1/targets', ({ targets }) => (targets === undefined ? absent('targets') : ok(targets()))),
];

/** What the read-only socket returns: the state and the address of the metrics, without secrets. */
export const STATUS_ROUTES: readonly Route[] = VIEW_ROUTES.filter(({ path }) =>
  ['/v1/status', '/v1/targets'].includes(path),
);

/** Checks the body, then performs the operation. */
export function routeOf<Deps extends OperationContext>(operation: Operation<Deps>, deps: Deps): Route {
  const { method, path, isForPage, request: schema } = operation;
  const run: Route['run'] = async (_parts, { body }) => {
    const read = schema === undefined ? { request: undefined } : readBody(body, schema);
    if ('problem' in read) return refusal(400, 'api.bad-body', read.problem);
    return ok(await perform(operation, deps, read.request));
  };
  return { method, path, isForPage, run };
}

/** The same route, with a call after each request that may have changed something. */
export function afterChange(route: Route, call: () => void): Route {
  if (route.method === 'GET') return route;
  return { ...route, run: (parts, request) => Promise.resolve(route.run(parts, request)).finally(call) };
}

function get(path: string, run: Route['run']): Route {
  return { method: 'GET', path, run };
}

export function readBody<T>(body: Buffer, schema: z.ZodType<T>): { request: T } | { problem: string } {
  let value: unknown;
  try {
    value = body.length === 0 ? {} : JSON.parse(body.toString('utf8'));
  } catch {
    return { problem: 'the body is not JSON' };
  }
  const parsed = schema.safeParse(value);
  if (parsed.success) return { request: parsed.data };
  const issues = parsed.error.issues.slice(0, 10);
  return {
    problem: issues
      .map(({ path, message }) => [path.join('.'), message].filter(Boolean).join(': '))
      .join('; '),
  };
}

async function events({ events: source, now }: ApiParts, { query, signal }: Request): Promise<Answer> {
  if (source === undefined) return absent('events');
  const from = parseSince(query.get('since') ?? '', now());
  if (from === undefined) {
    return refusal(400, 'api.bad-query', 'since: expected 90s, 15m, 1h, 7d, an ISO 8601 time, or seq:N');
  }
  if (query.get('follow') !== '1') return ok({ events: await source.since(from) });
  return { status: 200, body: undefined, stream: followFrom(source, from, signal) };
}

/** Past events, then new ones. Following begins first, so that none is missed in between. */
async function* followFrom(
  source: EventSource,
  from: { seq?: number; time?: Date },
  signal: AbortSignal,
): AsyncGenerator<Event> {
  const coming = source.follow(signal);
  let last = 0;
  for (const event of await source.since(from)) {
    last = event.seq;
    yield event;
  }
  for await (const event of coming) if (event.seq > last) yield event;
}

function ok(body: unknown): Answer {
  return { status: 200, body };
}

function absent(part: string): Answer {
  return refusal(503, 'api.not-ready', `this agent has no ${part} at the moment`);
}

export function refusal(status: number, code: string, message: string): Answer {
  return { status, body: { error: { code, message } } };
}
