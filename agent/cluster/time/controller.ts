import * as path from 'node:path';
import { expected } from '../../base/errors.ts';
import { children, clock, files, programs } from '../../base/host.ts';
import type { Paths } from '../../base/paths.ts';
import type { Controller, FoundCondition, View } from '../engine/controller.ts';
import { selfIn } from '../engine/self.ts';
import { type MeshTime, poolOf, renderSources, serversOfNetwork } from './sources.ts';

interface TimeDeps {
  readonly paths: Pick<Paths, 'run' | 'networkState' | 'osRelease' | 'clockEpoch'>;
  /** The node has no place in the mesh any more. */
  readonly isHalted: () => boolean;
  readonly chrony?: Chrony;
}

interface Chrony {
  /** Undefined where it is not installed. */
  version(): Promise<string | undefined>;
  /** @returns why systemd refused */
  restart(): Promise<string | undefined>;
}

const CHRONYD = '/usr/sbin/chronyd';
/** Nothing tells of a new DHCP lease. */
const LOOK_MS = 30_000;
/** Voters come in groups, and each change restarts chrony. */
const REST_MS = 5_000;
/** How far a machine without a battery clock goes back by a reboot, at most. */
const EPOCH_MS = 600_000;
const FILE_BYTES = 64 * 1024;

const SYSTEM_CHRONY: Chrony = {
  version: async () => (children.programExists(CHRONYD) ? programs.runOk([CHRONYD, '--version']) : undefined),
  async restart() {
    // On a busy machine its start can outlast a pass. systemd retries one that fails.
    const argv = ['/usr/bin/systemctl', '--no-block', 'restart', 'chrony.service'] as const;
    const { code, stderr } = await programs.run(argv, { timeoutMs: 50_000 });
    return code === 0 ? undefined : stderr.trim().slice(-300);
  },
};

/**
 * Gives chrony its sources, on a system with the layer `clock`. Containers, adopted machines and older images keep the
 * time service that they have.
 */
export function createTime({ paths, isHalted, chrony = SYSTEM_CHRONY }: TimeDeps): Controller {
  const folder = path.join(paths.run, 'time');
  let system: { readonly version: string; readonly pool: string } | undefined;
  let mesh: MeshTime | undefined;
  let applied: string | undefined;
  let epochMs = Number.NEGATIVE_INFINITY;

  async function findSystem(): Promise<typeof system> {
    const version = files.markOf(folder) === undefined ? undefined : await chrony.version();
    return version === undefined ? undefined : { version, pool: poolOf(await textOf(paths.osRelease)) };
  }

  async function apply(text: string): Promise<FoundCondition[]> {
    if (text === applied) return [];
    applied = undefined;
    await files.writeVolatile(path.join(folder, 'sources.conf'), text, 0o644);
    const evidence = await chrony.restart();
    if (evidence === undefined) {
      applied = text;
      return [];
    }
    const summary = "chrony did not start: this machine's clock is not synchronized";
    return [
      { code: 'clock.no-chrony', state: 'waiting', summary, evidence, endedBy: 'see journalctl -u chrony' },
    ];
  }

  /** By the wall clock, so that a step in either direction is noted at once. */
  async function keepEpoch(): Promise<void> {
    const nowMs = clock.wallClock().getTime();
    if (Math.abs(nowMs - epochMs) < EPOCH_MS || files.markOf(paths.clockEpoch) === undefined) return;
    epochMs = nowMs;
    await files.touch(paths.clockEpoch);
  }

  return {
    name: 'time',
    inputs: ['facts', 'consensus', 'clockAgrees'],
    outputs: [],
    whileHalted: true,
    async reconcile(view) {
      system ??= await findSystem();
      const facts = view.get('facts');
      if (system === undefined || facts === undefined) return {};
      // While no voter answers, the last ones stay.
      mesh = isHalted() ? undefined : (meshTimeIn(view) ?? mesh);
      const named = facts.settings.settings?.time.servers ?? [];
      const offered = serversOfNetwork(await textOf(paths.networkState));
      const conditions = await apply(renderSources({ ...system, named, offered, mesh }));
      await keepEpoch();
      return { conditions, againMs: LOOK_MS, restMs: REST_MS };
    },
  };
}

/** Undefined too for a node that is alone, which has nobody to ask or to serve. Pure. */
function meshTimeIn(view: View): MeshTime | undefined {
  const range = selfIn(view)?.settings.mesh.range;
  const { address, peers = [] } = view.get('mesh') ?? {};
  const voters = (view.get('consensus')?.endpoints ?? []).flatMap((url) => URL.parse(url)?.hostname ?? []);
  if (range === undefined || address === undefined || peers.length === 0 || voters.length === 0)
    return undefined;
  const agrees = view.get('clockAgrees');
  return agrees === undefined ? undefined : { address, range, voters, agrees };
}

async function textOf(file: string): Promise<string> {
  const found = await files.readLinked(file, FILE_BYTES).catch((error: unknown) => expected(error, 'file.'));
  return found?.bytes.toString('utf8') ?? '';
}
