/**
 * Where a pack stands in the history of a role's state: `EPOCH.GENERATION.PART`. The epoch is that of the holder that
 * made it (see {@link epochFrom}), so that no two packs ever have one position: a holder makes each once, and a later holder has a greater
 * fence. The state before the first pack is ''.
 */
export type Position = string;

export const NOTHING: Position = '';

/** etcd's revisions are far below it. */
const RECOVERY = 2n ** 60n;

/**
 * What orders the holders of a role: the fence, and before it how often the cluster was recovered, since a snapshot of
 * etcd brings older revisions back. Pure.
 */
export function epochFrom(fence: string, recoveries: number): string {
  return String(BigInt(fence) + BigInt(recoveries) * RECOVERY);
}

/** Create revision of the role's key. Pure. */
export function fenceOf(epoch: string): string {
  return String(BigInt(epoch) % RECOVERY);
}

/** Whether the cluster was recovered after the first of two epochs, and before the second. Pure. */
export function isRecovered(before: string, after: string): boolean {
  return BigInt(before) / RECOVERY < BigInt(after) / RECOVERY;
}

export function positionOf(epoch: string, generation: number, part: number): Position {
  return `${epoch}.${generation}.${part}`;
}

/** Greater than 0 when `a` is later: by the holder first. Pure. */
export function comparePositions(a: Position, b: Position): number {
  const [x, y] = [numbersOf(a), numbersOf(b)];
  for (const [index, number] of x.entries()) {
    const other = y[index] ?? 0n;
    if (number !== other) return number > other ? 1 : -1;
  }
  return 0;
}

/** '0' for the state before the first pack. */
export function epochOf(position: Position): string {
  return String(numbersOf(position)[0]);
}

function numbersOf(position: Position): readonly [bigint, bigint, bigint] {
  const [epoch = 0, generation = 0, part = 0] = (/^\d+\.\d+\.\d+/.exec(position)?.[0] ?? '')
    .split('.')
    .map((digits) => BigInt(digits));
  return [BigInt(epoch), BigInt(generation), BigInt(part)];
}
