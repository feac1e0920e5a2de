/** What people may do with their own account, without root. */
import * as z from 'zod';
import { AgentError } from '../../base/errors.ts';
import { disabledAccount } from './names.ts';
import { LONGEST } from './password.ts';
import { addKeys, removeKey, setShell } from './requests.ts';
import type { AccountView } from './view.ts';

/** On the socket of the accounts: GET returns the account of who asks, and POST takes an {@link ownRequest}. */
export const OWN_ACCOUNT_PATH = '/v1/account';

const password = z
  .string()
  .refine((text) => Buffer.byteLength(text) <= LONGEST, `expected at most ${LONGEST} bytes`);

export const ownRequest = z.discriminatedUnion('act', [
  addKeys,
  removeKey,
  setShell,
  /** `current` counts only for an account that has a password. */
  z.strictObject({ act: z.literal('set-password'), name: addKeys.shape.name, current: password, password }),
]);
export type OwnRequest = z.infer<typeof ownRequest>;

/** Every change is written on all nodes, and each wrong password counts as one. */
const CHANGES_PER_MINUTE = 10;

/** The enabled account with this uid. Pure. @throws AgentError `agent.forbidden`, `account.disabled` */
export function accountOfUser(uid: number, users: readonly AccountView[]): AccountView {
  const own = users.find(({ id }) => id === uid);
  if (own === undefined) {
    throw new AgentError({
      code: 'agent.forbidden',
      exit: 'storage',
      message: `permission denied: the uid ${uid} is no account of the cluster`,
      fix: 'run it as root (sudo node-agent ...)',
    });
  }
  if (own.disabled) throw disabledAccount(own.name);
  return own;
}

export function notOwnAccount(name: string): AgentError {
  return new AgentError({
    code: 'agent.forbidden',
    exit: 'storage',
    message: `permission denied: ${JSON.stringify(name.slice(0, 80))} is not your account`,
    fix: 'run it as root (sudo node-agent ...)',
  });
}

/** @returns a function that counts a change by the owner of an account, and says whether it is allowed */
export function createChangeLimit(nowMs: () => number): (name: string) => boolean {
  let recent: readonly { readonly name: string; readonly atMs: number }[] = [];
  return (name) => {
    recent = recent.filter(({ atMs }) => nowMs() - atMs < 60_000);
    if (recent.filter((change) => change.name === name).length >= CHANGES_PER_MINUTE) return false;
    recent = [...recent, { name, atMs: nowMs() }];
    return true;
  };
}

export function tooManyChanges(name: string): AgentError {
  return new AgentError({
    code: 'account.busy',
    exit: 'notDone',
    message: `too many attempts to change ${name}: at most ${CHANGES_PER_MINUTE} in a minute`,
    fix: 'wait a minute, then retry',
  });
}
