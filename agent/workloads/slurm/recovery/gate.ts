/** While this file exists, the plugin of submission.ts accepts only the job that brings the token in it. */
import * as path from 'node:path';
import { files } from '../../../base/host.ts';
import type { Paths } from '../../../base/paths.ts';
import { configFolder } from '../programs.ts';
import { GATE } from '../submission.ts';

/** @param token without one, no job is accepted */
export function closeGate(paths: Pick<Paths, 'run'>, token = ''): Promise<void> {
  return files.writeVolatile(path.join(configFolder(paths), GATE), token, 0o640);
}

export function openGate(paths: Pick<Paths, 'run'>): Promise<void> {
  return files.remove(path.join(configFolder(paths), GATE));
}
