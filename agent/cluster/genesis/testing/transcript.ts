import type { Durable } from '../durable.ts';
import type { GenesisStep } from '../genesis.ts';
import type { Machine, SimulatedNetwork } from './simulated-network.ts';

/** What happens on simulated machines, to be read by people and compared with a golden file. */
export interface Transcript {
  /** Let virtual ms pass, and note each change on the disk of a machine, and each new reason to wait. */
  run(ms: number): Promise<void>;
  /** Note what the test itself does. */
  note(what: string): void;
  text(): string;
}

const LOOK_MS = 10;

/** Machines are called n1, n2 and so on in the order of their ids; clusters A, B in the order of their founding. */
export function transcribe(network: SimulatedNetwork): Transcript {
  const lines: string[] = [];
  const clusters: string[] = [];
  const before = new Map<Machine, { disk: Durable; waits: string | undefined }>();
  const nameOf = (id: string) => `n${network.machines.findIndex((machine) => machine.id === id) + 1}`;
  const letterOf = (uuid: string) => {
    if (!clusters.includes(uuid)) clusters.push(uuid);
    return String.fromCharCode(0x41 + clusters.indexOf(uuid));
  };
  const write = (who: string, what: string) =>
    lines.push(`${(network.nowMs() / 1000).toFixed(2).padStart(7)} s  ${who}  ${what}`);

  function look(machine: Machine): void {
    const { disk, view } = machine;
    const { disk: old, waits: waited } = before.get(machine) ?? { disk: {}, waits: undefined };
    const say = (what: string) => write(nameOf(machine.id), what);
    const { promise, genesis, confirmed, crowd } = disk;
    if (crowd !== undefined && crowd !== old.crowd) say(`notes that it knows ${crowd} machines`);
    if (promise !== undefined && promise.uuid !== old.promise?.uuid) {
      const own = promise.founder === machine.id;
      const what = own ? 'proposes itself' : `promises ${nameOf(promise.founder)}`;
      say(`${what} for round ${promise.round}`);
    }
    if (genesis !== undefined && genesis.uuid !== old.genesis?.uuid) {
      const left = old.genesis === undefined ? '' : `leaves cluster ${letterOf(old.genesis.uuid)} and `;
      const founds = genesis.founder === machine.id && !disk.started;
      say(`${left}${founds ? 'founds' : 'accepts'} cluster ${letterOf(genesis.uuid)}`);
    }
    if (genesis !== undefined && confirmed && !(old.confirmed && genesis.uuid === old.genesis?.uuid))
      say(`holds cluster ${letterOf(genesis.uuid)} for confirmed`);
    const conflicts = view?.twoClusters.kind === 'conflict' ? view.twoClusters.others : [];
    const rivals = conflicts.map((other) => letterOf(other.genesis.uuid)).join(', ');
    const waits = rivals ? `reports a conflict with cluster ${rivals}` : view && reasonOf(view.step, nameOf);
    if (waits !== undefined && waits !== waited) say(waits);
    before.set(machine, { disk, waits });
  }

  return {
    async run(ms) {
      for (const end = network.nowMs() + ms; network.nowMs() < end; ) {
        await network.run(LOOK_MS);
        for (const machine of network.machines) look(machine);
      }
    },
    note: (what) => write('--', what),
    text: () => `${lines.join('\n')}\n`,
  };
}

function reasonOf(step: GenesisStep, nameOf: (id: string) => string): string | undefined {
  if (step.kind !== 'wait') return undefined;
  if (step.for === 'machines') return `waits for machines: sees ${step.seen}, needs ${step.needed}`;
  if (step.for === 'expect') return `waits: ${step.known} machines are more than expected`;
  if (step.for === 'founder' && step.founder) return `waits for ${nameOf(step.founder)} to found a cluster`;
  return step.for === 'join' ? 'waits for a machine to join' : 'waits for more machines to appear';
}
