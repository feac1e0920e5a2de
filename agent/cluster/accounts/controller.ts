import * as path from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { VOLUME } from '../../base/config/home.ts';
import { changedLabels } from '../../base/config/labels.ts';
import { clock, files, smallFiles } from '../../base/host.ts';
import type { Paths } from '../../base/paths.ts';
import type { Controller, FoundCondition, Outcome } from '../engine/controller.ts';
import { selfIn } from '../engine/self.ts';
import type { Accounts } from '../registry/registry.ts';
import { hasSharedHomes, homeChoice, homeConditions, makeLocalHomes, NOT_MADE } from './homes.ts';
import { wasGiven } from './ids.ts';
import { enabledIds, keepAccounts, keptEnabled } from './kept-accounts.ts';
import { readsUserTable, systemNames } from './names.ts';
import { rootGroupsIn } from './rights.ts';
import type { Sessions } from './sessions.ts';
import { GROUP_INDEX, isTaken, namesOfOthers, planRecords, recordsOf, withLoginNode } from './userdb.ts';

type AccountPaths = Pick<Paths, 'state' | 'userdb' | 'systemAccounts' | 'nameServices'>;

interface AccountsPart {
  readonly controller: Controller;
  /** Whether the account can log in here, or has a process. */
  readonly isOpen: (id: number) => Promise<boolean>;
  /** Whether the system of this node knows the accounts as of etcd's revision. */
  readonly hasWritten: (revision: string) => boolean;
}

interface Applied {
  readonly accounts: Accounts;
  readonly isShared: boolean;
  readonly isLogin: boolean;
  readonly home: string | undefined;
  readonly atMs: number;
  readonly conditions: readonly FoundCondition[];
}

/** For repairs of what was changed by hand. */
const VERIFY_MS = 600_000;
/** For jobs that were queued before their account was disabled. */
const LOOK_MS = 60_000;
/** For logins that were under way. */
const SOON_MS = 1_000;
/** For lookups that have read the index of the groups, and open their table next. */
const LOOKUP_MS = 250;
/** Of a file; the table of groups is the largest. */
const LIMIT = 4 * 1024 * 1024;

