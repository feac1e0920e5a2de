import type { StatusDocument } from '../../../agent/interface/api/view.ts';
import type { Machine } from '../machines.ts';

const RUN = '/run/clusteros';
/** An agent that is busy writes its status late; one that has not for so long does not work. */
const STALE_S = 120;

/**
 * What the agent wrote in its last pass, for `status` to fall back to: reading it starts no program on an emulated
 * machine.
 *
 * @throws Error when there is none, or it is old
 */
export async function readStatus({ readText }: Pick<Machine, 'readText'>): Promise<StatusDocument> {
  const { atMs, status } = JSON.parse(await readText(`${RUN}/status.json`));
  const ageS = Number((await readText('/proc/uptime')).split(' ')[0]) - atMs / 1000;
  if (ageS > STALE_S) throw new Error(`the agent last wrote its status ${ageS.toFixed(0)} s ago`);
  return status;
}
