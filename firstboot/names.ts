/** The names that a seed may give: those that a node will really have. Each check says what was expected. Pure. */
import { nodeName } from '../agent/base/config/name.ts';
import { resolveNames } from '../agent/cluster/mesh/node-names.ts';
import { isSystemUser } from '../settings/system-accounts.ts';

/** RFC 1123 label. */
export const HOST_NAME = /^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/;
export const USER_NAME = /^[a-z_][a-z0-9_-]{0,30}$/;

/** @param name matches {@link HOST_NAME} */
export function hostNameMistake(name: string): string | undefined {
  const inCluster = resolveNames([{ id: '0', name: nodeName(undefined, name, undefined) }], {}).get('0');
  return inCluster === name
    ? undefined
    : 'expected another host name: this one is generic, so the node would replace it';
}

/** @param name matches {@link USER_NAME} */
export function userMistake(name: string): string | undefined {
  if (name === 'root') return 'expected a user other than root';
  return isSystemUser(name)
    ? 'expected another name: the image uses this one for a system account'
    : undefined;
}