/** Writes the accounts of the cluster for this node's system, and ends the sessions of those that are closed. */
export function createAccounts(
  paths: AccountPaths,
  sessions: Sessions,
  makeHomes: () => Promise<boolean> = makeLocalHomes,
): AccountsPart {
  let lacksHomes = false;
  let lookMs = 0;
  let system: ReadonlySet<string> = new Set();
  /** Ids that the cluster did not give, of accounts that were enabled here: only while they have processes. */
  let former: readonly number[] = [];
  const running = async () => (await sessions.list()).filter((id) => !system.has(String(id)));
  let applied: Applied | undefined;

  const apply = async (
    { accounts, isShared, isLogin, home }: Omit<Applied, 'atMs' | 'conditions'>,
    makesHomes: boolean,
  ): Promise<void> => {
    if (applied === undefined) {
      await files.needFolder(paths.userdb, 0o755);
      await files.removeLeftovers(paths.userdb);
    }
    const before = applied === undefined ? await keptEnabled(paths.state) : enabledIds(applied.accounts);
    former = [...new Set([...former, ...before])].filter((id) => !wasGiven(id, accounts.nextId));
    if (!isDeepStrictEqual(applied?.accounts, accounts) || applied?.home !== home)
      await keepAccounts(paths.state, accounts, home);
    const found = await smallFiles.readAll(paths.userdb, LIMIT);
    system = new Set([...(await systemNames(paths.systemAccounts)), ...namesOfOthers(found)]);
    const records = recordsOf(accounts, system, {
      isShared,
      hasTable: await readsUserTable(paths.nameServices),
      rootGroups: await rootGroupsIn(path.dirname(paths.nameServices)),
    });
    const { written, removed } = planRecords(isLogin ? withLoginNode(records) : records, found);
    if (removed.includes(GROUP_INDEX)) {
      await smallFiles.change(paths.userdb, new Map(), [GROUP_INDEX]);
      await clock.pause(LOOKUP_MS);
    }
    if (written.size + removed.length > 0) await smallFiles.change(paths.userdb, written, removed);
    if (!makesHomes || accounts.users.length === 0) lacksHomes = false;
    else if (applied === undefined || [...written.keys()].some((name) => name.endsWith('.user')))
      lacksHomes = !(await makeHomes());
    const hidden = [...accounts.users, ...accounts.groups].filter((it) => isTaken(it, system));
    const conditions = hidden.map(({ name }) => taken(name));
    applied = { accounts, isShared, isLogin, home, atMs: clock.monotonicMs(), conditions };
  };

  return {
    controller: {
      name: 'accounts',
      inputs: ['facts', 'registry'],
      outputs: ['userdb'],
      async reconcile(view): Promise<Outcome> {
        const accounts = view.get('registry')?.accounts;
        const settings = view.get('facts')?.settings.settings;
        if (accounts === undefined || settings === undefined) return {};
        const isShared = hasSharedHomes(view);
        const changes = view.get('registry')?.labels?.[selfIn(view)?.identity.id ?? ''];
        const isLogin = changedLabels(settings.labels, changes).login === 'yes';
        const home = view.get('registry')?.kept?.home?.value;
        const isDue = clock.monotonicMs() - (applied?.atMs ?? 0) >= VERIFY_MS;
        const isNew =
          isDue ||
          applied?.isShared !== isShared ||
          applied.isLogin !== isLogin ||
          applied.home !== home ||
          !isDeepStrictEqual(applied.accounts, accounts);
        if (isNew)
          await apply({ accounts, isShared, isLogin, home }, !isShared || homeChoice(view) === VOLUME);
        if (isNew || clock.monotonicMs() >= lookMs) {
          const enabled = new Set(enabledIds(accounts));
          // Any other user may be one of this node alone.
          const ours = new Set([...former, ...accounts.users.map(({ id }) => id)]);
          const isClosed = (id: number) =>
            !enabled.has(id) && (ours.has(id) || wasGiven(id, accounts.nextId));
          const closed = (await running()).filter(isClosed);
          if (!isNew) former = former.filter((id) => closed.includes(id));
          await Promise.all(closed.map(sessions.end));
          if (lacksHomes && !isNew) lacksHomes = !(await makeHomes());
          lookMs = clock.monotonicMs() + (isNew || closed.length > 0 ? SOON_MS : LOOK_MS);
        }
        const conditions = [
          ...(applied?.conditions ?? []),
          ...homeConditions(view),
          ...(lacksHomes ? [NOT_MADE] : []),
        ];
        return { outputs: { userdb: 'written' }, conditions, againMs: lookMs - clock.monotonicMs() };
      },
    },
    hasWritten: (revision) => BigInt(applied?.accounts.revision ?? 0) >= BigInt(revision),
    async isOpen(id) {
      if (applied === undefined || enabledIds(applied.accounts).includes(id)) return true;
      return (await running()).includes(id);
    },
  };
}

/** Removes all accounts of the cluster from this node. */
export async function forgetAccounts({ userdb }: Pick<Paths, 'userdb'>): Promise<void> {
  if ((await files.look(userdb)) === undefined) return;
  const { removed } = planRecords(new Map(), await smallFiles.readAll(userdb, LIMIT));
  await smallFiles.change(userdb, new Map(), removed);
}

function taken(name: string): FoundCondition {
  return {
    code: 'account.reserved',
    state: 'misconfigured',
    summary: `the cluster account or group ${name} is missing on this node`,
    evidence: 'a local user or group has the same name or id',
    endedBy: `change the local one, or remove the account: node-agent user remove ${name}`,
  };
}
