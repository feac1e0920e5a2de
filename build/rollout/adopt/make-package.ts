import * as path from 'node:path';
import { AGENT_PATH } from '../../../image-layers/agent/layer.ts';
import type { BaseName } from '../../../image-layers/layer.ts';
import type { BuiltAgent } from '../../agent/bundle.ts';
import { digestOf } from '../../cache/file-digest.ts';
import { closureDigest } from '../../cache/import-closure.ts';
import { type Cache, keyOf } from '../../cache.ts';
import type { Definition } from '../../definition/definition.ts';
import type { FoundFile } from '../../large-files.ts';
import { writeDebianPackage } from './debian-package.ts';
import { type HostSoftware, hostSoftware } from './host-software.ts';
import { controlFiles } from './package-scripts.ts';

export interface HostPackage {
  readonly software: HostSoftware;
  /** Different for every other content, except for another agent: that is sent as a difference. */
  readonly version: string;
  /** The file in the cache, made on first use. */
  readonly file: () => Promise<{ readonly path: string; readonly sha256: string; readonly bytes: number }>;
}

interface Sources {
  readonly definition: Definition;
  readonly agent: BuiltAgent;
  readonly largeFiles: readonly FoundFile[];
  readonly cache: Cache;
  readonly signal: AbortSignal;
}

/** What machines with this base get. The bytes are made only when a machine needs them. */
export async function hostPackage(base: BaseName, sources: Sources): Promise<HostPackage> {
  const { definition, agent, largeFiles, cache, signal } = sources;
  const software = hostSoftware(definition, base);
  const beside = keyOf({
    control: controlFiles(software, ''),
    files: software.files,
    links: software.links,
    largeFiles: largeFiles.map((each) => [each.path, each.mode, each.sha256]),
    maker: await closureDigest([path.join(import.meta.dirname, 'debian-package.ts')]),
  });
  const version = `${agent.version}+${beside.slice(0, 12)}`;
  const key = keyOf([beside, agent.sha256]);
  const make = async () => {
    const programs = [...largeFiles, { path: AGENT_PATH, mode: 0o755, file: agent.file }];
    const content = { control: controlFiles(software, version), ...software, programs };
    const entry = await cache.store('host', key, (work) =>
      writeDebianPackage(path.join(work, NAME), content, signal),
    );
    return path.join(entry, NAME);
  };
  const find = async () => {
    const kept = await cache.lookup('host', key);
    const file = kept === undefined ? await make() : path.join(kept, NAME);
    return { path: file, ...(await digestOf(file)) };
  };
  return { software, version, file: onlyOnce(find) };
}

/** Begins with the first call, and has one result for all. */
export function onlyOnce<T>(work: () => Promise<T>): () => Promise<T> {
  let result: Promise<T> | undefined;
  return () => {
    result ??= work();
    return result;
  };
}

const NAME = 'clusteros-node.deb';
