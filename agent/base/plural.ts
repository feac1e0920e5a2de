/** A number with its noun: "1 voter", "3 voters". `plural` is for what takes more than an s: "entries", "voters are". */
export function count(n: number, singular: string, plural = `${singular}s`): string {
  return `${n} ${n === 1 ? singular : plural}`;
}
