/** Reads a list of digests in the form of sha256sum(1). Pure. */

export interface Sum {
  readonly file: string;
  readonly sha256: string;
}

/** @returns the entries, or why the list is invalid; a name never points outside the folder */
export function parseSums(text: string): Sum[] | string {
  const entries: Sum[] = [];
  for (const [index, line] of text.split('\n').entries()) {
    if (line === '') continue;
    const [, sha256, file] = /^([0-9a-f]{64}) [ *]([\w@%+=:,.-]+)$/.exec(line) ?? [];
    if (sha256 === undefined || file === undefined || file === '.' || file === '..') {
      return `line ${index + 1} is not a digest of a file in this folder`;
    }
    if (entries.some((entry) => entry.file === file))
      return `line ${index + 1} is a duplicate entry for ${file}`;
    entries.push({ file, sha256 });
  }
  return entries.length === 0 ? 'it is empty' : entries;
}
