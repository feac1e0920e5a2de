import { readPublicKey } from '../../../settings/ssh-keys.ts';
import type { FirstUser } from '../../base/config/users.ts';
import { AgentError, expected } from '../../base/errors.ts';
import { clock } from '../../base/host.ts';
import type { Log } from '../../base/log.ts';
import type { Controller, FoundCondition, Outcome } from '../engine/controller.ts';
import type { EtcdClient } from '../etcd/types.ts';
import { requireNewName, systemNames } from './names.ts';
import { createAccountStore } from './store.ts';
import { ADMINS } from './system-groups.ts';

interface FirstAccountsDeps {
  readonly etcd: Pick<EtcdClient, 'range' | 'txn'>;
  /** See `Paths`. */
  readonly systemAccounts: readonly string[];
  readonly log: Log;
  /** See `ServiceHooks`. */
  readonly placeHomes?: () => Promise<void>;
  /** In [0, 1), to spread load. */
  readonly random?: () => number;
}

/** For one that was refused: what is in its way may be gone. */
const AGAIN_MS = 60_000;
/** Among more nodes, one without a vote waits up to this long for each: all would race for the same ids in a new etcd. */
const [FEW_NODES, WAIT_OF_A_NODE_MS] = [8, 200];

/**
 * Creates the accounts of the settings, each once in the life of the cluster: what operators change or remove later stays
 * so. All nodes with such settings try, and the first one creates it.
 */
export function createFirstAccounts({
  etcd,
  systemAccounts,
  log,
  placeHomes,
  random = Math.random,
}: FirstAccountsDeps): Controller {
  const store = createAccountStore(etcd);
  const share = 1 + random();
  let missedSinceMs: number | undefined;

  const groupId = async (name: string): Promise<number> => {
    const known = await store.findGroup(name);
    if (known !== undefined) return known;
    requireNewName(name, await systemNames(systemAccounts));
    const created = await store.addGroup(name).catch((error) => expected(error, 'account.exists'));
    // Another node was faster, or an account has the name.
    const id = created ?? (await store.findGroup(name));
    if (id === undefined) throw isAccount(name);
    return id;
  };

  const create = async ({ name, groups, admin, password, ...user }: FirstUser): Promise<void> => {
    requireNewName(name, await systemNames(systemAccounts));
    const ids: number[] = admin ? [ADMINS.id] : [];
    for (const group of groups) ids.push(await groupId(group));
    const keys = user.ssh_authorized_keys.flatMap((line) => {
      const reading = readPublicKey(line);
      return 'key' in reading ? [reading.key] : [];
    });
    const account = { keys, groups: [...new Set(ids)], ...(password === undefined ? {} : { password }) };
    await placeHomes?.();
    const id = await store.addOnce(name, account);
    if (id !== undefined) log.info('created an account from the settings', { name, id });
  };

  return {
    name: 'first-accounts',
    inputs: ['facts', 'consensus', 'registry'],
    outputs: [],
    async reconcile(view): Promise<Outcome> {
      const registry = view.get('registry');
      const { quorum, isRelayed, place } = view.get('consensus') ?? {};
      if (registry === undefined || !quorum || isRelayed) return {};
      const known = new Set(registry.accounts?.first);
      const users = view.get('facts')?.settings.settings?.users ?? [];
      const missing = users.filter(({ name }) => !known.has(name));
      const nowMs = clock.monotonicMs();
      missedSinceMs = missing.length === 0 ? undefined : (missedSinceMs ?? nowMs);
      const others = view.get('cards')?.length ?? 0;
      if (missedSinceMs !== undefined && place === 'client' && others >= FEW_NODES) {
        const leftMs = missedSinceMs + (others * WAIT_OF_A_NODE_MS * share) / 2 - nowMs;
        if (leftMs > 0) return { againMs: leftMs };
      }
      const conditions: FoundCondition[] = [];
      for (const user of missing) {
        try {
          await create(user);
        } catch (error) {
          expected(error, 'account.');
          if (error instanceof AgentError) conditions.push(refused(user.name, error));
        }
      }
      return { conditions, ...(conditions.length > 0 ? { againMs: AGAIN_MS } : {}) };
    },
  };
}

function isAccount(name: string): AgentError {
  return new AgentError({
    code: 'account.exists',
    exit: 'usage',
    message: `${name} is an account, and cannot be a group`,
    fix: 'use another name for the group',
  });
}

function refused(name: string, { message, fix = 'use another name' }: AgentError): FoundCondition {
  return {
    code: 'account.refused',
    state: 'misconfigured',
    summary: `cannot create the account ${name} from the settings`,
    evidence: message,
    endedBy: `${fix}; see the setting users`,
  };
}
