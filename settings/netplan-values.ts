/** Single values of netplan's YAML, whose parser takes every scalar as text: `yes` is true, and `"9000"` a number. */
import * as z from 'zod';
import { bitsOf, parseIp } from './ip-address.ts';

const TRUE = /^(true|yes|on|y)$/i;
const FALSE = /^(false|no|off|n)$/i;

const isFlag = (word: string): boolean => TRUE.test(word) || FALSE.test(word);

function isNetwork(text: string): boolean {
  const [, address = '', bits] = /^([^/]+)\/(\d{1,3})$/.exec(text) ?? [];
  return parseIp(address) !== undefined && Number(bits) <= bitsOf(address);
}

/** A string that passes a test. @param wanted completes "expected" */
export function stringThat(passes: (text: string) => boolean, wanted: string): z.ZodString {
  return z.string().refine(passes, `expected ${wanted}`);
}

/** A whole number, with or without quotes. */
export function wholeNumber(least = 0, most = 2 ** 32 - 1) {
  const wanted = `expected a whole number from ${least} to ${most}`;
  return z
    .union([z.number(), z.string().regex(/^\d+$/, wanted)], wanted)
    .transform(Number)
    .refine((number) => Number.isInteger(number) && number >= least && number <= most, wanted);
}

/** The schemas of values that many keys share. */
export function netplanValues() {
  const flagOr = (...words: string[]) => {
    const wanted = ['true or false', ...words].join(', or ');
    return z
      .union(
        [
          z.boolean(),
          stringThat((it) => isFlag(it) || words.includes(it), wanted),
          ...words.map((it) => z.literal(it)),
        ],
        `expected ${wanted}`,
      )
      .transform((it) => (typeof it === 'string' && isFlag(it) ? TRUE.test(it) : it));
  };
  const isAddress = (text: string) => parseIp(text) !== undefined;
  const isEither = (text: string) => isAddress(text) || isNetwork(text);
  const ofFamily = (family: string) =>
    stringThat((it) => parseIp(it)?.family === family, `an ${family} address`);
  return {
    flag: flagOr().meta({ id: 'netplan-boolean' }),
    flagOrRoute: flagOr('route'),
    count: wholeNumber().meta({ id: 'netplan-number' }),
    duration: z.union([z.number().min(0), stringThat((it) => /^\d/.test(it), 'a time such as 100 or 100ms')]),
    text: z.string(),
    address: stringThat(isAddress, 'an IP address'),
    ipv4: ofFamily('IPv4'),
    ipv6: ofFamily('IPv6'),
    network: stringThat(isNetwork, 'an address with its prefix, such as 192.168.1.10/24'),
    addressOrNetwork: stringThat(isEither, 'an address or a network, such as 10.0.0.0/8'),
    destination: stringThat(
      (it) => it === 'default' || isEither(it),
      'default, or a network such as 10.0.0.0/8',
    ),
    name: z
      .string()
      .regex(
        /^[^\s/:*?[\]]{1,15}$/,
        'expected the name of an interface, such as enp1s0, of at most 15 characters',
      ),
    id: z.string().regex(/^[^\s/*?[\]]{1,64}$/, 'expected the name of an interface, such as enp1s0'),
    /** InfiniBand's have 20 bytes. */
    mac: z
      .string()
      .regex(
        /^[0-9a-fA-F]{2}(:[0-9a-fA-F]{2}){5}((:[0-9a-fA-F]{2}){14})?$/,
        'expected an address such as 52:54:00:12:34:56',
      ),
  };
}

export type NetplanValues = ReturnType<typeof netplanValues>;

/** A map in which every key may be absent, and no other key may stand. */
export function someOf<Shape extends z.ZodRawShape>(shape: Shape) {
  return z.strictObject(shape).partial();
}
