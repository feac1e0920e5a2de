/** Lock files of the kernels of notebooks. */
import * as path from 'node:path';
import type { Mistake } from '../../settings/mistakes.ts';
import { pastedIn } from '../../settings/pasted.ts';
import { readText } from '../../settings/text.ts';
import { files } from '../host.ts';
import { OTHER_FILES, OTHER_LINES } from './lock-forms.ts';

export interface LockedEnvironment {
  readonly name: string;
  readonly tool: 'pip' | 'conda';
  /** One for each package, with its digests. */
  readonly lines: readonly string[];
}

const LARGEST = 4 << 20;

/** Nothing but packages with digests: an option or a path could have the build read or run something else. */
const FORMS = {
  pip: {
    line: /^\w[\w.-]*(\[[\w,.-]+\])?==[\w.!+]+( ?;(?:[\w .,'"<>=!~()*]|\b-\b)+)?( --hash=sha256:[0-9a-f]{64})+$/,
    kernel: /^ipykernel(\[.*?\])?==/i,
    expected: 'NAME==VERSION --hash=sha256:DIGEST',
    command: 'uv pip compile --generate-hashes',
  },
  conda: {
    line: /^https:\/\/[^\s@#]+\/(linux-64|noarch)\/[^\s/#]+\.(conda|tar\.bz2)#(sha256:)?[0-9a-f]{64}$/,
    kernel: /\/ipykernel-\d/,
    expected: 'https://URL#SHA256 for linux-64',
    command: 'conda list --explicit --sha256',
  },
} as const;

/** What the build does anyway. */
const WITHOUT_EFFECT =
  /^(|@EXPLICIT|(-i|--(extra-)?index-url)[ =]https:\/\/pypi\.(python\.)?org\/simple\/?|--only-binary[ =]\S+|--prefer-binary|--require-hashes)$/;

/** @param locks files by the names of their environments, relative to the folder. @throws OperatorError `file.*` */
export async function readEnvironments(locks: Readonly<Record<string, string>>, folder: string) {
  const environments: LockedEnvironment[] = [];
  const mistakes: Mistake[] = [];
  for (const [name, source] of Object.entries(locks)) {
    const file = path.resolve(folder, source);
    const lock = await readLock(file);
    if (typeof lock === 'string') mistakes.push({ path: ['environments', name], text: `${file}: ${lock}` });
    else environments.push({ name, ...lock });
  }
  return { environments, mistakes };
}

async function readLock(file: string) {
  const status = await files.statOrUndefined(file);
  if (!status?.isFile()) return 'lock file not found';
  if (status.size > LARGEST) return 'expected at most 4 MiB';
  const { text, reason } = readText(await files.readBytes(file));
  return text === undefined ? reason : parseLock(text);
}

/** Requirements of pip with hashes, or an explicit list of conda; otherwise its first mistake. Pure. */
export function parseLock(text: string): Omit<LockedEnvironment, 'name'> | string {
  const plain = text.replace(/\r\n?/g, '\n');
  const other = OTHER_FILES.find(([pattern]) => pattern.test(plain));
  if (other !== undefined) return other[1];
  const tool = /^[^\S\n]*@EXPLICIT[^\S\n]*$/m.test(plain) ? 'conda' : 'pip';
  const form = FORMS[tool];
  const lines: string[] = [];
  let number = 1;
  // A backslash continues a line.
  for (const written of plain.replace(/\\[^\S\n]+$/gm, '\\').split(/(?<!\\)\n/)) {
    const line = written
      .replace(/(^|\s)#.*/g, '')
      .replace(/[\s\\]+/g, ' ')
      .replace(/^ ?([\w.-]+) ?(\[[\w, .-]+\])? ?== ?/, (start) => start.replaceAll(' ', ''))
      .replaceAll('--hash ', '--hash=')
      .trim();
    if (form.line.test(line)) lines.push(line);
    else if (!WITHOUT_EFFECT.test(line)) {
      const pasted = pastedIn(line)?.replace(/ in column \d+/, '');
      const cause =
        pasted === undefined ? OTHER_LINES[tool].find(([it]) => it.test(line))?.[1] : `it contains ${pasted}`;
      // The line is not shown: an address may have a password.
      return (
        `line ${number}: expected ` +
        `${cause === undefined ? `${form.expected}, as written by ${form.command}` : `${form.expected}; ${cause}`}`
      );
    }
    number += written.split('\n').length;
  }
  return lines.some((line) => form.kernel.test(line))
    ? { tool, lines }
    : 'the lock file must include ipykernel';
}
