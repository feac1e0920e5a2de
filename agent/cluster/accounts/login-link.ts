import { createHash, randomBytes } from 'node:crypto';
import { asHost } from '../../../settings/ip-address.ts';
import { lanDomain } from '../../base/config/expose.ts';
import type { Settings } from '../../base/config/settings.ts';
import { AgentError } from '../../base/errors.ts';

/** By this the hub tells it from a password: image-layers/jupyterhub/files/usr/lib/clusteros/notebooks/clusteros_logins.py. */
const PREFIX = 'clusteros-link-';

/** The secret of a link, and the digest that the cluster keeps of it. */
export function newLinkSecret(): { readonly secret: string; readonly digest: string } {
  const secret = PREFIX + randomBytes(16).toString('hex');
  return { secret, digest: createHash('sha256').update(secret).digest('hex') };
}

/** Where browsers log in to the notebooks. Pure. @throws AgentError `account.no-notebooks` */
export function loginPageOf(settings: Pick<Settings, 'expose' | 'cluster'> | undefined): string {
  if (settings?.expose.jupyter === undefined) {
    throw new AgentError({
      code: 'account.no-notebooks',
      exit: 'usage',
      message: 'cannot create a login link: this node exposes no notebooks',
      fix: 'build the image with layers: {jupyterhub: true} and node: {expose: {jupyter: 443}}',
    });
  }
  const { address = lanDomain(settings), jupyter: port } = settings.expose;
  return `https://${asHost(address)}${port === 443 ? '' : `:${port}`}/hub/login`;
}
