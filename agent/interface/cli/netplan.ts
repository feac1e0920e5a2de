import { AgentError } from '../../base/errors.ts';
import { files } from '../../base/host.ts';
import { readNetworkConfig } from '../../node/seed/network-config.ts';
import type { Context, Options } from './context.ts';

const LARGEST = 256 * 1024;
const SHOWN = 8;

/**
 * Print a network-config as a file for netplan, and its mistakes on stderr: image-layers/network/.
 *
 * @throws AgentError `network-config.refused`
 */
export async function netplan(context: Context, _: Options, [file = '']: readonly string[]): Promise<void> {
  const found = await files.readLinked(file, LARGEST);
  const reading = found && readNetworkConfig(found.bytes);
  const mistakes = reading?.mistakes.slice(0, SHOWN).join('; ') ?? `${file} not found`;
  if (reading?.netplan === undefined)
    throw new AgentError({ code: 'network-config.refused', exit: 'refused', message: mistakes });
  if (mistakes !== '') context.print('stderr', `${mistakes}\n`);
  // JSON is YAML.
  context.print('stdout', `${JSON.stringify({ network: reading.netplan }, undefined, 2)}\n`);
}
