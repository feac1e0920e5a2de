import { MOUNT_HOME, sharesHomes } from '../../base/config/home.ts';
import type { Settings } from '../../base/config/settings.ts';
import { children } from '../../base/host.ts';
import type { FoundCondition } from '../engine/controller.ts';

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
