import { HOME_STORE } from '../../base/config/home.ts';
import { clock } from '../../base/host.ts';
import { confirm } from '../../base/terminal/confirm.ts';
import { printable } from '../../base/terminal/table.ts';
import { findMember } from '../../cluster/registry/find-node.ts';
import { askMembers, type Context, call, tell, type YesOptions } from '../../interface/cli/context.ts';
import { STEP_WORDS } from './move.ts';
import { type HomeView, moveHome, notMoved, showHome } from './operations.ts';

interface MoveOptions extends YesOptions {
  readonly copy?: boolean;
}

const LOOK_MS = 2_000;

/** @throws AgentError `home.not-moved`, `node.unknown` */
export async function homeMove(context: Context, options: MoveOptions, [node = '']: readonly string[]) {
  const { copy = true, yes } = options;
  const members = await askMembers(context);
  const { id, name } = findMember(members, node);
  await confirm(context, yes, {
    about: `${name} will serve ${copy ? 'the home directories' : `its current contents of ${HOME_STORE}; nothing is copied`}.
Jobs and shells that use a home directory during the switch lose write access to it: restart them.`,
    command: `node-agent home move ${name}${copy ? '' : ' --no-copy'}`,
  });
  const before = await call(context, moveHome, { node: id, copy });
  if (before.server === id) {
    const cancelled = before.move === undefined ? '' : 'the move is cancelled; ';
    return tell(context, options, { done: `${cancelled}the home directories stay on ${name}` });
  }
  const old = printable(members.find((it) => it.id === before.server)?.name ?? 'the old server');
  if (copy)
    context.print('stderr', `The move continues after Ctrl-C. To cancel it: node-agent home move ${old}\n`);
  const { server, failure = 'the move was cancelled' } = await follow(context, before.revision);
  if (server !== id)
    throw notMoved(printable(failure), `run the command again; ${old} is still the file server`);
  tell(context, options, {
    done: `${name} serves the home directories; all nodes are switching to it`,
    note: `The old copy stays in ${HOME_STORE} on ${old}. Also set workloads.home.server to ${name}.`,
  });
}

/** Without a deadline: a copy takes as long as its files need. */
async function follow(context: Context, replaced: string): Promise<HomeView> {
  for (let told = ''; ; await clock.pause(LOOK_MS)) {
    const view = await call(context, showHome);
    if (BigInt(view.revision) <= BigInt(replaced)) continue;
    if (view.move === undefined) return view;
    if (view.move.step !== told) context.print('stderr', `${STEP_WORDS[view.move.step]}\n`);
    told = view.move.step;
  }
}
