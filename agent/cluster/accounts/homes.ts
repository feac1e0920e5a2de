import { MOUNT_HOME, sharesHomes } from '../../base/config/home.ts';
import type { Settings } from '../../base/config/settings.ts';
import { expected } from '../../base/errors.ts';
import { children, programs } from '../../base/host.ts';
import type { FoundCondition } from '../engine/controller.ts';

const MAKE_HOMES = '/usr/lib/clusteros/make-local-homes';
const UNIT = 'clusteros-local-homes';
/** The unit continues after it. */
const MAKE_MS = 20_000;

export const NOT_MADE: FoundCondition = {
  code: 'home.not-created',
  state: 'waiting',
  summary: 'some home directories are missing on this node: jobs of these accounts fail here',
  endedBy: `check the free space in /home, and see journalctl -u ${UNIT}; the agent retries automatically`,
};

/** Create the missing home directories of this node. An image without the script leaves that to logins. @returns success */
export async function makeLocalHomes(): Promise<boolean> {
  if (!children.programExists(MAKE_HOMES)) return true;
  const started = programs.run(['systemctl', 'start', UNIT], { timeoutMs: MAKE_MS });
  return (await started.catch((error) => expected(error, 'program.')))?.code === 0;
}

/** Whether the accounts have the home directories of all nodes here, by the settings and the image. */
export function hasSharedHomes(settings: Settings | undefined): boolean {
  return settings !== undefined && sharesHomes(settings.workloads.home) && children.programExists(MOUNT_HOME);
}

/** What is wrong when the settings want them and the image cannot have them. */
export function homeConditions(settings: Settings): readonly FoundCondition[] {
  if (!sharesHomes(settings.workloads.home) || hasSharedHomes(settings)) return [];
  return [
    {
      code: 'home.missing',
      state: 'misconfigured',
      summary: "this node's image cannot mount shared home directories: accounts use local ones here",
      endedBy: 'build the image with layers: {home: true}, or unset workloads.home',
    },
  ];
}
