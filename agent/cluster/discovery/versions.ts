import * as path from 'node:path';
import { programs } from '../../base/host.ts';
import type { Card } from '../../base/records/card.ts';
import { VERSION } from '../../base/version.ts';
import { readImageRecord } from '../../node/status/image-record.ts';

/** What others learn of the software here: roles refuse engines that differ. */
export type Versions = Card['versions'];

const LIMIT_MS = 10_000;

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

async function versionOf(argv: readonly [string, string], pattern: RegExp): Promise<string> {
  try {
    const { stdout } = await programs.run(argv, { timeoutMs: LIMIT_MS, outputBytes: 64 * 1024 });
    return (pattern.exec(stdout)?.[1] ?? 'unknown').slice(0, 64);
  } catch (error) {
    // The controller of the engine reports its problems; here it is only a value on a card.
    return programs.isMissing(error) ? 'missing' : 'unknown';
  }
}
