import { keyFromEnvironment } from '../../base/config/environment.ts';
import { AgentError } from '../../base/errors.ts';
import { clock } from '../../base/host.ts';
import type { Environment, Paths } from '../../base/paths.ts';
import type { Revision } from '../../base/records/settings.ts';
import { readKey } from '../identity/cluster-key.ts';
import type { Identity } from '../identity/identity.ts';
import { holdKey, loadKey } from '../identity/key-store.ts';
import { type RefusedKey, refusedKeyOf } from '../identity/refused-key.ts';
import { loadRetiredKeys } from '../identity/retired-keys.ts';
import { ensureIdentity, loadIdentity, prepareState } from '../identity/store.ts';
import { type Held, judgeOffers } from '../seed/judge.ts';
import { collectOffers } from '../seed/offers.ts';
import { type SeedItem, updateReport } from '../seed/report.ts';
import { holdSettings, loadHeldSettings, loadReport, saveReport } from '../seed/store.ts';
import { forgetToken, holdToken, loadEnrolled, loadToken } from '../seed/token-file.ts';
import { readImageRecord } from './image-record.ts';
import { readAllSettings, type SettingsFacts, type SettingsSources } from './settings-files.ts';

/** The result of reading all inputs. Parts that failed are errors here, so that the others still count. */
export interface Facts {
  readonly identity: Identity | AgentError | undefined;
  /** Made in this pass. */
  readonly identityCreated: boolean;
  readonly key: Buffer | AgentError | undefined;
  /** An enrolment token that no member has taken yet; absent once there is a key. */
  readonly token?: string | undefined;
  /** Of the environment's text that is no cluster key, while the node has neither key nor token. */
  readonly refusedKey?: RefusedKey | undefined;
  readonly settings: SettingsFacts;
  /** Absent without valid settings. */
  readonly sources?: SettingsSources;
  readonly seed: readonly SeedItem[];
  /** Settings of some seed are held, so that a later bad seed changes nothing. */
  readonly holdsSeedSettings: boolean;
  /** Problems in files whose earlier content the node keeps using. */
  readonly spoilt: readonly AgentError[];
  /** The machine had a system before, which it keeps. */
  readonly adopted?: boolean | undefined;
  /** The state folder could not be written or read. */
  readonly storage: AgentError | undefined;
}

interface GatherOptions {
  /** False after an identity was refused: changes to the file must never create a second node. */
  readonly mayCreateIdentity: boolean;
  /** From the previous look: a file that is damaged at run time is reported, and the node keeps its old content. */
  readonly before?: Pick<Facts, 'identity' | 'key' | 'sources' | 'refusedKey'> | undefined;
  /** Of the cluster's settings; the copy on the disk when absent. */
  readonly revision?: Revision | undefined;
}

/** Look at every input once, take what is offered, and say what the node has. */
export async function readFacts(
  paths: Paths,
  environment: Environment,
  options: GatherOptions,
): Promise<Facts> {
  const prepared = await attempt(() => prepareState(paths.state));
  const unwritable = prepared instanceof AgentError ? prepared : undefined;
  const made = await attempt(() => obtainIdentity(paths.state, options.mayCreateIdentity && !unwritable));
  const loaded = await attempt(() => loadKey(paths.state));
  const taken = await attempt(() =>
    takeOffers(
      paths,
      environment,
      loaded instanceof AgentError ? undefined : loaded,
      loaded instanceof AgentError,
    ),
  );
  const failed = taken instanceof AgentError ? taken : undefined;
  const { before } = options;
  const identity =
    made instanceof AgentError ? made : (made?.identity ?? (before?.identity && lostIdentity()));
  const found = loaded instanceof AgentError || failed ? loaded : (taken as Taken).key;
  const key = found ?? (before?.key && lostKey());
  const [identityNow, keyNow] = [orBefore(identity, before?.identity), orBefore(key, before?.key)];
  const token = failed ? undefined : (taken as Taken).token;
  const mayJoin = keyNow.inForce !== undefined || token !== undefined;
  return {
    identity: identityNow.inForce,
    identityCreated: made instanceof AgentError ? false : (made?.created ?? false),
    key: keyNow.inForce,
    spoilt: [...identityNow.spoilt, ...keyNow.spoilt],
    token,
    // A process keeps the environment that it began with: its text is stretched once.
    refusedKey: mayJoin ? undefined : (before?.refusedKey ?? (await refusedKeyIn(environment))),
    ...(await readAllSettings(paths, environment, options.revision, before?.sources?.layers)),
    seed: failed ? [] : (taken as Taken).report,
    holdsSeedSettings: failed ? false : (taken as Taken).holdsSettings,
    storage: unwritable ?? failed,
    adopted: (await readImageRecord(paths.imageRecord))?.adopted,
  };
}

