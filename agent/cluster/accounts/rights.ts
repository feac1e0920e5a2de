/** Names that give rights without being a group of the system: every account has a group of its own name. */
import * as path from 'node:path';
import { AgentError, expected } from '../../base/errors.ts';
import { files } from '../../base/host.ts';

/** Distributions give these root in sudoers(5) and polkit, and do not create them. Ubuntu does so for the first. */
const ROOT_GROUPS = ['admin', 'wheel'];
/** A package that is installed later takes over an existing group of its name, and gives it its daemon or its secrets. */
const PACKAGE_GROUPS = 'docker incus incus-admin libvirt lpadmin lxd microk8s netdev ssl-cert syslog'.split(
  ' ',
);
const LIMIT = 1024 * 1024;

/** For an account that is no administrator. @throws AgentError `account.reserved` */
export function requirePlainAccount(name: string): void {
  if (ROOT_GROUPS.includes(name) || PACKAGE_GROUPS.includes(name))
    throw givesRights(
      name,
      `use another name, or make it an administrator: node-agent user add ${name} --admin`,
    );
}

/** @throws AgentError `account.reserved` */
export function requirePlainGroup(name: string): void {
  if (ROOT_GROUPS.includes(name))
    throw givesRights(name, 'use another name; for an administrator: node-agent user group add sudo NAME');
}

/** Those of the distributions' groups for root that this node's sudoers(5) serves. @param etc its folder */
export async function rootGroupsIn(etc: string): Promise<readonly string[]> {
  try {
    const text = (await files.readLinked(path.join(etc, 'sudoers'), LIMIT))?.bytes.toString('latin1') ?? '';
    return ROOT_GROUPS.filter((name) => new RegExp(`^[ \\t]*%${name}\\s`, 'm').test(text));
  } catch (error) {
    // It may serve any of them, and the accounts must be written all the same.
    expected(error, 'file.');
    return ROOT_GROUPS;
  }
}

function givesRights(name: string, fix: string): AgentError {
  return new AgentError({
    code: 'account.reserved',
    exit: 'usage',
    message: `${name} is reserved: some systems give privileges to a group of this name`,
    fix,
  });
}
