import { X509Certificate } from 'node:crypto';
import { lanDomain } from '../../base/config/expose.ts';
import { DEFAULT_SETTINGS } from '../../base/config/settings.ts';
import { loadHeldKeys } from '../../cluster/cluster-key/rotation-store.ts';
import { lanAuthorityCertificate } from '../../cluster/consensus/certificates/lan-authority.ts';
import { type Context, call, type Options, printResult } from '../../interface/cli/context.ts';
import { obtainInfo } from '../../interface/cli/info.ts';
import { heldKey } from '../../interface/cli/key.ts';
import { keyInForce } from '../../node/identity/key-uses.ts';
import { lanAuthorityOf } from './authority.ts';
import { showAuthority } from './service.ts';

/**
 * Print the certificate by which browsers know the cluster. It is the same on every node; a worker asks a core node. The
 * fingerprint goes to stderr, so that stdout can become a file.
 *
 * @throws AgentError `key.none`, `key.root`
 */
export async function caShow(context: Context, options: Options): Promise<void> {
  const held = await heldKey('node-agent ca show', () => loadHeldKeys(context.paths.state));
  const authority = lanAuthorityOf(held, keyInForce(held));
  const { settings = DEFAULT_SETTINGS } = await obtainInfo(context);
  const certificate =
    authority === undefined
      ? (await call(context, showAuthority)).certificate
      : lanAuthorityCertificate(authority, [lanDomain(settings)]);
  const { fingerprint256 } = new X509Certificate(certificate);
  if (!options.json) context.print('stderr', `SHA-256 fingerprint: ${fingerprint256}\n`);
  printResult(context, options, { certificate, fingerprint: fingerprint256 }, (it) => it.certificate);
}
