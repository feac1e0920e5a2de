import type { Settings } from '../../base/config/settings.ts';
import { AgentError } from '../../base/errors.ts';
import type { Identity } from '../../node/identity/identity.ts';
import type { View } from './controller.ts';

/** This node, once it has an identity and valid settings. */
export interface Self {
  readonly identity: Identity;
  readonly settings: Settings;
}

/** Undefined while one of them is missing: the status of the node says why. Pure. */
export function selfIn(view: Pick<View, 'get'>): Self | undefined {
  const { identity, settings } = view.get('facts') ?? {};
  if (identity === undefined || identity instanceof AgentError || settings?.settings === undefined)
    return undefined;
  return { identity, settings: settings.settings };
}
