import * as z from 'zod';
import { MOUNT_HOME, sharesHomes } from '../../base/config/home.ts';
import { expected } from '../../base/errors.ts';
import { children, programs } from '../../base/host.ts';
import { parseValue } from '../../base/records/records.ts';
import type { FoundCondition, View } from '../engine/controller.ts';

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

const choiceSchema = z.object({ chosen: z.string() });

/** Where the cluster has put the home directories without a setting. Pure. */
export function homeChoice({ get }: Pick<View, 'get'>): string | undefined {
  const kept = get('registry')?.kept?.home;
  return kept && parseValue(choiceSchema, kept.value)?.chosen;
}

/** By the settings, or by the cluster's choice. Pure. */
export function wantsSharedHomes(view: Pick<View, 'get'>): boolean {
  const settings = view.get('facts')?.settings.settings;
  return settings !== undefined && sharesHomes(settings.workloads.home, homeChoice(view));
}

/** Whether the accounts have the home directories of all nodes here. */
export function hasSharedHomes(view: Pick<View, 'get'>): boolean {
  return wantsSharedHomes(view) && children.programExists(MOUNT_HOME);
}

/** What is wrong when the cluster wants them and the image cannot have them. */
export function homeConditions(view: Pick<View, 'get'>): readonly FoundCondition[] {
  if (!wantsSharedHomes(view) || hasSharedHomes(view)) return [];
  return [
    {
      code: 'home.missing',
      state: 'misconfigured',
      summary: "this node's image cannot mount shared home directories: accounts use local ones here",
      endedBy: 'build or adopt it with layers: {home: true}, or set workloads.home.enabled to false here',
    },
  ];
}
