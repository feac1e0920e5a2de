import * as path from 'node:path';
import { clock, files } from '../../base/host.ts';
import type { Paths } from '../../base/paths.ts';

/** agetty(8) checks the mark only after it has drawn its prompt: changes before that are missed. */
const ONCE_MORE_MS = 30_000;

/** Writes the issue file when its text changes, and has the waiting login prompts drawn again: at once, and once more. */
export function createConsole(
  paths: Pick<Paths, 'issue' | 'agettyReload'>,
  nowMs = clock.monotonicMs,
): (text: string) => Promise<void> {
  let shown: string | undefined;
  let onceMoreMs = Number.POSITIVE_INFINITY;
  return async (text) => {
    if (text !== shown) {
      await files.makeFolder(path.dirname(paths.issue), 0o755);
      await files.writeVolatile(paths.issue, text, 0o644);
      await files.touch(paths.agettyReload);
      [shown, onceMoreMs] = [text, nowMs() + ONCE_MORE_MS];
    } else if (nowMs() >= onceMoreMs) {
      await files.touch(paths.agettyReload);
      onceMoreMs = Number.POSITIVE_INFINITY;
    }
  };
}
