import { AgentError } from '../../base/errors.ts';
import { files } from '../../base/host.ts';
import { chunksOf } from '../../base/media/chunks.ts';
import { type Context, type Options, printResult } from './context.ts';

const LARGEST = 512 * 1024 * 1024;

/** For `clusteros-build rollout agent`, which reads the lines. */
export async function chunks(
  context: Context,
  options: Options,
  [file = '']: readonly string[],
): Promise<void> {
  const found = await files.readLinked(file, LARGEST);
  if (found === undefined)
    throw new AgentError({ code: 'usage', exit: 'usage', message: `${file} not found` });
  printResult(context, options, { chunks: chunksOf(found.bytes) }, (it) =>
    it.chunks.map(({ id, length }) => `${id} ${length}`).join('\n'),
  );
}
