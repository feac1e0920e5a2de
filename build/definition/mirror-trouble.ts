/** Why a mirror that answers cannot be used, and the command that gets past it. Pure, but for the command line. */
import { OperatorError } from '../errors.ts';
import { commandAgain } from '../host/command-again.ts';
import { pasteable } from '../host.ts';
import { BASES } from './bases.ts';
import type { AptSources } from './plan.ts';

const SET_CLOCK = 'sudo timedatectl set-ntp true';

/**
 * What apt has against the dates or the signature of a Release file; undefined when it failed for another reason.
 *
 * @param said the output of apt, with that of gpgv or sqv
 * @param words the command line, after the name of the command
 */
export function releaseTrouble(
  apt: AptSources,
  said: string,
  now: Date,
  words?: readonly string[],
): OperatorError | undefined {
  const clock = `this machine's clock shows ${now.toISOString().slice(0, 16).replace('T', ' ')} UTC`;
  const trouble = (code: string, message: string, fix: string) =>
    new OperatorError({
      code,
      exit: 'network',
      message,
      evidence: `${said}\nthe mirror was set by ${apt.mirrorSetBy}`,
      fix,
    });
  if (/Release file for \S+ is not valid yet|\bNot live until\b/i.test(said)) {
    return trouble(
      'mirror.not-yet-valid',
      `the mirror's Release file is not valid yet: ${clock}, which is before its date`,
      `set the clock: ${SET_CLOCK}`,
    );
  }
  const [, expired] = /Release file for (\S+) is expired/.exec(said) ?? [];
  if (expired !== undefined) {
    return trouble(
      'mirror.expired',
      `the mirror's Release file has expired: the mirror is out of date, or the clock is ahead (${clock})`,
      `if the clock is wrong, set it (${SET_CLOCK}); otherwise ${wayPast(apt, expired, words)}`,
    );
  }
  const renew = `sudo apt-get update && sudo apt-get install ${apt.keyringPackage}`;
  const isOwnKeyring = baseOf(apt)?.keyring !== apt.keyring;
  if (/EXPKEYSIG|KEYEXPIRED|\bExpired on\b/.test(said)) {
    const fix = isOwnKeyring
      ? `add the archive's current key to ${pasteable([apt.keyring])}`
      : `update the keyring: ${renew}`;
    return trouble(
      'mirror.signature',
      `the key that signed the archive has expired in ${apt.keyring}, or the clock is ahead (${clock})`,
      `if the clock is wrong, set it (${SET_CLOCK}); otherwise ${fix}`,
    );
  }
  if (!/NO_PUBKEY|not signed|BADSIG/.test(said)) return undefined;
  return trouble(
    'mirror.signature',
    `the archive's signature is not trusted by ${apt.keyring}`,
    isOwnKeyring
      ? 'set base.keyring and base.mirror to a matching pair'
      : `set base.keyring if the mirror signs with its own key; otherwise update the keyring: ${renew}`,
  );
}

/** How to build without the mirror of this address: a clause that ends with the command or the setting. */
export function wayPast(apt: AptSources, url: string, words?: readonly string[]): string {
  const base = baseOf(apt);
  if (base === undefined) return 'choose another mirror: --mirror URL, or base.mirror in the definition';
  if ([base.mirror, base.securityMirror].some((official) => url.startsWith(`${official}/`))) {
    return (
      `check the proxy, if any; if ${base.name} has reached end of life, set a newer base or base.snapshot in the ` +
      'definition'
    );
  }
  if (url.includes(`/dists/${base.suite}-security/`)) {
    return `set base.security_mirror in the definition, such as ${base.securityMirror}`;
  }
  const again = commandAgain({ '--mirror': base.mirror }, words);
  return `choose another mirror (--mirror URL, or base.mirror in the definition): ${again}`;
}

function baseOf({ suites }: AptSources) {
  return Object.values(BASES).find((base) => suites.some(({ suite }) => suite === base.suite));
}
