/** Reads `apt-cache policy`, which lists the versions of each package in Debian's order, the newest first. Pure. */

export interface Update {
  readonly name: string;
  readonly installed: string;
  readonly available: string;
}

export interface Comparison {
  /** The security suite has a version that is newer than the installed one. */
  readonly security: readonly Update[];
  readonly other: readonly Update[];
  /** Installed, but in no suite: nothing is known of their updates. */
  readonly unknown: readonly string[];
}

export function comparisonIn(policy: string): Comparison {
  const security: Update[] = [];
  const other: Update[] = [];
  const unknown: string[] = [];
  for (const block of policy.split(/^(?=\S)/m)) {
    const [, name, installed, available] =
      /^(\S+):\n +Installed: (\S+)\n +Candidate: (\S+)/.exec(block) ?? [];
    if (name === undefined || installed === undefined || available === undefined)
      throw new Error(`unexpected output of apt-cache policy: ${block}`);
    if (!/ Packages$/m.test(block)) unknown.push(name);
    if (available === installed) continue;
    const lines = block.split('\n');
    const own = lines.findIndex((line) => /^ [ *]{3} (\S+) -?\d+/.exec(line)?.[1] === installed);
    const isSecurity = lines.slice(0, own).some((line) => / \w+-security\/\S+ \S+ Packages$/.test(line));
    (isSecurity ? security : other).push({ name, installed, available });
  }
  return { security, other, unknown };
}