function orBefore<T>(now: T | AgentError | undefined, before: T | AgentError | undefined) {
  const isSpoilt = now instanceof AgentError && before !== undefined && !(before instanceof AgentError);
  return isSpoilt ? { inForce: before, spoilt: [now] } : { inForce: now, spoilt: [] };
}

function lostIdentity(): AgentError {
  return new AgentError({
    code: 'identity.missing',
    exit: 'refused',
    message: 'the identity of this node was removed while the agent was running',
    fix: 'restore identity.json; or, to make this a new node: systemctl restart node-agent',
  });
}

function lostKey(): AgentError {
  return new AgentError({
    code: 'key.lost',
    exit: 'refused',
    message: 'the cluster key of this node was removed while the agent was running',
    fix: 'restore it as /etc/clusteros/cluster.key, mode 0600; to print it, run node-agent key show on another node',
  });
}

async function refusedKeyIn(environment: Environment): Promise<RefusedKey | undefined> {
  const offered = keyFromEnvironment(environment);
  if (offered === undefined) return undefined;
  const { reason } = readKey(offered.text);
  return reason === undefined ? undefined : refusedKeyOf(offered.variable, offered.text, reason);
}

interface Taken {
  readonly key: Buffer | undefined;
  readonly token: string | undefined;
  readonly holdsSettings: boolean;
  readonly report: readonly SeedItem[];
}

async function obtainIdentity(state: string, mayCreate: boolean) {
  if (mayCreate) return ensureIdentity(state);
  const identity = await loadIdentity(state);
  return identity && { identity, created: false };
}

/** @param keyDamaged the held key cannot be trusted: offered keys are then left alone, since none may replace it */
async function takeOffers(
  paths: Paths,
  environment: Environment,
  heldKey: Buffer | undefined,
  keyDamaged: boolean,
): Promise<Taken> {
  const offers = (await collectOffers(paths, environment)).map((offer) =>
    keyDamaged && offer.item === 'cluster.key'
      ? { ...offer, content: { refusal: 'the key that this node holds is damaged; see its status' } }
      : offer,
  );
  const held: Held = {
    key: heldKey,
    settings: await loadHeldSettings(paths.state),
    token: await loadToken(paths.state),
    enrolledBy: await loadEnrolled(paths.state),
    retired: (await loadRetiredKeys(paths.state)).map(({ fingerprint }) => fingerprint),
  };
  const judgement = judgeOffers(held, offers);
  let key = heldKey;
  if (judgement.held.key && judgement.held.key !== heldKey)
    key = await holdKey(paths.state, judgement.held.key);
  // A token is good for getting a key: one that came by another way, or in the last moment before, is enough.
  const token = key === undefined && !keyDamaged ? judgement.held.token : undefined;
  if (token !== undefined && token !== held.token) await holdToken(paths.state, token);
  if (key !== undefined && held.token !== undefined) await forgetToken(paths.state);
  if (judgement.held.settings && judgement.held.settings !== held.settings) {
    await holdSettings(paths.state, judgement.held.settings);
  }
  const before = await loadReport(paths.state);
  const report = updateReport(before, judgement.decisions, clock.wallClock());
  await saveReport(paths.state, before, report);
  return { key, token, report, holdsSettings: judgement.held.settings !== undefined };
}

/** The settings of all sources on the disk, and of the environment. */
export async function readSettings(paths: Paths, environment: Environment): Promise<SettingsFacts> {
  return (await readAllSettings(paths, environment)).settings;
}

/** An AgentError becomes a value; an internal error is not caught here. */
async function attempt<T>(work: () => Promise<T>): Promise<T | AgentError> {
  try {
    return await work();
  } catch (error) {
    if (error instanceof AgentError) return error;
    throw error;
  }
}
