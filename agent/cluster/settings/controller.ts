import { slackOf } from '../../base/config/steps.ts';
import { AgentError, expected, isExpected } from '../../base/errors.ts';
import { clock } from '../../base/host.ts';
import { KEYS } from '../../base/records/keys.ts';
import { NO_SETTINGS, type Revision } from '../../base/records/settings.ts';
import { conditionOf } from '../../node/status/status.ts';
import type { PeerChannel } from '../discovery/channel/channel.ts';
import type { Controller, FoundCondition, Outcome, View } from '../engine/controller.ts';
import { selfIn } from '../engine/self.ts';
import type { Events } from '../events/recorder.ts';
import { differencesIn, nameIn, unusedIn } from './differences.ts';
import { createFollower } from './follower.ts';
import { createJudge } from './judge.ts';
import { type AskReports, exchangeReports, type Report } from './reports.ts';
import { readStored, type SettingsEtcd, type Stored } from './store.ts';
import { type Position, SETTLE_MS } from './trial.ts';

interface SettingsDeps {
  readonly state: string;
  readonly etcd: SettingsEtcd;
  readonly channel: Pick<PeerChannel, 'call' | 'handle'>;
  readonly events: Pick<Events, 'record'>;
  readonly get: View['get'];
  /** Of all controllers. */
  readonly conditions: () => readonly FoundCondition[];
  /** {@link ClusterSettings.wanted} is not the revision in force. */
  readonly onWanted?: () => void;
}

interface ClusterSettings {
  readonly controller: Controller;
  readonly ask: AskReports;
  /** The daemon merges it with the node's own settings. */
  wanted(): Revision;
  /** A node that is new, or was off, must not start a role with the settings that it came with. */
  isBehind(): boolean;
  /** For `status`. */
  lines(): readonly string[];
}

const BUSY_MS = 1_000;
/** Less than a peer waits for the report. */
const PROBE_MS = 3_500;

const CUT_OFF: FoundCondition = {
  code: 'config.cut-off',
  state: 'misconfigured',
  summary: "the cluster's network settings cut this node off; it uses its earlier ones",
  endedBy:
    'see node-agent config history; undo the change, or remove the cause and run systemctl restart node-agent',
};

/** Follows the cluster's settings. It reads etcd only when their stamp in the registry changes, and during a trial. */
export async function createClusterSettings(deps: SettingsDeps): Promise<ClusterSettings> {
  const { etcd, get } = deps;
  const follower = await createFollower(deps.state, deps.events);
  const inForce = () => get('facts')?.sources?.revision ?? NO_SETTINGS;
  let read: { readonly mark: string; readonly stored: Stored } | undefined;
  let running = { id: '', sinceMs: 0 };
  let failedBefore: readonly FoundCondition[] = [];
  let hasCaughtUp = false;
  let lines: readonly string[] = [];

  const runningMs = (): number => {
    if (running.id !== inForce().id) running = { id: inForce().id, sinceMs: clock.monotonicMs() };
    return clock.monotonicMs() - running.sinceMs;
  };
  const report = async (): Promise<Report> => {
    const [{ id: runs, number }, forMs] = [inForce(), runningMs()];
    const { candidate, tried } = follower.position();
    const failure = candidate && newFailure(failedBefore, deps.conditions());
    const trouble = failure ?? ((await reachesQuorum(etcd)) ? undefined : 'lost contact with the quorum');
    return {
      runs,
      number,
      forMs,
      trouble,
      dropped: candidate ? undefined : tried,
      unused: unusedIn(get('facts')),
    };
  };
  const ask = exchangeReports(deps.channel, get, report);
  const judge = createJudge(etcd, ask, (node) => nameIn(get, node));

  async function follow(record: Stored, self: string, cluster: string): Promise<void> {
    const slack = slackOf(get('timers'));
    const { candidate } = follower.position();
    if (candidate === undefined) failedBefore = deps.conditions();
    const hasSettled = runningMs() >= SETTLE_MS * slack && candidate?.revision.id === inForce().id;
    const isProven = hasSettled && candidate?.isAlone === true && (await report()).trouble === undefined;
    follower.advance({ record, self, cluster, slack, isProven, nowMs: clock.monotonicMs() });
    await follower.save();
  }

  async function reconcile(): Promise<Outcome> {
    const [self, consensus, registry] = [selfIn({ get })?.identity.id, get('consensus'), get('registry')];
    if (self === undefined) return {};
    const cluster = consensus?.genesis?.uuid ?? '';
    const conditions: FoundCondition[] = [];
    // A failed pass would be retried with backoff, and miss the end of a trial.
    const note = (error: unknown): undefined => {
      if (!(error instanceof AgentError)) throw error;
      if (!isExpected(error, 'etcd.')) conditions.push(conditionOf(error));
    };
    const mark = `${cluster} ${registry?.settingsStamp}`;
    const isDue = () => registry !== undefined && consensus?.quorum === true && read?.mark !== mark;
    // A watch may take long to notice that the trial has broken its connection.
    if (isDue() || (consensus?.quorum && read?.stored.trial)) {
      const stored = await readStored(etcd).catch(note);
      if (stored !== undefined) read = { mark, stored };
      hasCaughtUp ||= conditions.length > 0;
    }
    if (read !== undefined) {
      await follow(read.stored, self, cluster).catch(note);
      hasCaughtUp ||= inForce().id === follower.wanted().id;
      if (!consensus?.isRelayed) await judge(read.stored, self, cluster).catch(note);
    }
    if (follower.wanted().id !== inForce().id) deps.onWanted?.();
    const position = follower.position();
    lines = [...revisionLine(position), ...differencesIn(get)];
    if (position.refused !== undefined) conditions.push(CUT_OFF);
    if (position.candidate || read?.stored.trial) return { conditions, againMs: BUSY_MS };
    return isDue() || conditions.length > 0 ? { conditions, againMs: 5 * BUSY_MS } : { restMs: BUSY_MS };
  }

  return {
    controller: {
      name: 'settings',
      inputs: ['consensus', 'facts', 'gossip', 'registry'],
      outputs: [],
      reconcile,
    },
    ask,
    wanted: follower.wanted,
    isBehind: () => !hasCaughtUp && get('registry')?.settingsStamp?.startsWith(inForce().id) === false,
    lines: () => lines,
  };
}

/** A linearizable read needs the mesh, and a leader with its majority. */
async function reachesQuorum(etcd: SettingsEtcd): Promise<boolean> {
  const done = new AbortController();
  const answer = etcd.range(KEYS.settingsStamp).catch((error) => expected(error, 'etcd.'));
  return (
    (await Promise.race([answer, clock.pause(PROBE_MS, done.signal)]).finally(() => done.abort())) !==
    undefined
  );
}

/** Open connections can outlive a change that the network's controllers could not make. */
function newFailure(before: readonly FoundCondition[], now: readonly FoundCondition[]): string | undefined {
  return now
    .filter(({ code, state }) => state === 'failed' && /^(mesh|firewall|gossip|discovery)\./.test(code))
    .find(({ code }) => !before.some((it) => it.code === code))?.summary;
}

function revisionLine({ kept, candidate }: Position): string[] {
  if (candidate !== undefined) return [`revision ${candidate.revision.number}, on trial`];
  return kept.number === 0 ? [] : [`revision ${kept.number}`];
}
