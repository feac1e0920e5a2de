/**
 * Roles across a planned restart of the agent. Their units keep running, and the next run goes on with the same key and
 * fence. Other nodes see only a longer lease, and `clusteros-lease@.service` kills the units at its end.
 */
import * as path from 'node:path';
import * as z from 'zod';
import { files } from '../host.ts';
import { readRecord } from '../own-record.ts';
import type { Paths } from '../paths.ts';

/** `RestartKillSignal=` of the agent's unit: systemd sends it in place of SIGTERM when a start follows. */
export const RESTART_SIGNAL = 'SIGUSR2';

const MOST_BYTES = 16 * 1024;
const revision = z.string().regex(/^\d+$/);
const schema = z.object({
  /** UUID: a fence means nothing in another cluster. */
  cluster: z.string(),
  tenures: z.record(
    z.string(),
    z.object({
      fence: revision,
      mod: revision,
      provenMs: z.number(),
      leaseMs: z.number(),
      since: z.string(),
    }),
  ),
});

export type Handover = z.infer<typeof schema>;

/** In `/run`: its times count from this boot. */
export function leaveHandover(paths: Paths, handover: Handover): Promise<void> {
  return files.writeVolatile(fileIn(paths), JSON.stringify(handover), 0o600);
}

/** Once only: an agent that crashes later must not find it again. */
export async function takeHandover(paths: Paths): Promise<Handover | undefined> {
  try {
    return await readRecord(fileIn(paths), MOST_BYTES, schema);
  } finally {
    await files.remove(fileIn(paths));
  }
}

function fileIn({ run }: Paths): string {
  return path.join(run, 'handover.json');
}
