import type { Port } from '../../base/config/ports.ts';
import type { Settings } from '../../base/config/settings.ts';
import { AgentError } from '../../base/errors.ts';
import type { KernelWatch } from '../../base/host/netlink.ts';
import { clock, netlink, programs } from '../../base/host.ts';
import { conditionOf } from '../../node/status/status.ts';
import type { Controller, FoundCondition, Outcome, View } from '../engine/controller.ts';
import { fabricOf, missingFabric } from './fabric.ts';
import { renderFirewall, TABLE, TABLE_NAME } from './firewall.ts';

const VERIFY_MS = 30_000;
/** Where the kernel reports changes of the table. */
const WATCHED_MS = 600_000;
const AGAIN_MS = 10_000;
/** Members come in groups, and another program may keep changing the table. */
const REST_MS = 500;
/** The first use loads modules of the kernel, which an emulated machine that has just started does slowly. */
const NFT_MS = 30_000;

/**
 * Restores our table after any change, and removes it when the setting says so.
 *
 * @param portsOf a node with these settings
 */
export function firewallController(portsOf: (settings: Settings) => readonly Port[]): Controller {
  let loaded: { readonly text: string; readonly shown: string } | undefined;
  let verifiedMs = Number.NEGATIVE_INFINITY;
  let watch: KernelWatch | undefined;
  let changed: (() => void) | undefined;
  let isTouched = false;
  const touched = () => {
    isTouched = true;
    changed?.();
  };
  const periodMs = () => (watch === undefined ? VERIFY_MS : WATCHED_MS);

  async function apply(settings: Settings, view: View, signal: AbortSignal): Promise<Outcome> {
    try {
      const text = settings.firewall.enabled
        ? renderFirewall(settings, portsOf(settings), fabricOf(view))
        : undefined;
      const now = clock.monotonicMs();
      const due = isTouched || now - verifiedMs >= periodMs();
      if (loaded?.text === text && !due) return { againMs: verifiedMs + periodMs() - now };
      [isTouched, verifiedMs] = [false, Number.NEGATIVE_INFINITY];
      const shown = await show(signal);
      if (changed !== undefined) watch ??= netlink.watchTable(TABLE_NAME, touched);
      // Storage and jobs go on while the agent restarts: the old rules stay until the members are known again.
      const isEarly = view.get('links') === undefined || view.get('cards') === undefined;
      if (text === undefined) {
        if (shown !== undefined) await removeFirewall(signal);
        loaded = undefined;
      } else if (settings.fabric !== '' && isEarly && shown !== undefined && loaded === undefined) {
        return {};
      } else if (loaded?.text !== text || shown === undefined || loaded.shown !== shown) {
        loaded = undefined;
        await nft(['-f', '-'], text, signal);
        watch?.flush();
        isTouched = false;
        loaded = { text, shown: (await show(signal)) ?? '' };
      }
      verifiedMs = now;
      return { againMs: periodMs() };
    } catch (error) {
      if (!(error instanceof AgentError)) throw error;
      if (programs.isMissing(error) && !settings.firewall.enabled) {
        verifiedMs = clock.monotonicMs();
        return {};
      }
      return { conditions: [firewallCondition(error)], againMs: AGAIN_MS };
    }
  }

  return {
    name: 'firewall',
    inputs: ['facts', 'clusterKey', 'links', 'cards', 'mesh', 'registry'],
    urgent: ['facts', 'clusterKey'],
    outputs: [],
    reads: ({ get }) => {
      const isKnown = get('facts')?.settings.settings?.fabric
        ? [get('links'), get('cards')].map(Boolean)
        : [];
      return [get('facts'), get('clusterKey') !== undefined, fabricOf({ get }), ...isKnown];
    },
    subscribe(call) {
      changed = call;
    },
    close: async () => watch?.close(),
    async reconcile(view, signal) {
      const settings = view.get('facts')?.settings.settings;
      if (settings === undefined || view.get('clusterKey') === undefined) return {};
      const outcome = { ...(await apply(settings, view, signal)), restMs: REST_MS };
      if (settings.fabric === '') return outcome;
      const { conditions: failures = [] } = outcome;
      const isMissing = view.get('links') !== undefined && fabricOf(view) === undefined;
      return {
        ...outcome,
        conditions: [...failures, ...(isMissing ? [missingFabric(settings.fabric)] : [])],
      };
    },
  };
}

/** Take our table away; none is fine. @throws AgentError */
export async function removeFirewall(signal?: AbortSignal): Promise<void> {
  try {
    await nft(['-f', '-'], `add table ${TABLE}\ndelete table ${TABLE}\n`, signal);
  } catch (error) {
    // Without nft there has never been a table of the agent.
    if (!programs.isMissing(error)) throw error;
  }
}

/** The table as nft prints it without counters, or undefined when there is none. */
async function show(signal?: AbortSignal): Promise<string | undefined> {
  const { code, stdout, stderr } = await programs.run(['nft', '-s', 'list', 'table', ...TABLE.split(' ')], {
    signal,
    timeoutMs: NFT_MS,
  });
  if (code === 0) return stdout;
  if (/No such file or directory/.test(stderr)) return undefined;
  throw refused(stderr);
}

/** @throws AgentError `firewall.permission`, `firewall.refused` */
export async function nft(words: readonly string[], input: string, signal?: AbortSignal): Promise<void> {
  const { code, stderr } = await programs.run(['nft', ...words], { input, signal, timeoutMs: NFT_MS });
  if (code !== 0) throw refused(stderr);
}

function refused(stderr: string): AgentError {
  const permission = /Operation not permitted|must be root/i.test(stderr);
  return new AgentError({
    code: permission ? 'firewall.permission' : 'firewall.refused',
    exit: 'internal',
    message: permission
      ? 'permission denied: the agent cannot configure the firewall'
      : 'nftables refused the firewall rules',
    evidence: stderr.trim().split('\n').slice(0, 5).join('\n'),
    fix: permission
      ? 'run it as root, or with CAP_NET_ADMIN'
      : 'check whether the kernel has nf_tables (nft list ruleset), or set firewall.enabled to false',
  });
}

function firewallCondition(error: AgentError): FoundCondition {
  if (programs.isMissing(error)) {
    return {
      code: 'firewall.missing',
      state: 'failed',
      summary: 'nft is not installed: every port of this node is open to the LAN',
      endedBy: 'run apt-get install nftables, or set firewall.enabled to false',
    };
  }
  return conditionOf(error);
}
