/** The changes that fit the records of a backup to other machines. Keys that are not named here stay. Pure. */
import { VOLUME } from '../../../base/config/home.ts';
import { STORAGE } from '../../../base/config/storage.ts';
import { KEYS, PREFIX, QUIET_ACKS, STATES } from '../../../base/records/keys.ts';
import { parseValue } from '../../../base/records/records.ts';
import type { Op } from '../../../cluster/etcd/types.ts';
import { epochFrom } from '../../../runtime/replica/position.ts';
import { recordKey } from '../../../runtime/replica/record.ts';
import { type HomeRecord, homeRecord } from '../../home/move.ts';
import { placeIn } from '../../home/place.ts';
import { SERVER, type Seats } from '../../k3s/seats.ts';
import { HEALTH, RECORD } from '../../storage/record.ts';
import type { Manifest } from '../manifest.ts';
import { type Progress, progressSchema } from '../progress.ts';
import { RESTORE_LOCK, type Site } from './operations.ts';

/** Records of the lost machines, and of what was under way among them. */
const OF_MACHINES = [
  ...['nodes/', 'addresses/', 'names/', 'labels/', 'leaving/', 'lost/', 'waiting/', 'timers/'],
  ...['roles/', 'reports/', 'moves/', 'receipts/', 'tokens/', 'token-lives/', 'token-uses/'],
  ...['rotation', 'core-sealed/', 'admission/lock-out', 'kept/upgrade'],
];

/** @param values of the backup, by key. @returns changes to apply in this order */
export function rewriteFor(
  site: Site,
  manifest: Manifest,
  values: ReadonlyMap<string, string>,
  seats: Seats | undefined,
): Op[] {
  const { founder, ancestors = [] } = site.genesis;
  const put = (key: string, value: unknown): Op => ({ kind: 'put', key, value: JSON.stringify(value) });
  const namesakes = new Map(Object.entries(manifest.nodes).map(([name, id]) => [id, site.nodes[name]]));
  const labels = [...namesakes].flatMap(([before, now]): Op[] => {
    const value = values.get(KEYS.labels(before));
    return now === undefined || value === undefined ? [] : [{ kind: 'put', key: KEYS.labels(now), value }];
  });
  // In the new cluster's epoch the next holder takes exactly this generation, not the newest that some node has.
  const epoch = epochFrom('0', ancestors.length);
  const home = parseValue(homeRecord, values.get(KEYS.kept('home')) ?? '');
  const homeBackups = parseValue(progressSchema, values.get(KEYS.kept('backup-homes')) ?? '');
  const { nextAccountId = 0 } = site;
  return [
    ...[...OF_MACHINES.map((name) => PREFIX + name), STATES, QUIET_ACKS].map(
      (key): Op => ({ kind: 'delete', key, prefix: true }),
    ),
    // Monitors of the storage that have survived publish its records again.
    ...[
      RESTORE_LOCK,
      ...[SERVER, RECORD, HEALTH].map((name) => KEYS.kept(name)),
      ...Object.values(site.nodes).map(KEYS.evicted),
    ].map((key): Op => ({ kind: 'delete', key })),
    ...labels,
    ...Object.entries(manifest.states).map(([role, record]) =>
      put(recordKey(role), { ...record, epoch, copies: [founder], older: undefined }),
    ),
    ...(seats ? [put(KEYS.kept(SERVER), seats)] : []),
    ...(home ? [put(KEYS.kept('home'), homeFor(site, home, namesakes))] : []),
    // Files of the replaced cluster's accounts stay on the disks.
    ...(nextAccountId > Number(values.get(KEYS.nextAccountId) ?? 0)
      ? [put(KEYS.nextAccountId, nextAccountId)]
      : []),
    put(KEYS.kept('backup'), {
      last: { at: Date.parse(manifest.takenAt), place: 'restored' },
    } satisfies Progress),
    put(KEYS.kept('backup-homes'), {
      last: homeBackups?.last,
      paused: manifest.servedHomes,
      holdsJobs: manifest.servedHomes,
      volumes: homeBackups?.volumes && 'paused',
    } satisfies Progress),
  ];
}

function homeFor(
  { homes, mountsStorage, genesis }: Site,
  record: HomeRecord,
  namesakes: ReadonlyMap<string, string | undefined>,
): HomeRecord {
  const before = placeIn(record);
  if (before === undefined) return {};
  if (before === STORAGE && mountsStorage) return { chosen: STORAGE };
  if (homes === VOLUME) return { chosen: VOLUME };
  const now = namesakes.get(before) ?? homes ?? genesis.founder;
  return record.chosen === undefined ? { server: now } : { chosen: now };
}
