import { mkdtempDisposableSync } from 'node:fs';
import * as path from 'node:path';
import { run } from '../build/host.ts';
import { ROOT } from '../test/images.ts';

/** The sources of an earlier commit, to measure beside today's. They start with today's `node_modules`, and go with `made`. */
export async function sourcesOf(commit: string, made: AsyncDisposableStack): Promise<string> {
  // Each host of a rig has a /tmp of its own.
  const clone = path.join(made.use(mkdtempDisposableSync('/var/tmp/cos-earlier-')).path, 'clone');
  await run(['git', 'clone', '--quiet', ROOT, clone]);
  await run(['git', 'checkout', '--quiet', commit], { cwd: clone });
  // A copy: the builder of that commit replaces the packages with those of its own lock file.
  await run(['cp', '--archive', '--reflink=auto', path.join(ROOT, 'node_modules'), clone]);
  return clone;
}
