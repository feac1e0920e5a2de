import { expected } from '../../base/errors.ts';
import { clock } from '../../base/host.ts';
import type { View } from '../engine/controller.ts';
import type { EtcdClient } from '../etcd/types.ts';
import type { AgreementFacts } from './agree.ts';
import type { Lateness } from './choose.ts';
import { createMeasure } from './measure.ts';

/** Measures this machine and, on a voter, how the other voters answer. */
interface Probe {
  /** Look again, if it is time. */
  look(view: View, self: string, nowMs: number): Promise<void>;
  /** See `Measure.now`. */
  lateness(others: readonly string[]): Lateness | undefined;
  /** Who of them answered at the last look. */
  answersOf(voters: readonly string[]): AgreementFacts['voters'];
  close(): void;
}

/** The disk and the other voters are measured on voters only: their pace affects all nodes, a client's only itself. */
const VOTER_PROBE_MS = 10_000;
const CLIENT_PROBE_MS = 60_000;
const FIRST_PROBES_MS = 4_000;

export function createProbe(client: Pick<EtcdClient, 'status'>, folder: string): Probe {
  const measure = createMeasure(folder);
  let probedMs = Number.NEGATIVE_INFINITY;
  let answering: ReadonlySet<string> = new Set();

  /** @returns whether it answers, and has a leader */
  const ask = async (id: string, url: string | undefined): Promise<boolean> => {
    const startMs = clock.monotonicMs();
    const status =
      url === undefined
        ? undefined
        : await client.status(url).catch((error: unknown) => expected(error, 'etcd.'));
    measure.noteRoundTrip(id, status && clock.monotonicMs() - startMs);
    return status !== undefined && status.leader !== '0';
  };

  return {
    async look(view, self, nowMs) {
      const { place = 'none', voters = [], endpoints = [] } = view.get('consensus') ?? {};
      const hasTurn = view.get('registry')?.timers?.turn === self;
      const apartMs = place === 'client' ? CLIENT_PROBE_MS : VOTER_PROBE_MS;
      if (!hasTurn && nowMs - probedMs < (measure.lacksProbes() ? FIRST_PROBES_MS : apartMs)) return;
      probedMs = nowMs;
      const peers = view.get('mesh')?.peers ?? [];
      const urlOf = (id: string) => {
        const address = peers.find((peer) => peer.id === id)?.address;
        return endpoints.find((endpoint) => endpoint.startsWith(`https://${address}:`));
      };
      const others = voters.filter((id) => id !== self);
      const asked = others.map((id) => ask(id, place === 'client' ? undefined : urlOf(id)));
      const [answers] = await Promise.all([Promise.all(asked), measure.probeDisk()]);
      answering = new Set([self, ...others.filter((_, index) => answers[index])]);
    },
    lateness: (others) => measure.now(others),
    answersOf: (voters) => voters.map((id) => ({ id, answers: answering.has(id) })),
    close: measure.close,
  };
}
