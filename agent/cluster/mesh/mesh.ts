import type { OwnRange } from '../../../settings/ranges.ts';
import type { Port } from '../../base/config/ports.ts';
import { DEFAULT_SETTINGS, type Settings } from '../../base/config/settings.ts';
import { files } from '../../base/host.ts';
import type { Paths } from '../../base/paths.ts';
import type { Controller } from '../engine/controller.ts';
import type { Units } from '../engine/units.ts';
import { meshController } from './controller.ts';
import { namesController, type Service, writeHosts } from './hosts-file.ts';
import { look } from './interface.ts';
import { knownHostsController, knownHostsFile } from './known-hosts.ts';
import { madeInterface } from './made-interface.ts';
import { firewallController, removeFirewall } from './nftables.ts';
import { createWireguard, type Wireguard } from './wireguard.ts';

interface MeshDomain {
  /** `mesh`, `names`, `known-hosts`, `firewall`. */
  readonly controllers: readonly Controller[];
  /**
   * Give this node a service address that moves with a role, at once, until then (ms since boot), or for longer than
   * before. The kernel itself takes it away when the time is over.
   *
   * @throws AgentError `mesh.not-ready`, `mesh.permission`, `mesh.interface`
   */
  holdAddress(address: string, untilMs: number): Promise<void>;
  /** Take it away again; not having it is fine. @throws AgentError */
  releaseAddress(address: string): Promise<void>;
  /** The service addresses that the interface has, also those from before this process. */
  listHeld(): Promise<readonly string[]>;
  /**
   * Remove interface, wireguard-go, names and firewall, for a node that leaves or is reset; to be called when the
   * controllers have ended. It removes what an earlier process made, too.
   *
   * @throws AggregateError after everything was tried
   */
  tearDown(): Promise<void>;
}

interface MeshDeps {
  readonly paths: Paths;
  readonly units: Units;
  readonly services?: readonly Service[];
  /** What a node with these settings listens on. */
  readonly portsOf: (settings: Settings) => readonly Port[];
  /** Networks that workloads take, which no LAN may overlap. */
  readonly otherRanges?: (settings: Settings) => readonly OwnRange[];
}

/** The encrypted network of the nodes: interface, names, firewall. */
export function createMesh({ paths, units, portsOf, services, otherRanges }: MeshDeps): MeshDomain {
  let current: { name: string; speaker: Wireguard } | undefined;
  const speakerFor = (name: string): Wireguard => {
    if (current?.name !== name) current = { name, speaker: createWireguard(paths.run, name, units) };
    return current.speaker;
  };
  const made = madeInterface(paths.run);
  /** For the interface that there is: this process may have made none yet. */
  const speaker = async () =>
    current?.speaker ?? speakerFor((await made.read()) ?? DEFAULT_SETTINGS.mesh.interface);
  return {
    controllers: [
      meshController(paths.state, speakerFor, otherRanges),
      namesController(paths.hosts, services),
      knownHostsController(paths),
      firewallController(portsOf),
    ],
    holdAddress: async (address, untilMs) => (await speaker()).holdAddress(address, untilMs),
    releaseAddress: async (address) => (await speaker()).releaseAddress(address),
    async listHeld() {
      const name = await made.read();
      const found = name === undefined ? undefined : await look(name);
      return (found?.addresses ?? []).filter((it) => it.endsWith('/32')).map((it) => it.slice(0, -3));
    },
    async tearDown() {
      const results = await Promise.allSettled([
        speaker().then((it) => it.tearDown()),
        writeHosts(paths.hosts, []),
        files.remove(knownHostsFile(paths.run)),
        removeFirewall(),
      ]);
      const failures = results.filter((result) => result.status === 'rejected').map(({ reason }) => reason);
      if (failures.length > 0) throw new AggregateError(failures, 'could not remove the mesh completely');
    },
  };
}
