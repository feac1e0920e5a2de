/** Workers lack the authority of a closed cluster: core nodes sign for them, and show its certificate. */
import * as z from 'zod';
import { lanDomain } from '../../base/config/expose.ts';
import { AgentError } from '../../base/errors.ts';
import { clock } from '../../base/host.ts';
import { lanAuthorityCertificate } from '../../cluster/consensus/certificates/lan-authority.ts';
import { callCore } from '../../cluster/discovery/call-core.ts';
import { keysInUse } from '../../node/identity/key-uses.ts';
import { fingerprint } from '../../node/identity/keys.ts';
import { defineOperation } from '../../runtime/contract/operation.ts';
import type { Service, ServiceContext } from '../../runtime/contract/service.ts';
import { AUTHORITY, lanAuthorityOf, SIGN, subjectOf } from './authority.ts';
import { currentCertificate } from './certificate.ts';

const question = z.object({ fingerprint: z.string().max(8).optional() });
const certificateView = z.object({ certificate: z.string() });

export const showAuthority = defineOperation({
  method: 'GET',
  path: '/v1/ca',
  summary: 'show the certificate of the LAN authority, as a core node has it',
  response: certificateView,
  async handle(context: ServiceContext) {
    if (!context.get('consensus')?.isRelayed) return ownAuthority(context);
    return certificateView.parse(await callCore(context.channel, context, AUTHORITY, {}));
  },
});

export const gatewayService: Service = {
  operations: [showAuthority],
  start(context) {
    context.channel.handle(AUTHORITY, async () => ownAuthority(context));
    // Its names and addresses are those of its card, whatever it asks for.
    context.channel.handle(SIGN, async ({ card }, body) => {
      const { authority, settings } = signerIn(context, question.parse(body).fingerprint);
      return card && currentCertificate(undefined, authority, subjectOf(settings, card), clock.wallClock());
    });
    return {};
  },
};

function ownAuthority(context: ServiceContext): z.infer<typeof certificateView> {
  const { authority, settings } = signerIn(context);
  return { certificate: lanAuthorityCertificate(authority, [lanDomain(settings)]) };
}

/** @param wanted fingerprint of the cluster key; the one in force when absent */
function signerIn({ get }: ServiceContext, wanted?: string) {
  const [held, settings] = [get('clusterKey'), get('facts')?.settings.settings];
  const key = held && keysInUse(held).find((it) => wanted === undefined || fingerprint(it) === wanted);
  const authority = key && lanAuthorityOf(held, key);
  if (authority !== undefined && settings !== undefined) return { authority, settings };
  throw new AgentError({
    code: 'gateway.no-authority',
    exit: 'notDone',
    message: 'this node does not have the authority yet',
    fix: 'retry',
  });
}
