import type { Progress } from '../progress.ts';
import { foldHosts } from './host-ranges.ts';

/** More rows than these nobody reads while they change, and many terminals have no place for them. */
export const MOST_ROWS = 16;

/** The steps of many machines as one row: how many are done, and who is at work. */
export function inOneRow<T>(
  progress: Progress,
  total: number,
  work: (progress: Progress) => Promise<T>,
): Promise<T> {
  const atWork = new Set<string>();
  let done = 0;
  let failed = 0;
  const counted = () => `${done} done${failed === 0 ? '' : `, ${failed} failed`}`;
  const run = (report: (detail: string) => void) => {
    const tell = () =>
      report(`${counted()}${atWork.size === 0 ? '' : `; in progress: ${foldHosts([...atWork])}`}`);
    return work({
      async step(name, one) {
        atWork.add(name);
        tell();
        try {
          const result = await one(() => {});
          done += 1;
          return result;
        } catch (error) {
          failed += 1;
          throw error;
        } finally {
          atWork.delete(name);
          tell();
        }
      },
    });
  };
  return progress.step(`${total} machines`, run, counted);
}
