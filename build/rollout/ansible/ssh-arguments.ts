/** What the arguments for ssh(1) in an Ansible inventory mean for rollout. Pure. */
import { wordsOf } from './words.ts';

/** Options that change neither the machine nor the account; rollout has its own values for them. */
const HARMLESS =
  /^(StrictHostKeyChecking|(User|Global)KnownHostsFile|CheckHostIP|Control(Master|Path|Persist)|ServerAlive(Interval|CountMax)|ConnectTimeout|ConnectionAttempts|TCPKeepAlive|Compression|Forward(Agent|X11)|LogLevel|IdentitiesOnly|BatchMode|PreferredAuthentications|(Password|Pubkey|KbdInteractive|GSSAPI)Authentication)$/i;

interface Meaning {
  readonly jump?: string | undefined;
  /** Whether options are left out. */
  readonly ignored: boolean;
}

/** Or, of an argument that rollout cannot follow, its name without its value. */
export function readSshArguments(text: string): Meaning | string {
  const words = wordsOf(text.replaceAll('\n', ' '));
  if (words === undefined) return 'an unclosed quote';
  let jump: string | undefined;
  let ignored = false;
  for (let word = words.shift(); word !== undefined; word = words.shift()) {
    const [, flag, joined] = /^-([oJ])(.*)$/s.exec(word) ?? [];
    const argument = flag === undefined ? '' : joined || (words.shift() ?? '');
    const [, name = '', value = ''] =
      flag === 'J' ? ['', 'ProxyJump', argument] : (/^(\w{1,40})[= ]\s*(.*)$/s.exec(argument) ?? []);
    const way = /^ProxyCommand$/i.test(name)
      ? jumpOfCommand(value)
      : /^ProxyJump$/i.test(name)
        ? value
        : undefined;
    // As for ssh, the first one counts.
    if (way !== undefined) jump ??= way;
    else if (HARMLESS.test(name) || /^-[ACqtTvx]+$/.test(word)) ignored = true;
    else return name || (/^-\w/.exec(word)?.[0] ?? 'an argument');
  }
  return { jump: jump === 'none' ? undefined : jump, ignored };
}

/** Of `ssh -W %h:%p -q user@gate`, the older way to write a jump host. */
function jumpOfCommand(command: string): string | undefined {
  if (command === 'none') return command;
  const [program, ...words] = wordsOf(command) ?? [];
  const line = ` ${words.join(' ')} `;
  const port = / -p ?(\d+) /.exec(line)?.[1];
  const rest = line.replace(/ -q?W ?\[?%h\]?:%p(?= )| -q(?= )| -p ?\d+(?= )/g, '').trim();
  if (program !== 'ssh' || !line.includes('%p') || !/^[\w.@-]+$/.test(rest)) return undefined;
  return port === undefined ? rest : `${rest}:${port}`;
}
