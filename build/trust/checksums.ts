/** The list of digests beside the artifacts, in the form of sha256sum(1). Pure. */

export { parseSums, type Sum } from '../../agent/node/release/checksums.ts';

/** What is in a folder of artifacts besides them. */
export const SUMS = 'SHA256SUMS';
export const SIGNATURE = 'SHA256SUMS.minisig';
export const MANIFEST = 'manifest.json';

/** The manifests among the files of a folder: a release has one for each of its artifacts, `NAME.manifest.json`. */
export function manifestsAmong(names: readonly string[]): readonly string[] {
  return names.filter((name) => name === MANIFEST || name.endsWith(`.${MANIFEST}`));
}
