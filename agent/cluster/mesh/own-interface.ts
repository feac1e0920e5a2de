import { AgentError } from '../../base/errors.ts';
import type { KernelWatch } from '../../base/host/netlink.ts';
import { clock } from '../../base/host.ts';
import { afterTelling, changesFor, type Dump, type MeshConfig } from './config.ts';
import type { Driver } from './driver.ts';
import { keysOf, type Node } from './inputs.ts';
import { inRange, parseRange } from './range.ts';
import type { Wireguard } from './wireguard.ts';

/** Our interface, with WireGuard's last report and what was changed since: each question starts a program. */
interface OwnInterface {
  /** Make it as it should be, and report its state. @throws AgentError `mesh.*` */
  report(node: Node, address: string, mtu: number, signal: AbortSignal): Promise<Dump>;
  /**
   * Give WireGuard these peers, unless it has them.
   *
   * @param nextMs when the next report is needed at the latest, in monotonic ms
   * @returns when it is needed
   * @throws AgentError `mesh.*`
   */
  configure(
    node: Node,
    dump: Dump,
    peers: MeshConfig['peers'],
    nextMs: number,
    signal: AbortSignal,
  ): Promise<number>;
  /** As it was made; undefined before. */
  made(): { readonly driver: Driver; readonly mtu: number } | undefined;
  /** The next report asks for everything again. */
  forget(): void;
  /** Monotonic ms at which WireGuard gave its last report. */
  reportedMs(): number;
  close(): void;
}

/** Somebody may have removed the interface or an address. */
const VERIFY_MS = 60_000;
/** Where the kernel reports that. */
const WATCHED_MS = 600_000;

/**
 * @param wireguard for the interface of the settings
 * @param onDamage somebody has changed the interface: the next report makes it again
 */
export function createOwnInterface(
  wireguard: (name: string) => Wireguard,
  onDamage = () => {},
): OwnInterface {
  let made: { address: string; mtu: number; driver: Driver; atMs: number } | undefined;
  let last: { readonly dump: Dump; readonly untilMs: number } | undefined;
  let watched: { readonly speaker: Wireguard; readonly watch: KernelWatch | undefined } | undefined;
  let state: 'changing' | 'whole' | 'damaged' = 'changing';
  let reportedMs = 0;
  const damaged = () => {
    if (state !== 'whole') return;
    state = 'damaged';
    onDamage();
  };
  const dumpOf = (speaker: Wireguard, signal: AbortSignal) => {
    reportedMs = clock.monotonicMs();
    return speaker.dump(signal);
  };
  return {
    async report(node, address, mtu, signal) {
      const { mesh } = node.settings;
      const speaker = wireguard(mesh.interface);
      const now = clock.monotonicMs();
      if (watched?.speaker !== speaker) {
        watched?.watch?.close();
        [watched, state] = [{ speaker, watch: speaker.watch?.(damaged) }, 'changing'];
      }
      const trustedMs = watched.watch === undefined ? VERIFY_MS : WATCHED_MS;
      if (state === 'whole' && made?.address === address && made.mtu === mtu && now - made.atMs < trustedMs) {
        if (last !== undefined && now < last.untilMs) return last.dump;
        try {
          return await dumpOf(speaker, signal);
        } catch (error) {
          // The interface has gone since we looked: make it again.
          if (!(error instanceof AgentError) || error.code !== 'mesh.silent') throw error;
        }
      }
      const range = parseRange(mesh.range);
      const { publicKey } = keysOf(node);
      const isOurs = (text: string) => inRange(range, text.split('/')[0] ?? '');
      const wanted = { address, prefix: range.prefix, mtu, publicKey, isOurs };
      state = 'changing';
      made = { address, mtu, driver: await speaker.ensure(wanted, signal), atMs: now };
      watched.watch?.flush();
      state = 'whole';
      return dumpOf(speaker, signal);
    },
    async configure(node, dump, peers, nextMs, signal) {
      const { mesh } = node.settings;
      const { privateKey, publicKey } = keysOf(node);
      const config = { port: mesh.port, peers };
      const changes = changesFor(dump, publicKey, config);
      const only = changes === 'all' ? undefined : changes;
      if (changes) await wireguard(mesh.interface).configure({ ...config, privateKey }, signal, only);
      const untilMs = last?.dump === dump ? Math.min(last.untilMs, nextMs) : nextMs;
      last = { dump: changes ? afterTelling(dump, publicKey, config) : dump, untilMs };
      return untilMs;
    },
    made: () => made,
    reportedMs: () => reportedMs,
    close: () => watched?.watch?.close(),
    forget() {
      made = undefined;
      last = undefined;
    },
  };
}
