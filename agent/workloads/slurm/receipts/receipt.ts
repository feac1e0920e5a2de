/** What receipt.lua.in writes when the controller has accepted a job. Its user controls every byte of it. Pure. */
import * as path from 'node:path';
import { textOf, wordsIn } from '../raw-text.ts';
import type { Submission } from '../submission.ts';

/** A file system of its own (image-layers/slurm/): users cannot fill a disk there, nor move another user's file into it. */
export const RECEIPTS = '/run/clusteros/receipts';
/** SLURM's own limit of a script is 4 MiB. */
export const RECEIPT_BYTES = 5 * 1024 * 1024;

/** The job's number by the name of its receipt; undefined for a draft, and for any other file. */
export function jobOfReceipt(name: string): string | undefined {
  return /^([1-9]\d{0,9})\.[0-9a-f]{32}$/.exec(name)?.[1];
}

/**
 * Fields `name=value`, an empty one, and the environment; each ends with a zero.
 *
 * @param owner of the file: nothing in it says who submits
 * @returns undefined when it is not whole
 */
export function submissionInReceipt(bytes: Buffer, owner: Submission['owner']): Submission | undefined {
  const end = bytes.indexOf('\0\0');
  if (end < 0) return undefined;
  // As bytes: a script need not be UTF-8.
  const fields = bytes.toString('latin1', 0, end).split('\0');
  const all = (name: string) =>
    fields.flatMap((it) =>
      it.startsWith(`${name}=`) ? [Buffer.from(it.slice(name.length + 1), 'latin1')] : [],
    );
  const texts = (name: string) => all(name).map(textOf);
  const one = (name: string): string | undefined => texts(name)[0];
  const [script] = all('script');
  if (script === undefined && one('wrap') === undefined) return undefined;
  const name = one('job-name') ?? (script === undefined ? 'wrap' : path.basename(one('path') ?? 'sbatch'));
  // sbatch runs in another folder now, and reads the script from a pipe.
  const defaults = [
    `--chdir=${one('chdir') ?? '/'}`,
    ...(one('job-name') === undefined ? [`--job-name=${name}`] : []),
  ];
  const environment = wordsIn(bytes.subarray(end + 2));
  return {
    owner,
    name,
    parts: partsOf(texts('option')).map((part) => [...part, ...defaults]),
    script,
    args: texts('argument'),
    array: one('array'),
    comment: one('comment'),
    dependency: one('dependency'),
    hasBegin: /^\d/.test(one('begin') ?? ''),
    umask: /^0?[0-7]{3}$/.exec(one('umask') ?? '')?.[0] ?? '022',
    environment: [
      ...environment.filter((line) => line !== '' && !line.startsWith('SLURM_SUBMIT_DIR=')),
      `SLURM_SUBMIT_DIR=${one('cwd') ?? '/'}`,
    ],
  };
}

function partsOf(words: readonly string[]): readonly (readonly string[])[] {
  const parts: string[][] = [[]];
  for (const word of words) {
    if (word === ':') parts.push([]);
    else parts.at(-1)?.push(word);
  }
  return parts;
}
