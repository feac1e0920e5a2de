import { files } from '../../base/host.ts';

/**
 * Spares reading a file that is as it was left: its mark costs one system call.
 *
 * @returns runs `update`, unless it last ran for the same content and nobody has touched the file since
 */
export function keptFile(file: string): (content: string, update: () => Promise<void>) => Promise<void> {
  let left: { readonly content: string; readonly mark: string | undefined } | undefined;
  return async (content, update) => {
    const mark = files.markOf(file);
    if (left?.content === content && left.mark === mark) return;
    left = undefined;
    await update();
    // The mark of before: a change by somebody else during the update is then seen.
    left = { content, mark };
  };
}
