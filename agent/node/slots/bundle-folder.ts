/** A bundle as the builder leaves it: a folder with NAME.bundle, NAME.index, SHA256SUMS and its signature. */
import * as path from 'node:path';
import { AgentError } from '../../base/errors.ts';
import { files } from '../../base/host.ts';
import type { Signed } from '../release/trust.ts';
import { indexOf } from './bundle.ts';
import { LONGEST_SIGNED } from './store.ts';

const SUMS = 'SHA256SUMS';

/** @param place absolute, of the file or its folder @throws AgentError `upgrade.no-bundle`, `file.*` */
export async function findBundle(place: string): Promise<{ readonly file: string; readonly signed: Signed }> {
  const isFolder = (await files.look(`${place}/`))?.kind === 'folder';
  const folder = isFolder ? place : path.dirname(place);
  const names = ((await files.list(folder)) ?? []).flatMap(({ name, kind }) =>
    kind === 'file' ? [name] : [],
  );
  // macOS puts a file ._NAME beside each one on a stick.
  const [name, ...others] = (isFolder ? names : [path.basename(place)]).filter((it) =>
    /^[^.].*\.bundle$/.test(it),
  );
  if (
    name === undefined ||
    others.length > 0 ||
    ![name, indexOf(name), SUMS].every((it) => names.includes(it))
  ) {
    const fault = (await files.look(place)) === undefined ? 'does not exist' : 'is not an upgrade bundle';
    throw new AgentError({
      code: 'upgrade.no-bundle',
      exit: 'usage',
      message: `${place} ${fault}: expected a folder with one NAME.bundle, NAME.index and ${SUMS}`,
      fix: 'pass the whole folder that clusteros-build image --target upgrade made',
    });
  }
  const textOf = async (file: string): Promise<string | undefined> =>
    (await files.readLimited(path.join(folder, file), LONGEST_SIGNED))?.bytes.toString();
  const signed = { sums: (await textOf(SUMS)) ?? '', signature: await textOf(`${SUMS}.minisig`) };
  return { file: path.join(folder, name), signed };
}
