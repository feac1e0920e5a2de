import type { MemberView } from '../api/view.ts';
import { HOME_STORE } from '../config/home.ts';
import { clock } from '../host.ts';
import { findMember } from '../orders/find-node.ts';
import { confirm } from '../terminal/confirm.ts';
import { printable } from '../terminal/table.ts';
import { STEP_WORDS } from '../workloads/home/move.ts';
import { type HomeView, notMoved } from '../workloads/home/orders.ts';
import { askAgent, type Context, orderAgent } from './context.ts';
import { tell, type YesOptions } from './orders.ts';

interface MoveOptions extends YesOptions {
  readonly copy?: boolean;
}

const LOOK_MS = 2_000;
/** The copy keeps the machine busy. */
const BUSY_MS = 60_000;

/** @throws AgentError `home.not-moved`, `node.unknown` */
export async function homeMove(context: Context, options: MoveOptions, [node = '']: readonly string[]) {
  const { copy = true, yes } = options;
  const { members } = await askAgent<{ members: readonly MemberView[] }>(context, '/v1/members');
  const { id, name } = findMember(members, node);
  await confirm(context, yes, {
    about: `${name} will serve ${copy ? 'the home directories' : `what it has in ${HOME_STORE}: nothing is copied`}.
Jobs and shells that work in a home directory during the switch can no longer write there: start them again.`,
    command: `node-agent home move ${name}${copy ? '' : ' --no-copy'}`,
  });
  const before = await orderAgent<HomeView>(context, '/v1/home/move', { node: id, copy });
  if (before.server === id) {
    const cancelled = before.move === undefined ? '' : 'the move is cancelled; ';
    return tell(context, options, { done: `${cancelled}the home directories stay on ${name}` });
  }
  const old = printable(members.find((it) => it.id === before.server)?.name ?? 'the old server');
  if (copy)
    context.print('stderr', `The move continues after Ctrl-C. To cancel it: node-agent home move ${old}\n`);
  const { server, failure = 'the move was cancelled' } = await follow(context, before.revision);
  if (server !== id) throw notMoved(printable(failure), `${old} still serves them; repeat the command`);
  tell(context, options, {
    done: `${name} serves the home directories; all nodes switch to it now`,
    note: `The old copy stays in ${HOME_STORE} on ${old}. Make the setting workloads.home.server name ${name} too.`,
  });
}

/** Without a deadline: a copy takes as long as its files need. */
async function follow(context: Context, replaced: string): Promise<HomeView> {
  for (let told = ''; ; await clock.pause(LOOK_MS)) {
    const view = await askAgent<HomeView>(context, '/v1/home', BUSY_MS);
    if (BigInt(view.revision) <= BigInt(replaced)) continue;
    if (view.move === undefined) return view;
    if (view.move.step !== told) context.print('stderr', `${STEP_WORDS[view.move.step]}\n`);
    told = view.move.step;
  }
}
