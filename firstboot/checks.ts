import { settingsSchema } from '../agent/base/config/settings.ts';
import { readKey } from '../agent/node/identity/cluster-key.ts';
import { describe, dotted, shown } from '../settings/mistakes.ts';
import { networkMistakes } from '../settings/network-config.ts';
import { withPastedCause } from '../settings/pasted.ts';
import { NO_LOGIN_BY_CERTIFICATE, readPublicKey } from '../settings/ssh-keys.ts';
import { timeZoneMistake } from '../settings/time-zones.ts';
import { HOST_NAME, hostNameMistake, USER_NAME, userMistake } from './names.ts';
import type { SeedInput } from './seed.ts';

/** What is wrong with the values of a seed: all of it. Empty when nothing is. Never repeats a secret. */
export function checkSeed(input: SeedInput): string[] {
  const reason = input.clusterKey === undefined ? undefined : readKey(input.clusterKey).reason;
  return [
    ...(input.hostname === undefined ? [] : checkHostname(input.hostname)),
    ...said(
      'user',
      input.user,
      USER_NAME.test(input.user)
        ? userMistake(input.user)
        : 'expected lowercase letters, digits, - and _, and not root',
    ),
    ...input.authorizedKeys.flatMap(checkPublicKey),
    ...said('time zone', input.timezone, timeZoneMistake(input.timezone)),
    ...(reason === undefined ? [] : [`cluster key: ${reason}`]),
    ...(input.network === 'dhcp' ? [] : checkNetwork(input.network)),
    ...checkSettings(input),
  ];
}

/** RFC 1123 label. */
export function checkHostname(name: string): string[] {
  return said(
    'host name',
    name,
    HOST_NAME.test(name)
      ? hostNameMistake(name)
      : 'expected lowercase letters, digits and inner dashes, 63 at most',
  );
}

function said(what: string, value: string, mistake: string | undefined): string[] {
  return mistake === undefined ? [] : [`${what} ${shown(value)}: ${withPastedCause(mistake, value)}`];
}

/** By its position: an invalid key may be a secret, so it is not shown. */
function checkPublicKey(line: string, index: number): string[] {
  const reading = readPublicKey(line);
  if ('mistake' in reading) return [`SSH key ${index + 1}: ${reading.mistake}`];
  return 'certificate' in reading ? [`SSH key ${index + 1}: ${NO_LOGIN_BY_CERTIFICATE}`] : [];
}

function checkNetwork(network: Readonly<Record<string, unknown>>): string[] {
  const mistakes = networkMistakes(network).map((it) => describe('', dotted(['network', ...it.path]), it));
  const { ethernets } = network;
  const none = typeof ethernets === 'object' && ethernets !== null && Object.keys(ethernets).length === 0;
  return none ? [...mistakes, 'network.ethernets: expected at least one interface'] : mistakes;
}

/** The agent is strict about its settings: what it would refuse is refused here. */
function checkSettings({ clusterName, expect, join }: SeedInput): string[] {
  const result = settingsSchema.safeParse({
    cluster: { name: clusterName },
    consensus: expect === undefined ? {} : { expect },
    discovery: { join },
  });
  if (result.success) return [];
  return result.error.issues.map(({ path, message }) => {
    const found = path[1] === 'join' ? join[Number(path[2])] : undefined;
    return `${dotted(path)}: ${message}${found === undefined ? '' : `, found ${shown(found)}`}`;
  });
}
