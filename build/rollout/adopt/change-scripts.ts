/** What changes a machine that is adopted or given back. Each may be cut off anywhere and run again. Pure. */
import type { RemoteProgram } from '../remote-program.ts';
import { script } from '../script.ts';

/** @param sha256 of the package that was sent */
export function installing(sha256: string, version: string): RemoteProgram {
  return { script: script('adopt-install.sh'), args: [sha256, version], whenAlone: 'finish' };
}

/**
 * @param wait how long jobs may go on, as `node-agent leave --wait` has it
 * @param purge delete what the node knew, too
 */
export function removing(wait: string, purge: boolean): RemoteProgram {
  return { script: script('adopt-remove.sh'), args: [wait, purge ? 'purge' : 'keep'], whenAlone: 'finish' };
}
