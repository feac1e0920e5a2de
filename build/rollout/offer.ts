/**
 * A seed for a node that runs: files appear where its agent looks for the volume CIDATA, and go away when the agent has
 * decided on them. The agent keeps what it takes, so that nothing of it depends on the files. Pure.
 */
import { OperatorError } from '../errors.ts';
import type { RemoteProgram } from './remote-program.ts';
import { script } from './script.ts';
import type { RemoteResult } from './ssh.ts';
import { statusIn } from './status.ts';

/** What an agent takes while it runs. */
export type Offer = Readonly<Partial<Record<'cluster.key' | 'cluster.token' | 'node.yaml', string>>>;

export function offering(offer: Offer): RemoteProgram {
  const lines = Object.entries(offer).map(
    ([name, text]) => `${name} ${Buffer.from(text).toString('base64')}`,
  );
  return { script: script('offer.sh'), input: lines.join('\n'), whenAlone: 'finish' };
}

/**
 * What the agent made of it: the names of what it has taken.
 *
 * @throws OperatorError `seed.refused` with the agent's reason, `node.*`
 */
export function takenOf(offer: Offer, result: RemoteResult): { readonly taken: readonly string[] } {
  const { seed = [] } = statusIn(result);
  const names = Object.keys(offer);
  const refused = seed.filter(({ item, outcome }) => names.includes(item) && outcome !== 'taken');
  if (refused.length === 0) return { taken: names };
  throw new OperatorError({
    code: 'seed.refused',
    message: `the node refused ${refused.map(({ item }) => item).join(' and ')}`,
    evidence: refused.map(({ item, reason = 'no reason given' }) => `${item}: ${reason}`).join('\n'),
    fix: 'see docs/reference/node-yaml.md for what a node accepts once it has a key',
  });
}
