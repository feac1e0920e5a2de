import * as path from 'node:path';
import * as z from 'zod';
import { STEP_NAMES } from '../../base/config/settings.ts';
import { files } from '../../base/host.ts';
import type { Log } from '../../base/log.ts';
import { parseValue } from '../../base/records/records.ts';
import type { Timers } from '../engine/resources.ts';

const schema = z.object({ step: z.enum(STEP_NAMES), etcd: z.enum(STEP_NAMES) });

/** What was agreed on last, and what etcd here ran with last; on the disk, for the next start of the agent. */
interface Remembered {
  /** Undefined when nothing is known. */
  get(): Promise<z.infer<typeof schema> | undefined>;
  set(timers: Timers): Promise<void>;
}

const FILE_LIMIT = 4_096;

export function createRemembered(folder: string, log: Log): Remembered {
  const file = path.join(folder, 'timers.json');
  let [last, isLoaded]: [z.infer<typeof schema> | undefined, boolean] = [undefined, false];
  return {
    async get() {
      if (!isLoaded) {
        const found = await files.readLimited(file, FILE_LIMIT).catch(() => undefined);
        last = found && parseValue(schema, found.bytes.toString('utf8'));
        isLoaded = true;
      }
      return last;
    },
    async set({ step, etcd, source }) {
      // What this node chose alone is no agreement.
      last = { step: source === 'cluster' ? step : (last?.step ?? step), etcd };
      await files.writeDurable(file, `${JSON.stringify(last)}\n`, 0o600).catch((error: unknown) => {
        log.warning('cannot save the timers', { reason: String(error) });
      });
    },
  };
}
