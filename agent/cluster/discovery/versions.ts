import * as path from 'node:path';
import { programs } from '../../base/host.ts';
import type { Card } from '../../base/records/card.ts';
import { VERSION } from '../../base/version.ts';
import { readImageRecord } from '../../node/status/image-record.ts';

/** What others learn of the software here: roles refuse engines that differ. */
export type Versions = Card['versions'];

const LIMIT_MS = 10_000;
/** While an engine is missing: it may be installed. */
const ASK_AGAIN_MS = 60_000;

/**
 * Ask the engines and the image for their versions. What is not there is `missing` or `unknown`; never throws.
 *
 * @param configFolder where the image has put image.json: /etc/clusteros
 */
export async function readVersions(configFolder: string): Promise<Versions> {
  const [serf, etcd, image] = await Promise.all([
    versionOf(['serf', 'version'], /^(?:Serf )?v?(\d[\w.+~-]*)/m),
    versionOf(['etcd', '--version'], /^etcd Version: v?(\d[\w.+~-]*)/m),
    readImageRecord(path.join(configFolder, 'image.json')),
  ]);
  return { agent: VERSION, image: image?.id ?? 'unknown', serf, etcd };
}

/** Asks once, which `begin` may do before the answer is needed. */
export function keepVersions(ask: () => Promise<Versions>, nowMs: () => number) {
  let asked: { readonly answer: Promise<Versions>; readonly atMs: number } | undefined;
  const begin = () => {
    asked ??= { answer: ask(), atMs: nowMs() };
    return asked;
  };
  return {
    begin,
    async now(): Promise<Versions> {
      const { answer, atMs } = begin();
      const { serf, etcd } = await answer;
      // Not there yet, or too slow to say so while much else started: once more, as those of one release vote.
      const isIncomplete = [serf, etcd].some((each) => each === 'missing' || each === 'unknown');
      if (isIncomplete && nowMs() - atMs >= ASK_AGAIN_MS) asked = undefined;
      return begin().answer;
    },
  };
}

async function versionOf(argv: readonly [string, string], pattern: RegExp): Promise<string> {
  try {
    const { stdout } = await programs.run(argv, { timeoutMs: LIMIT_MS, outputBytes: 64 * 1024 });
    return (pattern.exec(stdout)?.[1] ?? 'unknown').slice(0, 64);
  } catch (error) {
    // The controller of the engine reports its problems; here it is only a value on a card.
    return programs.isMissing(error) ? 'missing' : 'unknown';
  }
}
