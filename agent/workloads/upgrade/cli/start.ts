import * as path from 'node:path';
import { AgentError } from '../../../base/errors.ts';
import { files } from '../../../base/host.ts';
import { type Context, call, type Options, printResult, tell } from '../../../interface/cli/context.ts';
import { SIGNATURE, SUMS } from '../../../node/release/checksums.ts';
import { indexOf } from '../../../node/slots/bundle.ts';
import { LONGEST_SIGNED } from '../../../node/slots/store.ts';
import { checkUpgrade } from '../operations.ts';
import { paceOf, type StartFlags } from '../pace.ts';
import { findMissing, startWith, takeChunks, takeIndex } from './receive.ts';
import { checkText, isNeeded, objectionTo } from './words.ts';

export async function upgradeStart(context: Context, options: Options & StartFlags, [given = '']: readonly string[]): Promise<void> {
  const pace = paceOf(options);
  if (typeof pace === 'string') throw new AgentError({ code: 'upgrade.flag', exit: 'usage', message: pace });
  const file = await bundleAt(path.resolve(given));
  const beside = async (name: string): Promise<string | undefined> =>
    (await files.readLimited(path.join(path.dirname(file), name), LONGEST_SIGNED))?.bytes.toString();
  const store = await takeIndex(context, indexOf(file), { sums: (await beside(SUMS)) ?? '', signature: await beside(SIGNATURE) });
  const check = await call(context, checkUpgrade, { bundle: store.bundle, skip: pace.skip });
  const objection = objectionTo(check, options);
  if (objection !== undefined) throw new AgentError({ ...objection, exit: 'notDone' });
  if (options.check || !isNeeded(check)) return printResult(context, options, check, checkText);
  if (!options.json) context.print('stderr', `${checkText(check)}\n\nreading the bundle\n`);
  await findMissing(context, store);
  await takeChunks(store, file);
  tell(context, options, await startWith(context, store, pace));
}

/** @param place the file or its folder */
async function bundleAt(place: string): Promise<string> {
  const isFolder = (await files.look(`${place}/`))?.kind === 'folder';
  const folder = isFolder ? place : path.dirname(place);
  const names = ((await files.list(folder)) ?? []).flatMap(({ name, kind }) => (kind === 'file' ? [name] : []));
  // macOS puts a file ._NAME beside each one on a stick.
  const [name, ...others] = (isFolder ? names : [path.basename(place)]).filter((it) => /^[^.].*\.bundle$/.test(it));
  if (name !== undefined && others.length === 0 && [name, indexOf(name), SUMS].every((it) => names.includes(it)))
    return path.join(folder, name);
  throw new AgentError({
    code: 'upgrade.no-bundle',
    exit: 'usage',
    message: `${place} is not an upgrade bundle: expected a folder with one NAME.bundle, NAME.index and ${SUMS}`,
    fix: 'copy the whole folder that clusteros-build image --target upgrade made',
  });
}
