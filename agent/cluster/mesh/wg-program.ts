/**
 * Runs wg(8) with nothing but pipes. From Ubuntu 25.04 on, AppArmor lets it open no file outside /etc/wireguard, also in
 * a container, and the agent may not write there. AppArmor does not mediate pipes, which wg-quick uses too. Node gives
 * its children sockets: /dev/stdin cannot open those, and the profile has no rule for them.
 */
import { programs } from '../../base/host.ts';
import { missing } from './interface.ts';

const WG_MS = 10_000;
/**
 * wg takes the place of the shell, so that a time limit ends wg itself. The readers do not depend on the PATH: without
 * them the shell would die of SIGPIPE while it reports a missing wg.
 */
const THROUGH_PIPES = 'exec wg "$@" < <(exec /bin/cat) 2> >(exec /bin/cat >&2) > >(exec /bin/cat)';
/** The shell's exit codes for a program that it may not execute, or does not find. */
const NOT_STARTED = [126, 127];

/** @param options `input` is what wg reads from /dev/stdin @throws AgentError `mesh.missing`, `program.` */
export async function wg(
  words: readonly string[],
  options: Pick<programs.RunOptions, 'input' | 'signal' | 'environment'>,
): Promise<programs.Ended> {
  // With a socket as its input, bash takes itself for a remote shell and reads the profiles.
  const shell = ['/bin/bash', '--norc', '-c', THROUGH_PIPES, 'wg'] as const;
  const ended = await programs.run([...shell, ...words], { ...options, timeoutMs: WG_MS });
  if (NOT_STARTED.includes(ended.code)) throw missing('wg', 'wireguard-tools', new Error(ended.stderr));
  return ended;
}
