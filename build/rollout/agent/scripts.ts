/** What looks at the agent of a node, and what replaces it. The second needs no agent that works. Pure. */

import { AGENT_PATH } from '../../../image-layers/agent/layer.ts';
import type { RemoteProgram } from '../remote-program.ts';
import { script } from '../script.ts';
import type { Piece } from './difference.ts';
import type { Proof } from './proof.ts';

/** @param sha256 of the new agent */
export function comparing(sha256: string): RemoteProgram {
  return { script: script('agent-compare.sh'), args: [sha256], whenAlone: 'end' };
}

/** @param sent digest of the missing chunks, as they were sent; @param sha256 of the new agent */
export function replacing(sent: string, sha256: string, pieces: readonly Piece[]): RemoteProgram {
  const input = pieces.map(({ from, offset, length }) => `${from} ${offset} ${length}`).join('\n');
  return { script: script('agent-replace.sh'), args: [sent, sha256], input, whenAlone: 'finish' };
}

/** @param step `record` also has the node refuse older agents from then on */
export function verifying(
  sha256: string,
  { sums, signature = '', key = '' }: Proof,
  step: 'check' | 'record',
): RemoteProgram {
  const args = [AGENT_PATH, ...(step === 'record' ? ['--record'] : []), '--', sha256, sums, signature, key];
  return { script: script('agent-verify.sh'), args, whenAlone: 'end' };
}
