import * as path from 'node:path';
import * as z from 'zod';
import { AgentError } from '../../../base/errors.ts';
import type { Paths } from '../../../base/paths.ts';
import { parseValue } from '../../../base/records/records.ts';
import { placesIn } from '../membership.ts';

/** Their record; see `registry.kept`. */
export const IMAGES = 'k3s-images';

/** Those that k3s unpacks (1.34: pkg/agent/containerd, by the end of the name). */
const SUFFIX = /\.(tar|tar\.(gz|bz2|lz4|zst)|tgz|tbz|tzst)$/;
const digest = z.string().regex(/^[0-9a-f]{64}$/);

/** As an operator names it: that of the file. */
export const archiveName = z
  .string()
  .max(100, 'expected a file name of at most 100 characters')
  .regex(/^[A-Za-z0-9][A-Za-z0-9._+-]*$/, 'expected a file name of letters, digits and . _ + -')
  .regex(SUFFIX, 'expected an archive: .tar, .tar.gz, .tgz, .tar.bz2, .tbz, .tar.lz4, .tar.zst or .tzst');

export const archiveSchema = z.object({ sha256: digest, bytes: z.int().min(1) });
const recordSchema = z.object({ archives: z.record(archiveName, archiveSchema) });

/** An archive of container images that every node with pods has. */
export type Archive = z.infer<typeof archiveSchema>;
export type Archives = Readonly<Record<string, Archive>>;

/** Pure. @throws AgentError `image.newer` */
export function readArchives(value: string | undefined): Archives {
  if (value === undefined) return {};
  const record = parseValue(recordSchema, value);
  if (record !== undefined) return record.archives;
  throw new AgentError({
    code: 'image.newer',
    exit: 'refused',
    message: 'the image list was written by a newer Cluster-OS',
    fix: 'run this on a node with the newer version',
  });
}

/** k3s imports what appears here, also while it runs (from 1.32 on). */
export function imagesFolder(paths: Pick<Paths, 'state' | 'run'>): string {
  return path.join(placesIn(paths).data, 'agent', 'images');
}

/** The name of an archive on the disk says what is in it: a file that bears it is complete. Pure. */
export function fileOf(name: string, { sha256 }: Pick<Archive, 'sha256'>): string {
  return `cluster-${sha256}${SUFFIX.exec(name)?.[0] ?? ''}`;
}

export const archiveFile = z.string().regex(/^cluster-[0-9a-f]{64}\.[a-z0-9.]{3,7}$/);

/** What a node lacks, and which files nobody wants any more. Pure. */
export function planArchives(
  archives: Archives,
  files: readonly string[],
): { readonly missing: readonly (Archive & { readonly name: string })[]; readonly gone: readonly string[] } {
  const wanted = new Map(
    Object.entries(archives).map(([name, archive]) => [fileOf(name, archive), { name, ...archive }]),
  );
  return {
    missing: [...wanted].filter(([file]) => !files.includes(file)).map(([, archive]) => archive),
    gone: files.filter((file) => archiveFile.safeParse(file).success && !wanted.has(file)),
  };
}
