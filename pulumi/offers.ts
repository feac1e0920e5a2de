/** What a node is given. It is checked before anything reaches a machine: a mistake ends a preview. */
import { RunError } from '@pulumi/pulumi';
import type * as z from 'zod';
import { settingsSchema } from '../agent/base/config/settings.ts';
import { readKey } from '../agent/node/identity/cluster-key.ts';
import { parseTokenFile, tokenText } from '../agent/node/identity/tokens.ts';
import type { Offer } from '../build/rollout/offer.ts';
import { checkDocument } from '../settings/check.ts';
import { readYaml } from '../settings/yaml.ts';

/** Those of `node.yaml`. */
export type NodeSettings = z.input<typeof settingsSchema>;

/** @throws RunError with every mistake */
export function settingsOffer(node: string, settings: NodeSettings): Offer {
  const text = `${JSON.stringify(settings, undefined, 2)}\n`;
  const options = { versioned: true, showFound: false };
  const { mistakes } = checkDocument(readYaml(Buffer.from(text)), settingsSchema, options);
  if (mistakes === undefined) return { 'node.yaml': text };
  const lines = mistakes.map(({ path, text: wrong }) => `  ${path.join('.')}: ${wrong}`);
  throw new RunError([`the settings of ${node} are invalid:`, ...lines].join('\n'));
}

export interface Membership {
  readonly clusterKey?: string | undefined;
  readonly token?: string | undefined;
}

/** @throws RunError, which never repeats the secret */
export function seedOffer(node: string, { clusterKey, token }: Membership): Offer {
  if ((clusterKey === undefined) === (token === undefined))
    throw new RunError(`${node} needs either clusterKey or token`);
  if (clusterKey !== undefined) {
    const { key, reason } = readKey(clusterKey);
    if (key === undefined) throw new RunError(`the clusterKey of ${node} is invalid: ${reason}`);
    return { 'cluster.key': `${key.toString('base64')}\n` };
  }
  const read = parseTokenFile(Buffer.from(token ?? ''));
  if (read === undefined)
    throw new RunError(`the token of ${node} is invalid: expected what node-agent token create printed`);
  return { 'cluster.token': `${tokenText(read)}\n` };
}
