import type { Machine } from './machine.ts';

/** A machine that accepts connections and then says nothing is given up after this many seconds. */
const CONNECT_SECONDS = 10;
/** A connection without an answer for this long is lost: three questions. */
const SILENCE_SECONDS = 15;

/**
 * The configuration of ssh(1) for one machine, ssh_config(5): the first value of each setting counts, so the operator's
 * own configuration adds what the inventory leaves open. It is a file, and not options, since jump hosts get no options.
 * Pure.
 */
export function sshConfig(
  machine: Machine,
  {
    knownHosts,
    homeFolder,
    workFolder,
  }: Readonly<Record<'knownHosts' | 'homeFolder' | 'workFolder', string>>,
): string {
  const { host, port, user, key, jump } = machine;
  return `${[
    `Host ${host}`,
    ...indented({
      Port: machine.isPortOpen ? undefined : port,
      User: user,
      ProxyJump: jump,
      HostKeyAlias: hostKeyAlias(machine),
    }),
    ...indented(keyLines(key)),
    ...(jump === undefined ? [] : jumpLines(jumpHostOf(jump), key, workFolder)),
    'Host *',
    ...indented({ ...ALWAYS, UserKnownHostsFile: quoted(knownHosts) }),
    `  Include ${quoted(`${homeFolder}/.ssh/config`)}`,
    '  Include /etc/ssh/ssh_config',
  ].join('\n')}\n`;
}

const ALWAYS = {
  BatchMode: 'yes',
  ConnectTimeout: CONNECT_SECONDS,
  ServerAliveInterval: SILENCE_SECONDS / 3,
  ServerAliveCountMax: 3,
  // A host key is pinned when it is first seen, and never replaced.
  StrictHostKeyChecking: 'accept-new',
  GlobalKnownHostsFile: 'none',
  HashKnownHosts: 'no',
  UpdateHostKeys: 'no',
  CheckHostIP: 'no',
  VerifyHostKeyDNS: 'no',
  LogLevel: 'ERROR',
  // What an operator's own configuration may ask for, and no program can use.
  ClearAllForwardings: 'yes',
  ControlMaster: 'no',
  ControlPath: 'none',
  ForwardAgent: 'no',
  PermitLocalCommand: 'no',
  RemoteCommand: 'none',
  RequestTTY: 'no',
} as const;

/** Under which name a host key is stored. Private addresses are others behind another jump host. */
export function hostKeyAlias({ host, port, jump }: Machine): string | undefined {
  return jump === undefined ? undefined : `${host}:${port}-through-${jumpHostOf(jump)}`;
}

/** It takes the key of the machines behind it, which share one connection. */
function jumpLines(host: string, key: string | undefined, workFolder: string): string[] {
  return [`Host ${host}`, ...indented({ ...keyLines(key), ControlPath: controlPath(workFolder, '%C') })];
}

/** The socket of a shared connection; undefined when the path of the folder is too long for one. */
export function controlPath(folder: string, name: string): string | undefined {
  const pattern = `${folder}/${name}`;
  return pattern.length + DIGEST_BYTES < LONGEST_SOCKET ? pattern : undefined;
}

/** unix(7); ssh first makes the socket under a longer name. */
const LONGEST_SOCKET = 108;
const DIGEST_BYTES = 60;

function keyLines(key: string | undefined) {
  return key === undefined ? {} : { IdentityFile: quoted(key), IdentitiesOnly: 'yes' };
}

/** Of `user@host:port`. */
export function jumpHostOf(jump: string): string {
  return jump.replace(/^.*@/, '').replace(/:\d+$/, '').replace(/[[\]]/g, '');
}

function indented(settings: Readonly<Record<string, string | number | undefined>>): string[] {
  return Object.entries(settings).flatMap(([name, value]) =>
    value === undefined ? [] : [`  ${name} ${value}`],
  );
}

/** ssh replaces %h and others in paths. */
function quoted(path: string): string {
  return `"${path.replaceAll('%', '%%')}"`;
}
