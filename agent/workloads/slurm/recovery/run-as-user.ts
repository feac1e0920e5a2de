/**
 * Runs a program as a user, in a transient unit: the agent cannot change its own user. Whatever the user wrote travels
 * on standard input, so that neither systemd nor the journal nor the list of processes gets any of it. Pure.
 */
import { bytesOf } from '../raw-text.ts';

export interface UserRun {
  readonly user: number;
  readonly group: number;
  /** Octal. */
  readonly umask: string;
  /** `NAME=value`: all that the program gets. */
  readonly environment: readonly string[];
  /** The first word is an absolute path. */
  readonly argv: readonly string[];
  /** Comes from a pipe of the user's own, so that the program can open it as /dev/stdin. */
  readonly input: Uint8Array;
  /** The user can stall a process of their own: systemd kills it after this time. */
  readonly limitSeconds: number;
}

const PERL = ['/usr/bin/perl', '-'] as const;

/** Perl is essential on every base, and sets an environment without naming it in arguments. Its data follows it. */
const LAUNCHER = String.raw`binmode STDIN; $/ = "\0"; $SIG{PIPE} = sub {};
sub words { my $count = <STDIN>; map { chomp(my $word = <STDIN>); $word } 1 .. 0 + $count }
umask oct((words())[0]);
%ENV = map { /^([^=]+)=(.*)\z/s } words();
my @argv = words();
open(my $program, "|-", @argv) or die "cannot start $argv[0]: $!\n";
undef $/; print $program scalar <STDIN>; close $program;
exit($? & 127 ? 128 + ($? & 127) : $? >> 8);
__END__
`;

interface Command {
  readonly argv: readonly [string, ...string[]];
  readonly input: Buffer;
}

/** The command that the agent runs, and its standard input. Exit code and output are those of the program. */
export function asUser(run: UserRun): Command {
  return { argv: [...unitFor(run), ...PERL], input: inputOf(run) };
}

/** The same for a process that is the user's already. timeout(1) kills all that the program has started. */
export function asSelf(run: UserRun): Command {
  return { argv: ['/usr/bin/timeout', '-s', 'KILL', `${run.limitSeconds}`, ...PERL], input: inputOf(run) };
}

/** The words before a program that is to run as a user, with the standard input and output of the caller. */
export function unitFor(run: Pick<UserRun, 'user' | 'group' | 'limitSeconds'>): [string, ...string[]] {
  const properties = [
    `RuntimeMaxSec=${run.limitSeconds}`,
    'KillSignal=SIGKILL',
    'NoNewPrivileges=yes',
    // The user's LD_LIBRARY_PATH may name a home directory whose server has died with the controller.
    'ProtectHome=yes',
  ];
  return [
    '/usr/bin/systemd-run',
    ...['--quiet', '--pipe', '--wait', '--collect', '--description=Cluster-OS job submission'],
    ...[`--uid=${run.user}`, `--gid=${run.group}`],
    ...properties.map((property) => `--property=${property}`),
    '--',
  ];
}

function inputOf(run: UserRun): Buffer {
  const lists = [[run.umask], run.environment, run.argv].flatMap((words) => [words.length, ...words]);
  return Buffer.concat([bytesOf(LAUNCHER + lists.map((word) => `${word}\0`).join('')), run.input]);
}
