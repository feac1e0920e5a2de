/** What `boot` starts when no image is named, and what it advises when it cannot go on. */
import * as path from 'node:path';
import { OperatorError } from '../errors.ts';
import { commandAgain, commandFor } from '../host/command-again.ts';
import { files } from '../host.ts';
import { OUTPUT_FOLDER } from './clean.ts';
import type { Context } from './context.ts';

export async function newestImage(): Promise<string | undefined> {
  const found: { file: string; time: number }[] = [];
  for (const folder of await files.listFolder(OUTPUT_FOLDER)) {
    const inside = path.resolve(OUTPUT_FOLDER, folder);
    if (!(await files.statOrUndefined(inside))?.isDirectory()) continue;
    for (const name of await files.listFolder(inside)) {
      const file = path.join(inside, name);
      const status = name.endsWith('.qcow2') ? await files.statOrUndefined(file) : undefined;
      if (status) found.push({ file, time: status.mtimeMs });
    }
  }
  return found.sort((one, other) => other.time - one.time)[0]?.file;
}

export function noImage(context: Context): OperatorError {
  return new OperatorError({
    code: 'image.missing',
    exit: 'missing',
    message: `no image found in ${path.resolve(OUTPUT_FOLDER)}`,
    fix:
      'pass one with --image, or build one: ' +
      `${commandFor(context.globals().definition, 'image', '--target', 'qcow2')}`,
  });
}

/** A failed wait for a machine, with the command that gets further. */
export function withWayOn(error: unknown, memoryMiB: number, words?: readonly string[]): unknown {
  if (!(error instanceof OperatorError) || error.exit !== 'boot' || error.fix !== undefined) return error;
  const { code, exit, message, evidence } = error;
  const isShort = /out of memory|deadlocked on memory|oom-kill/i.test(`${message}\n${evidence}`);
  const fix = isShort
    ? 'the machine ran out of memory; run: ' +
      `${commandAgain({ '--memory': String(Math.max(1024, memoryMiB * 2)) }, words)}`
    : 'watch it boot on the serial console: ' +
      `${commandAgain({ '--run': undefined, '--json': false, '--console': true }, words)}`;
  return new OperatorError({ code, exit, message, evidence, fix, cause: error });
}
