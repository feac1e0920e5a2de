import { z } from 'zod';
import { codePointOf } from '../../settings/pasted.ts';

/** NAME_MAX of Linux. */
const LONGEST_NAME = 255;
/** A part of PATH_MAX: the Packer engine keeps the files below folders of its own. */
const LONGEST_PATH = 3072;

const CHARACTER_NAMES: Readonly<Record<string, string>> = {
  '\t': 'a tab',
  '\n': 'a line break',
  '\r': 'a line break',
  '\u00a0': 'a no-break space',
};

/** Lists of paths have one on each line, and a character that nobody sees was not meant. */
function nameMistake(path: string): string | undefined {
  const [character] = /(?! )[\p{Cc}\p{Cf}\p{Cs}\p{Z}]/u.exec(path) ?? [];
  if (character !== undefined) {
    const name = CHARACTER_NAMES[character] ?? 'an invisible character';
    return `expected a path without ${name} (${codePointOf(character)})`;
  }
  if (path.endsWith(' ')) return 'expected a path without a trailing space';
  if (path.includes('/.wh.'))
    return 'names must not start with .wh., which deletes a file in a container image';
  if (path.split('/').some((name) => Buffer.byteLength(name) > LONGEST_NAME))
    return `expected names of at most ${LONGEST_NAME} bytes`;
  return Buffer.byteLength(path) > LONGEST_PATH
    ? `expected a path of at most ${LONGEST_PATH} bytes`
    : undefined;
}

/** /bin, /sbin and /lib are links, which a folder of the same name would replace. */
export function belowUsr(path: string): string {
  return path.replace(/^(?=\/(s?bin|lib(32|64|x32)?)\/)/, '/usr');
}

/** One entry of `files` in `cluster.yaml`. */
export const fileSchema = z
  .strictObject({
    path: z
      .string()
      .regex(/^(\/(?!\.{1,2}(\/|$))[^/]+)+$/, 'expected an absolute path in the image, without . or ..')
      .superRefine((path, context) => {
        const message = nameMistake(path);
        if (message !== undefined) context.addIssue({ code: 'custom', message });
      })
      .refine(
        (path) => !/^\/(proc|sys|dev|run|tmp)\//.test(path),
        'expected a path outside /proc /sys /dev /run /tmp',
      )
      .overwrite(belowUsr)
      .describe('Absolute path in the image.'),
    mode: z
      .string("expected four octal digits in quotes, such as '0644'")
      .regex(
        /^0[0-7]{3}$/,
        "expected four octal digits in quotes, such as '0644', without set-id or sticky bits",
      )
      .default('0644')
      .describe("Permission bits, in quotes: '0644'."),
    text: z
      .string()
      .max(1 << 20, 'expected at most 1 MiB of text')
      .optional()
      .describe("The file's content."),
    source: z
      .string()
      .min(1)
      .optional()
      .describe('A file to copy, relative to this definition. UTF-8, 1 MiB at most.'),
  })
  .describe('A file, owned by root. No secrets: an image is not a safe place for them.');
