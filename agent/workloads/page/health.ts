import { stepOf } from '../../base/config/steps.ts';
import { web } from '../../base/host.ts';

/** The time for an answer on the slowest machines: callers use their own, shorter limits. */
const LONGEST_MS = stepOf('slowest').answerMs;

/** @returns a reason when `/healthz` does not answer 200 */
export async function askPage(address: string, port: number): Promise<true | string> {
  try {
    const status = await web.statusOf(`http://${address}:${port}/healthz`, LONGEST_MS);
    return status === 200 ? true : `the page returned HTTP ${status}`;
  } catch (error) {
    return `the page does not answer: ${error instanceof Error ? error.message : String(error)}`;
  }
}
