/** The leader as `status` and the console name it. Pure. */
export function leaderWords(leader: string | undefined): string {
  return leader === undefined ? 'no leader known' : `leader ${leader}`;
}
