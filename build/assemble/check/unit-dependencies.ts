/**
 * What a unit starts and how it is ordered: what its files say, and what systemd adds ("Automatic Dependencies" in
 * systemd.service(5), .socket(5), .timer(5), .path(5), .mount(5), .automount(5), .swap(5) and .exec(5)). Where versions
 * of systemd differ, it has only what all of them add. Pure.
 */
import { partsOf, type UnitSetting } from './unit-files.ts';

export interface Dependency {
  readonly kind: 'wants' | 'requires' | 'after' | 'before';
  readonly unit: string;
  /** The setting and its file, or the rule of systemd. */
  readonly reason: string;
}

const KINDS: Readonly<Record<string, Dependency['kind']>> = {
  'Unit.Wants': 'wants',
  'Unit.Requires': 'requires',
  'Unit.BindsTo': 'requires',
  'Unit.Upholds': 'wants',
  'Unit.After': 'after',
  'Unit.Before': 'before',
};
const YES = /^(1|y|yes|t|true|on)$/i;
const NO = /^(0|n|no|f|false|off)$/i;
const NETWORK_TYPE =
  /^(fuse\.)?(afs|ceph|cifs|davfs|gfs2?|glusterfs|lustre|ncp(fs)?|nfs4?|ocfs2|orangefs|pvfs2|smb(3|fs)|sshfs)$/;
/** Mounted before systemd starts, or by the kernel's rules: they get no default dependencies. */
const EXTRINSIC = /^(-|usr|etc|(proc|sys|dev|run-initramfs|run-credentials)(-.*)?)$/;

type Added = readonly (readonly [Dependency['kind'], string])[];
/** The last value of a setting. */
type Setting = (key: string) => string;

export function dependenciesOf(name: string, settings: readonly UnitSetting[]): Dependency[] {
  const setting: Setting = (key) => settings.findLast((it) => it.key === key)?.value ?? '';
  const written = settings.flatMap(({ key, value, file }) => {
    const kind = KINDS[key];
    const reason = `${key.slice('Unit.'.length)}= in ${file}`;
    return kind === undefined ? [] : value.split(/\s+/).map((unit) => ({ kind, unit, reason }));
  });
  const added = (pairs: Added, reason: string) => pairs.map(([kind, unit]) => ({ kind, unit, reason }));
  return [
    ...written,
    ...added(implicit(name, setting), `implicit dependency of ${name}`),
    ...added(hasDefaults(settings) ? defaults(name, setting) : [], `default dependency of ${name}`),
  ]
    .filter(({ unit }) => unit !== '')
    .map((dependency) => ({ ...dependency, unit: expanded(dependency.unit, name) }));
}

export function hasDefaults(settings: readonly UnitSetting[]): boolean {
  const valid = ({ key, value }: UnitSetting) =>
    key === 'Unit.DefaultDependencies' && (YES.test(value) || NO.test(value));
  return !NO.test(settings.findLast(valid)?.value ?? 'yes');
}

function defaults(name: string, setting: Setting): Added {
  const { stem, type } = partsOf(name);
  switch (type) {
    case 'service':
      return [...after('requires', 'sysinit.target'), ['after', 'basic.target']];
    case 'socket':
    case 'path':
      return [...after('requires', 'sysinit.target'), ['before', `${type}s.target`]];
    case 'timer': {
      const clock = setting('Timer.OnCalendar') === '' ? [] : ['time-set.target', 'time-sync.target'];
      return [
        ...after('requires', 'sysinit.target'),
        ['before', 'timers.target'],
        ...clock.map((unit) => ['after', unit] as const),
      ];
    }
    case 'mount':
      return EXTRINSIC.test(stem) ? [] : ofMount(setting);
    case 'automount':
      return [
        ['after', 'local-fs-pre.target'],
        ['before', 'local-fs.target'],
      ];
    default:
      return [];
  }
}

function ofMount(setting: Setting): Added {
  const options = setting('Mount.Options').split(',');
  if (options.includes('x-initrd.mount')) return [];
  const isRemote = options.includes('_netdev') || NETWORK_TYPE.test(setting('Mount.Type'));
  const group = isRemote ? 'remote-fs' : 'local-fs';
  const isAwaited = !options.some((option) => /^(nofail|x-systemd\.(wanted|required)-by=.*)$/.test(option));
  const network: Added = [['after', 'network.target'], ...after('wants', 'network-online.target')];
  return [
    ['after', `${group}-pre.target`],
    ...(isAwaited ? [['before', `${group}.target`] as const] : []),
    ...(isRemote ? network : []),
  ];
}

function implicit(name: string, setting: Setting): Added {
  const { stem, type } = partsOf(name);
  switch (type) {
    case 'service':
      return ofService(setting);
    case 'socket':
      return YES.test(setting('Socket.Accept'))
        ? []
        : [['before', setting('Socket.Service') || `${stem}.service`]];
    case 'timer':
    case 'path':
      return [['before', setting('Timer.Unit') || setting('Path.Unit') || `${stem}.service`]];
    case 'automount':
      return [['before', `${stem}.mount`]];
    default:
      return [];
  }
}

function ofService(setting: Setting): Added {
  const of = (key: string) => setting(`Service.${key}`);
  const isOnBus = of('Type') === 'dbus' || (of('Type') === '' && of('BusName') !== '');
  const logs = ['Input', 'Output', 'Error'].every((stream) => of(`Standard${stream}`) === '');
  const writes = ['State', 'Cache', 'Logs'].some((kind) => of(`${kind}Directory`) !== '');
  const hasTmp = YES.test(of('PrivateTmp')) && !YES.test(of('DynamicUser'));
  return [
    ...of('Sockets')
      .split(/\s+/)
      .flatMap((socket) => after('wants', socket)),
    ...(isOnBus ? after('requires', 'dbus.socket') : []),
    ...(logs ? [['after', 'systemd-journald.socket'] as const] : []),
    ...(writes ? [['after', 'systemd-remount-fs.service'] as const] : []),
    ...(hasTmp && !NO.test(setting('Unit.DefaultDependencies'))
      ? [['after', 'systemd-tmpfiles-setup.service'] as const]
      : []),
  ];
}

function after(kind: 'wants' | 'requires', unit: string): Added {
  return [
    [kind, unit],
    ['after', unit],
  ];
}

/** With the specifiers of names; a template stands for the instance of the unit that names it. */
function expanded(unit: string, owner: string): string {
  const { stem, prefix, instance } = partsOf(owner);
  const values: Readonly<Record<string, string | undefined>> = {
    i: instance,
    n: owner,
    N: stem,
    p: prefix,
    j: prefix.split('-').at(-1),
  };
  return unit
    .replace(/%(.)/g, (whole, letter: string) => values[letter] ?? whole)
    .replace(/@(?=\.\w+$)/, () => `@${instance || prefix}`);
}
