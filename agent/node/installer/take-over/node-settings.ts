/** /etc/clusteros/node.yaml of a node that is taken over. Pure. */
import { stringify } from 'yaml';
import { type RawSettings, readDocument } from '../../../base/config/document.ts';
import { describeProblem } from '../../../base/config/problems.ts';
import { resolveSettings } from '../../../base/config/resolve.ts';
import { AgentError } from '../../../base/errors.ts';

/**
 * The old values over those of the image: with another cluster name, port or range the node would lose its peers.
 *
 * @throws AgentError `install.node-settings`
 */
export function keptSettings(image: Uint8Array, old: Uint8Array): string {
  const low = readDocument("the image's node.yaml", image);
  const high = readDocument('/etc/clusteros/node.yaml', old);
  const { problems } = resolveSettings([low, high]);
  if (problems === undefined)
    return `# Settings of the node agent: those of the system that was taken over, and the image's others.\n${stringify(over(low.raw, high.raw))}`;
  throw new AgentError({
    code: 'install.node-settings',
    exit: 'refused',
    message: "the old system's settings are invalid with this image",
    evidence: problems.map(describeProblem).join('\n'),
    fix: 'correct /etc/clusteros/node.yaml on the old system, or node: in the definition, then retry',
  });
}

function over(low: unknown, high: unknown): unknown {
  if (!isMap(low) || !isMap(high)) return high ?? low;
  const keys = new Set([...Object.keys(low), ...Object.keys(high)]);
  return Object.fromEntries([...keys].map((key) => [key, over(low[key], high[key])]));
}

function isMap(value: unknown): value is RawSettings {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}
