import { AgentError } from '../../base/errors.ts';
import { clock } from '../../base/host.ts';
import { table } from '../../base/terminal/table.ts';
import { TOKEN_LIMITS, type TokenView } from '../../cluster/admission/requests.ts';
import { parseDuration } from '../api/since.ts';
import { createToken, listTokens, revokeToken } from '../operations/tokens.ts';
import { type Context, call, type Options, printResult } from './context.ts';
import { warnOfGit } from './out-of-git.ts';

interface TokenOptions extends Options {
  readonly ttl: string;
  readonly uses: string;
  readonly note?: string;
}

export async function tokenCreate(context: Context, options: TokenOptions): Promise<void> {
  if (!/^[1-9]\d{0,4}$/.test(options.uses) || Number(options.uses) > TOKEN_LIMITS.mostUses) {
    throw new AgentError({
      code: 'usage',
      exit: 'usage',
      message: `--uses: expected a number of machines, at most ${TOKEN_LIMITS.mostUses}`,
      fix: '--uses 1',
    });
  }
  const request = {
    ttlSeconds: lifetime(options.ttl),
    uses: Number(options.uses),
    ...(options.note === undefined ? {} : { note: options.note }),
  };
  const created = await call(context, createToken, request);
  printResult(
    context,
    options,
    created,
    (it) => `${it.token}
It admits ${it.uses === 1 ? 'one machine' : `${it.uses} machines`} until ${it.expires}. It is not shown again.
Store it as clusteros/cluster.token on a seed, instead of the cluster key.`,
  );
  await warnOfGit(context);
}

/** Seconds of `--ttl`. */
function lifetime(text: string): number {
  const { leastSeconds, mostSeconds } = TOKEN_LIMITS;
  const seconds = parseDuration(text);
  if (seconds !== undefined && seconds >= leastSeconds && seconds <= mostSeconds) return seconds;
  throw new AgentError({
    code: 'usage',
    exit: 'usage',
    message: '--ttl: expected a duration from 1m to 366d, such as 15m, 24h or 7d',
    fix: '--ttl 24h',
  });
}

export async function tokenList(context: Context, options: Options): Promise<void> {
  const document = await call(context, listTokens);
  printResult(context, options, document, ({ tokens }) =>
    tokens.length === 0 ? 'no tokens' : tokenTable(tokens, clock.wallClock()).join('\n'),
  );
}

export async function tokenRevoke(
  context: Context,
  options: Options,
  [id = '']: readonly string[],
): Promise<void> {
  // People paste the whole token, but its secret must not cross the socket.
  const done = await call(context, revokeToken, { id: id.split('.')[0] ?? '' });
  printResult(context, options, done, (it) => it.done);
}

export function tokenTable(tokens: readonly TokenView[], now: Date): string[] {
  return table(
    ['TOKEN', 'USES LEFT', 'EXPIRES', 'NOTE'],
    tokens.map((token) => [token.id, String(token.usesLeft), endOf(token, now), token.note]),
  );
}

/** Members go by `expired`, which no clock decides: it may differ from the date in both directions. */
function endOf({ expired, expires, usesLeft }: TokenView, now: Date): string {
  const isPast = Date.parse(expires) <= now.getTime();
  if (expired) return isPast ? `expired ${expires}` : `expired early (was ${expires})`;
  if (usesLeft <= 0) return `used up (was ${expires})`;
  return isPast ? `still valid (was ${expires})` : expires;
}
