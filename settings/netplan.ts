/** A network-config of version 2, which is netplan's format: its schema, and what the images cannot do of it. */
import type * as z from 'zod';
import type { Mistake } from './mistakes.ts';
import type { Keys } from './netplan-devices.ts';
import { netplanKeys } from './netplan-keys.ts';
import { ruleMistakes } from './netplan-rules.ts';
import { translated } from './netplan-translation.ts';
import { someOf } from './netplan-values.ts';

let schema: z.ZodType<Keys> | undefined;

/** With or without the key `network`; the result is without. Made on first use: most nodes never need it. */
export function netplanSchema(): z.ZodType<Keys> {
  if (schema !== undefined) return schema;
  const keys = netplanKeys();
  schema = someOf({ ...keys, network: someOf(keys) })
    .superRefine((config, context) => {
      for (const { path, text } of ruleMistakes(config))
        context.addIssue({ code: 'custom', message: text, path: [...path], params: { secret: true } });
    })
    .transform(translated);
  return schema;
}

const NO_NETWORK_MANAGER = 'not supported: it needs NetworkManager, which the image lacks';
const LACKING: ReadonlyMap<unknown, string> = new Map([
  [
    'openvswitch',
    'not supported: it needs Open vSwitch, which the image lacks; use bonds, vlans and bridges',
  ],
  ['modems', 'not supported: it needs NetworkManager and ModemManager, which the image lacks'],
  ['nm-devices', `${NO_NETWORK_MANAGER}; use ethernets, bonds, vlans, bridges or wifis`],
  ['passthrough', `${NO_NETWORK_MANAGER}; remove it`],
  ['private-key-flags', `${NO_NETWORK_MANAGER}; remove it`],
]);

/** A mistake of {@link netplanSchema} in an operator's words. */
export function saidOfNetplan(mistake: Mistake): Mistake {
  const lacking = mistake.text.startsWith('expected never') ? LACKING.get(mistake.path.at(-1)) : undefined;
  if (lacking !== undefined) return { path: mistake.path, text: lacking };
  if (mistake.path.at(-1) === 'version' && mistake.text === 'expected 2, found 1')
    return { ...mistake, text: `${mistake.text}; version 1 goes into the file network-config of a seed` };
  // An interface has some fifty keys.
  if (mistake.text.startsWith('unknown key') && mistake.text.length > 200)
    return {
      ...mistake,
      text: mistake.nearest === undefined ? 'unknown key; see netplan(5)' : 'unknown key',
    };
  // A password may stand where a map belongs.
  const isSecret = mistake.path.some((key) => /^(access-points|auth|keys?)$/.test(String(key)));
  return isSecret ? { ...mistake, text: mistake.text.replace(/, found .*/, '') } : mistake;
}

/** Whether it asks for a program that no image has. netplan would accept that, and configure nothing. */
export function isUnsupported({ text }: Mistake): boolean {
  return text.startsWith('not supported: ');
}
