import * as path from 'node:path';
import { AgentError } from '../../../base/errors.ts';
import { type Context, call, type Options, printResult, tell } from '../../../interface/cli/context.ts';
import { indexOf } from '../../../node/slots/bundle.ts';
import { findBundle } from '../../../node/slots/bundle-folder.ts';
import { checkUpgrade } from '../operations.ts';
import { paceOf, type StartFlags } from '../pace.ts';
import { findMissing, startWith, takeChunks, takeIndex } from './receive.ts';
import { checkText, isNeeded, objectionTo } from './words.ts';

export async function upgradeStart(
  context: Context,
  options: Options & StartFlags,
  [given = '']: readonly string[],
): Promise<void> {
  const pace = paceOf(options);
  if (typeof pace === 'string') throw new AgentError({ code: 'upgrade.flag', exit: 'usage', message: pace });
  const { file, signed } = await findBundle(path.resolve(given));
  const store = await takeIndex(context, indexOf(file), signed);
  const check = await call(context, checkUpgrade, { bundle: store.bundle, skip: pace.skip });
  const objection = objectionTo(check, options);
  if (objection !== undefined) throw new AgentError({ ...objection, exit: 'notDone' });
  if (options.check || !isNeeded(check)) return printResult(context, options, check, checkText);
  if (!options.json) context.print('stderr', `${checkText(check)}\n\nreading the bundle\n`);
  await findMissing(context, store);
  await takeChunks(store, file);
  tell(context, options, await startWith(context, store, pace));
}
