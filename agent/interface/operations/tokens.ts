import { randomBytes } from 'node:crypto';
import * as z from 'zod';
import { createdToken, tokenRequest, tokenView } from '../../cluster/admission/requests.ts';
import { createTokenStore, type TokenStore } from '../../cluster/admission/token-store.ts';
import { doneSchema } from '../../cluster/engine/done.ts';
import { defineOperation } from '../../runtime/contract/operation.ts';
import type { CoreContext } from './context.ts';

export const listTokens = defineOperation({
  method: 'GET',
  path: '/v1/tokens',
  summary: 'list enrolment tokens, without their secrets',
  response: z.object({ tokens: z.array(tokenView) }),
  needs: ['quorum'],
  handle: async (context: CoreContext) => ({ tokens: await tokens(context).list() }),
});

export const createToken = defineOperation({
  method: 'POST',
  path: '/v1/tokens',
  summary: 'create an enrolment token',
  request: tokenRequest,
  response: createdToken,
  needs: ['quorum'],
  handle: (context: CoreContext, request) => tokens(context).create(request),
});

export const revokeToken = defineOperation({
  method: 'POST',
  path: '/v1/tokens/revoke',
  summary: 'revoke an enrolment token',
  request: z.strictObject({ id: z.string().regex(/^[1-9A-HJ-NP-Za-km-z]{1,64}$/, 'expected a token id') }),
  response: doneSchema,
  needs: ['quorum'],
  handle: (context: CoreContext, { id }) => tokens(context).revoke(id),
});

const deleteToken = defineOperation({ ...revokeToken, method: 'DELETE', path: '/v1/tokens' });

export const TOKEN_OPERATIONS = [listTokens, createToken, deleteToken, revokeToken];

function tokens({ etcd, now }: CoreContext): TokenStore {
  return createTokenStore({ etcd, now, random: randomBytes });
}
