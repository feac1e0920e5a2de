import type * as z from 'zod';
import { confirm } from '../../../base/terminal/confirm.ts';
import {
  type Context,
  call,
  type Options,
  printResult,
  tell,
  type YesOptions,
} from '../../../interface/cli/context.ts';
import { showUpgrade, steerUpgrade } from '../operations.ts';
import { statusText } from './words.ts';

type Act = z.input<NonNullable<typeof steerUpgrade.request>>['act'];

export async function upgradeStatus(context: Context, options: Options): Promise<void> {
  printResult(context, options, await call(context, showUpgrade), statusText);
}

export function steer(
  act: Act,
): (context: Context, options: YesOptions, nodes: readonly string[]) => Promise<void> {
  return async (context, options, nodes) => {
    if (act === 'rollback') {
      const about = 'Each upgraded node drains, and restarts into its previous image.';
      await confirm(context, options.yes, { about, command: 'node-agent upgrade rollback' });
    }
    tell(
      context,
      options,
      await call(context, steerUpgrade, { act, nodes: nodes.flatMap((it) => it.split(',')) }),
    );
  };
}
