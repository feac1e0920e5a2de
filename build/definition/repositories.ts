/** `base.repositories`: further apt repositories, each trusted for its own key alone. */
import * as path from 'node:path';
import { z } from 'zod';
import type { Mistake } from '../../settings/mistakes.ts';
import { readText } from '../../settings/text.ts';
import { files } from '../host.ts';
import type { AptRepository } from './plan.ts';

const LARGEST_KEY = 64 * 1024;
const ARMOURED = /-----BEGIN PGP PUBLIC KEY BLOCK-----\n(?:\w+: .*\n)*([\w+/=\s]+?)(?:^=\S{4}\s*)?-----END/gm;
/** The first byte of a public key packet, in the old and the new format: RFC 9580, section 4.2. */
const PUBLIC_KEY = [0x98, 0x99, 0x9a, 0xc6];

export const componentSchema = z.string().regex(/^[\w][\w.+/-]*$/, 'expected one component, such as contrib');

export function repositorySchema<Url extends z.ZodType<string>>(url: Url) {
  return z
    .strictObject({
      url: url.describe('Repository URL: the first word after deb and its options.'),
      suite: z
        .string()
        .regex(/^[\w.+/-]+$/, 'expected a suite such as stable, or / for a flat repository')
        .describe('Suite, such as stable or trixie; / for a flat repository.'),
      components: z
        .array(componentSchema)
        .optional()
        .describe('Components. Default: main; none for a flat repository.'),
      key: z
        .string('expected the file with the public key that signs the repository')
        .regex(
          /^(?!\w+:\/\/).+$/,
          'expected a file: download the key, check its fingerprint, and save it next to the definition',
        )
        .describe('File with the public OpenPGP key that signs the repository, relative to this definition.'),
    })
    .refine(({ suite, components = [] }) => !isFlat(suite) || components.length === 0, {
      path: ['components'],
      error: 'a flat repository (a suite that ends in /) has no components',
    });
}

type Written = z.output<ReturnType<typeof repositorySchema<z.ZodString>>>;

/** @param folder of the definition. @throws OperatorError `file.*` */
export async function readRepositories(written: readonly Written[], folder: string) {
  const repositories: AptRepository[] = [];
  const mistakes: Mistake[] = [];
  for (const [index, { url: uri, suite, components = [], key: name }] of written.entries()) {
    const file = path.resolve(folder, name);
    const status = await files.statOrUndefined(file);
    const key = status?.isFile() && status.size <= LARGEST_KEY && armoured(await files.readBytes(file));
    if (key) {
      const isUsual = components.length === 0 && !isFlat(suite);
      repositories.push({ uri, suite, components: isUsual ? ['main'] : components, key });
    } else {
      const text = status?.isFile()
        ? `expected a public OpenPGP key of at most 64 KiB in ${file}, as written by: gpg --armor --export FINGERPRINT`
        : `key file ${file} not found`;
      mistakes.push({ path: ['base', 'repositories', index, 'key'], text });
    }
  }
  return { repositories, mistakes };
}

/** In deb822 form, with the keys inside: sources.list(5). Pure. */
export function repositoryStanzas(repositories: readonly AptRepository[]): string[] {
  return repositories.map(({ uri, suite, components, key }) => {
    const lines = key.split('\n').map((line) => ` ${line || '.'}`);
    const chosen = components.length === 0 ? [] : [`Components: ${components.join(' ')}`];
    return ['Types: deb', `URIs: ${uri}`, `Suites: ${suite}`, ...chosen, 'Signed-By:', ...lines, ''].join(
      '\n',
    );
  });
}

/** The address of the folder with the Release file. Pure. */
export function releaseFolder({ uri, suite }: Pick<AptRepository, 'uri' | 'suite'>): string {
  return isFlat(suite)
    ? new URL(`./${suite.replace(/^\//, '')}`, `${uri}/`).href.slice(0, -1)
    : `${uri}/dists/${suite}`;
}

function isFlat(suite: string): boolean {
  return suite.endsWith('/');
}

/** One form for a key however it was saved; undefined for anything else, such as a private key or a web page. */
function armoured(bytes: Uint8Array): string | undefined {
  const text = (readText(bytes).text ?? '')
    .replaceAll('\u00a0', ' ')
    .replaceAll(/[ \t]*(?:\r\n?|\n)[ \t]*/g, '\n');
  const blocks = [...text.matchAll(ARMOURED)].map(([, body = '']) => Buffer.from(body, 'base64'));
  const packets = Buffer.concat(blocks.length > 0 ? blocks : [bytes]);
  if (!PUBLIC_KEY.includes(packets[0] ?? 0)) return undefined;
  const lines = packets.toString('base64').match(/.{1,64}/g) ?? [];
  const block = ['', ...lines, `=${checksum(packets)}`].join('\n');
  return `-----BEGIN PGP PUBLIC KEY BLOCK-----\n${block}\n-----END PGP PUBLIC KEY BLOCK-----`;
}

/** CRC-24 of RFC 9580, section 6.1, by which apt-key finds the end of a key. */
function checksum(bytes: Uint8Array): string {
  let crc = 0xb704ce;
  for (const byte of bytes) {
    crc ^= byte << 16;
    for (let bit = 0; bit < 8; bit++) crc = crc & 0x800000 ? (crc << 1) ^ 0x1864cfb : crc << 1;
  }
  return Buffer.from([crc >> 16, crc >> 8, crc]).toString('base64');
}
