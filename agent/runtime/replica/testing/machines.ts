import { KEYS } from '../../../base/records/keys.ts';
import type { EtcdClient, KeyValue } from '../../../cluster/etcd/types.ts';
import type { Random } from '../../../testing/random.ts';
import { createFakeEtcd, type Path } from '../../roles/testing/fake-etcd.ts';
import { createVirtualTime, type Host, newHost, type VirtualTime } from '../../roles/testing/virtual-time.ts';
import { chooseCopies } from '../copies.ts';
import { type Holder, startHolder } from '../holder.ts';
import { epochFrom, fenceOf } from '../position.ts';
import { type Begin, restore } from '../restore.ts';
import type { Link } from '../sender.ts';
import { openStore, type Store } from '../store.ts';
import { createMemoryDisk, type MemoryDisk } from './memory-disk.ts';
import { createMemoryFolder, type MemoryFolder } from './memory-folder.ts';

/** Machines that keep the state of one role, in virtual time, with everything real but disk, network and etcd. */
export interface Machines {
  readonly time: VirtualTime;
  readonly all: readonly Machine[];
  /** An old record comes back with a snapshot of etcd. */
  recover(record: string): void;
  /** Take the role from whoever has it. @returns the new epoch */
  give(machine: Machine): string;
  /** As somebody has it who needs no time to reach it. */
  readonly etcd: Pick<EtcdClient, 'txn' | 'range'>;
  /** The record in etcd. */
  record(): KeyValue | undefined;
}

export interface Machine {
  readonly id: string;
  readonly disk: MemoryDisk;
  readonly folder: MemoryFolder;
  /** To etcd, and to the other machines. */
  readonly path: Path;
  readonly holder: Holder | undefined;
  readonly isUp: boolean;
  /** Its store has the generation that ends there. */
  has(at: string): boolean;
  /** As the agent does before the units start, and then keep what changes. */
  hold(fence: string): Promise<Begin>;
  /** The agent is killed, and the power is cut perhaps. */
  crash(withPower: boolean): void;
  boot(): Promise<void>;
}

const ROLE = 'page';
const ANSWER_MS = 10_000;
const RECORD = '/clusteros/replica/v1/page';
const SILENT = { info: () => {}, warning: () => {} };

export function createMachines(count: number, random: Random): Machines {
  const time = createVirtualTime();
  const etcd = createFakeEtcd(time);
  const ids = Array.from({ length: count }, (_, index) => `${'1'.repeat(40)}${'ABCDEFGHJK'[index]}`);
  const all: (Machine & { readonly store: () => Store | undefined; readonly host: () => Host })[] = [];

  let recoveries = 0;

  const linkTo = (from: Host, own: Path, id: string, epoch: string): Link => {
    const call = <T>(work: (store: Store) => Promise<T>): Promise<T> =>
      new Promise((resolve, reject) => {
        const other = all.find((machine) => machine.id === id);
        time.after(ANSWER_MS, () => reject(new Error('no answer')), from);
        if (other === undefined || own.cut || other.path.cut || own.lost()) return;
        // What is on its way may arrive long after its sender gave it up.
        time.after(own.delay(), () => {
          const store = other.store();
          if (store === undefined) return;
          work(store).then(
            (answer) => !own.cut && !own.lost() && time.after(own.delay(), () => resolve(answer), from),
            (error) => time.after(own.delay(), () => reject(error), from),
          );
        });
      });
    return {
      recent: () => call(async (store) => store.recent()),
      generations: () => call(async (store) => store.generations()),
      put: ({ after, packs }) => call((store) => store.put(epoch, after, packs)),
      next: (after, until) =>
        call(async (store) => (store.has(until) ? store.next(after, until) : undefined)),
      close: () => {},
    };
  };

  for (const id of ids) {
    let host = newHost();
    let store: Store | undefined;
    let holder: Holder | undefined;
    const disk = createMemoryDisk();
    const folder = createMemoryFolder();
    const path: Path = {
      cut: false,
      calm: false,
      delay: () => (!path.calm && random.chance(0.03) ? random.below(15_000) : 1 + random.below(20)),
      lost: () => !path.calm && random.chance(0.02),
    };
    all.push({
      ...{ id, disk, folder, path },
      store: () => store,
      host: () => host,
      get holder() {
        return holder;
      },
      get isUp() {
        return store !== undefined;
      },
      has: (at) => store?.has(at) ?? false,
      async boot() {
        host = newHost();
        store = await openStore(disk);
      },
      crash(withPower) {
        host.gone = true;
        void holder?.end();
        [store, holder] = [undefined, undefined];
        if (!withPower) return;
        disk.cutPower(random.next);
        folder.cutPower();
      },
      async hold(epoch) {
        const own = host;
        const clock = time.on(own, 1);
        const client: Pick<EtcdClient, 'txn' | 'range'> = etcd.client(own, path);
        if (store === undefined) throw new Error('it is off');
        const connect = async (other: string) => linkTo(own, path, other, epoch);
        const others = ids.filter((one) => one !== id);
        const shared = { role: ROLE, me: id, epoch, client, store, connect };
        const signal = new AbortController().signal;
        const begin = await restore({
          ...{ ...shared, folder, signal, log: SILENT, others: () => others, nameOf: (one) => one },
        });
        const isAlive = !own.gone && etcd.values.get(KEYS.role(ROLE))?.createRevision === fenceOf(epoch);
        if (!isAlive) throw new Error('the role went to another node');
        holder = startHolder({
          ...{ ...shared, begin, time: clock, source: folder.source(clock.nowMs) },
          choose: (current, troubled) =>
            chooseCopies({ role: ROLE, eligible: others, voters: ids, current, troubled }),
          facts: async () => ({ counter: folder.files.get('counter') ?? '0' }),
          isoNow: () => new Date(clock.nowMs()).toISOString(),
        });
        return begin;
      },
    });
  }

  return {
    time,
    all,
    etcd: {
      txn: async (txn) => etcd.apply(txn),
      range: async (key) => {
        const kv = etcd.values.get(key);
        return { kvs: kv === undefined ? [] : [kv], revision: '0', more: false };
      },
    },
    record: () => etcd.values.get(RECORD),
    recover(value) {
      recoveries += 1;
      etcd.apply({ compare: [], success: [{ kind: 'put', key: RECORD, value }] });
    },
    give({ id }) {
      const key = KEYS.role(ROLE);
      etcd.apply({ compare: [], success: [{ kind: 'delete', key }] });
      const put = { kind: 'put', key, value: JSON.stringify({ id }) } as const;
      return epochFrom(etcd.apply({ compare: [], success: [put] }).revision, recoveries);
    },
  };
}
