import * as path from 'node:path';
import { AgentError } from '../base/errors.ts';
import { clock, folderWatch } from '../base/host.ts';
import type { Log } from '../base/log.ts';
import type { Environment, Paths } from '../base/paths.ts';
import type { Revision } from '../base/records/settings.ts';
import { SEED_FOLDER } from '../node/seed/names.ts';
import { offersMark } from '../node/seed/offers.ts';
import { type Facts, readFacts } from '../node/status/facts.ts';
import { conditionsOf, stateOf } from '../node/status/status.ts';

/** Follows the inputs of the node: identity, seed, key and settings. */
interface Inputs {
  /** Apply what is offered. @returns the same object while nothing has changed */
  read(revision: Revision | undefined): Promise<Facts>;
  /** Until the next look, if that cannot wait for the next status. */
  pauseMs(): number | undefined;
  close(): void;
}

/** At a first boot the seed is mounted beside the start of the agent, and all else waits for its key. */
const [KEYLESS_MS, BOOT_MS] = [250, 30_000];

/** @param changed a file of the operator or of the seed may have changed; the state folder is written too often to be watched */
export function createInputs(paths: Paths, environment: Environment, log: Log, changed: () => void): Inputs {
  const startedMs = clock.monotonicMs();
  const watch = folderWatch.watchFolders(changed, changed);
  let facts: Facts | undefined;
  let mark: string | undefined;
  let mayCreateIdentity = true;
  let isBroken = false;
  return {
    async read(revision) {
      const newMark = `${revision?.id} ${await offersMark(paths).catch((error: unknown) => String(error))}`;
      if (facts !== undefined && newMark === mark && !isBroken) return facts;
      mark = newMark;
      // Another volume may be mounted there by now.
      watch.close();
      for (const folder of [path.dirname(paths.config), paths.seed, path.join(paths.seed, SEED_FOLDER)])
        watch.add(folder);
      facts = await readFacts(paths, environment, { mayCreateIdentity, before: facts, revision });
      mayCreateIdentity &&= !settlesIdentity(facts);
      // Such a problem can disappear without a change of the seed.
      isBroken = stateOf(conditionsOf(facts, [], [], 0)) === 'failed';
      if (facts.identityCreated) log.info('created a new identity');
      if (facts.settings.settings) log.setLevel(facts.settings.settings.log.level);
      return facts;
    },
    pauseMs() {
      const isKeyless = facts?.key === undefined && !isBroken;
      return isKeyless && clock.monotonicMs() - startedMs < BOOT_MS ? KEYLESS_MS : undefined;
    },
    close: watch.close,
  };
}

/** After the identity was loaded or refused, changes to the file must never create a second node. */
function settlesIdentity({ identity }: Facts): boolean {
  return identity instanceof AgentError ? identity.exit === 'refused' : identity !== undefined;
}
