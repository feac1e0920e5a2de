import { z } from 'zod';

/** One entry of `files` in `cluster.yaml`. */
export const fileSchema = z
  .strictObject({
    path: z
      .string()
      .regex(
        /^(\/(?!\.{1,2}(\/|$))[\w@%+=:,.-]+)+$/,
        'expected an absolute path in the image, without . or ..',
      )
      .refine(
        (path) => !/^\/(proc|sys|dev|run|tmp)\//.test(path),
        'expected a path outside /proc /sys /dev /run /tmp',
      )
      .refine(
        (path) => !/^\/(s?bin|lib(32|64|x32)?)\//.test(path),
        'expected a path below /usr, to which /bin, /sbin and /lib are links',
      )
      .describe('Absolute path in the image.'),
    mode: z
      .string("expected four octal digits in quotes, such as '0644'")
      .regex(/^0[0-7]{3}$/, "expected four octal digits in quotes, such as '0644'")
      .default('0644')
      .describe("Permission bits, in quotes: '0644'."),
    text: z
      .string()
      .max(1 << 20, 'expected at most 1 MiB of text')
      .optional()
      .describe('The content.'),
    source: z
      .string()
      .min(1)
      .optional()
      .describe('A file to copy, relative to this definition. UTF-8, 1 MiB at most.'),
  })
  .describe('A file, owned by root. No secrets: an image is not a safe place for them.');
