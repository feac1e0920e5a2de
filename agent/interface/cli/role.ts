import { AgentError } from '../../base/errors.ts';
import { confirm } from '../../base/terminal/confirm.ts';
import { moveRoleTo, restoreOlder } from '../operations/roles.ts';
import { type Context, call, type Options, tell, type YesOptions } from './context.ts';

export async function roleMove(
  context: Context,
  options: Options,
  [role = '', node = '']: readonly string[],
): Promise<void> {
  tell(context, options, await call(context, moveRoleTo, { role, node }));
}

export async function roleRestore(
  context: Context,
  options: YesOptions & { readonly older?: boolean },
  [role = '']: readonly string[],
): Promise<void> {
  if (!options.older) {
    throw new AgentError({
      code: 'usage',
      exit: 'usage',
      message: 'a role restores its newest state automatically',
      fix: `to allow an older state, run node-agent role restore ${role} --older`,
    });
  }
  await confirm(context, options.yes, {
    about: `The role ${role} will start with the newest reachable state.\nChanges that only unreachable nodes have are lost permanently.`,
    command: `node-agent role restore ${role} --older`,
  });
  tell(context, options, await call(context, restoreOlder, { role }));
}
