import { AgentError } from '../../base/errors.ts';
import { files } from '../../base/host.ts';
import { hostKey } from '../../base/records/card.ts';

const LIMIT = 4_096;

/** @returns undefined while there is none: a container has no sshd, and a first boot makes the key meanwhile */
export async function readHostKey(file: string): Promise<string | undefined> {
  try {
    const found = await files.readLimited(file, LIMIT);
    const words = found?.bytes.toString('latin1').trim().split(/\s+/).slice(0, 2).join(' ');
    return hostKey.safeParse(words).data;
  } catch (error) {
    if (!(error instanceof AgentError)) throw error;
    return undefined;
  }
}
