/** Makes a layer of its folder: `NAME/layer.ts` describes it, and `NAME/files/` holds its files at their paths in the image. */
import { sourceFiles } from '../build/host.ts';
import { SERVICE_USERS, type UserName } from '../settings/service-users.ts';
import type { Layer, LayerFile } from './layer.ts';

/** Permission bits by the path in the image. */
type Modes = Readonly<Record<string, number>>;
type Lists = 'links' | 'units' | 'removes';

interface Description extends Omit<Layer, Lists | 'files' | 'users'>, Partial<Pick<Layer, Lists>> {
  readonly users?: readonly UserName[];
  /** Exceptions to the rule of {@link filesIn}. */
  readonly modes?: Modes;
  /** Files that are computed, such as tables and man pages. */
  readonly generated?: () => readonly LayerFile[];
}

/**
 * The files are read on first use.
 *
 * @param folder written as `new URL('./files', import.meta.url)`, by which cache keys find it. It may be missing.
 */
export function defineLayer(folder: URL, { users, modes, generated, ...description }: Description): Layer {
  let files: readonly LayerFile[] | undefined;
  return {
    links: [],
    units: [],
    removes: [],
    ...description,
    ...(users === undefined ? {} : { users: users.map((name) => ({ name, ...SERVICE_USERS[name] })) }),
    get files() {
      files ??= [...filesIn(folder, modes), ...(generated?.() ?? [])];
      return files;
    },
  };
}

/**
 * A file that starts with `#!` is 0755, and any other 0644. Its mode on disk is ignored: that depends on the umask, and
 * archives lose it.
 *
 * @throws Error for a mode of a file that does not exist
 */
export function filesIn(folder: URL, modes: Modes = {}): LayerFile[] {
  const files = sourceFiles.textsBelow(folder).map(({ name, text }) => {
    const path = `/${name}`;
    return { path, mode: modes[path] ?? (text.startsWith('#!') ? 0o755 : 0o644), text };
  });
  const missing = Object.keys(modes).find((path) => !files.some((file) => file.path === path));
  if (missing !== undefined)
    throw new Error(`a mode is set for ${missing}, which is not in ${folder.pathname}`);
  return files;
}
