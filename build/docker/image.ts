/** Which image the quick cluster runs: the one named, the newest built here, or what the engine has. */
import * as path from 'node:path';
import manifest from '../../package.json' with { type: 'json' };
import { TARGET_RECIPES } from '../assemble/targets.ts';
import { OperatorError } from '../errors.ts';
import { commandFor } from '../host/command-again.ts';
import { files } from '../host.ts';
import type { Engine } from './engine.ts';

/** What `image --target docker` is called after docker load. */
export const OWN_TAG = `clusteros:${manifest.version}`;

/** A whole system is read, unpacked and written again. */
const LOAD_LIMIT_MS = 10 * 60_000;

interface Search {
  /** A docker-archive tar, or a tag that the engine has. */
  readonly named: string | undefined;
  /** The folder that artifacts appear in. */
  readonly output: string;
  readonly say: (line: string) => void;
  /** As it was named, for the hint. */
  readonly definition?: string | undefined;
}

/**
 * @returns a name by which the engine knows the image
 * @throws OperatorError `docker.no-image`
 */
export async function findImage(engine: Engine, { named, output, say, definition }: Search): Promise<string> {
  if (named === undefined) {
    const built = await newestArchive(output);
    if (built !== undefined) return await load(engine, built, say);
    if (await has(engine, OWN_TAG)) return OWN_TAG;
    throw noImage(`no image found in ${output}, and Docker has no image ${OWN_TAG}`, definition);
  }
  if ((await files.statOrUndefined(named))?.isFile()) return await load(engine, path.resolve(named), say);
  if (await has(engine, named)) return named;
  throw noImage(`${named} is neither a file nor a Docker image`, definition);
}

function noImage(message: string, definition?: string): OperatorError {
  return new OperatorError({
    code: 'docker.no-image',
    exit: 'missing',
    message,
    fix: `build one: ${commandFor(definition, 'image', '--target', 'docker')}`,
  });
}

async function has(engine: Engine, tag: string): Promise<boolean> {
  return (await engine.try(['image', 'inspect', '--format', '{{.Id}}', tag])).exitCode === 0;
}

async function load(engine: Engine, file: string, say: (line: string) => void): Promise<string> {
  say(`loading ${path.relative(process.cwd(), file)}`);
  const { stdout } = await engine.run(['load', '--input', file], { timeoutMs: LOAD_LIMIT_MS });
  const tag = /^Loaded image(?: ID)?: (\S+)$/m.exec(stdout)?.[1];
  if (tag === undefined) throw noImage(`docker load found no image in ${file}`);
  // By what it is, not by a tag that a later image may take.
  return await idOf(engine, tag);
}

/** What an image is: a tag goes to the next image that is built. */
export async function idOf(engine: Engine, image: string): Promise<string> {
  return (await engine.run(['image', 'inspect', '--format', '{{.Id}}', image])).stdout.trim();
}

export async function newestArchive(output: string): Promise<string | undefined> {
  const { suffix, extension } = TARGET_RECIPES.docker;
  let newest: { file: string; time: number } | undefined;
  for (const name of await files.listFolder(output)) {
    if (!name.endsWith(suffix)) continue;
    const file = path.join(output, name, `${name}.${extension}`);
    const status = await files.statOrUndefined(file);
    if (status !== undefined && status.mtimeMs > (newest?.time ?? 0)) newest = { file, time: status.mtimeMs };
  }
  return newest?.file;
}
