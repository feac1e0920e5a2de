import { withPort } from '../../../settings/ip-address.ts';

/**
 * What `SERF_RPC_ADDR` and `SERF_RPC_AUTH` tell Serf's own commands. The file is for root only. Pure.
 *
 * @param secret base64url, so it needs no quotes
 */
export function renderEnv(rpcPort: number, secret: string): string {
  return `export SERF_RPC_ADDR=${withPort('127.0.0.1', rpcPort)}\nexport SERF_RPC_AUTH=${secret}\n`;
}
