import * as path from 'node:path';
import { files, httpsJson } from '../../host.ts';
import { noAnswer } from './kube-answers.ts';

const LIMIT = 16 * 1024;
const ANSWER = { timeoutMs: 5_000, maxBytes: 32 * 1024 * 1024 };
const CONNECT_MS = 3_000;

/**
 * Requests to the API as its administrator, and the files of its certificates. Both @throws AgentError `k3s.no-answer`
 *
 * @param data folder of k3s
 */
export function connectionTo(data: string, api: string) {
  /** Until a request fails: the certificates change with the cluster, and once a year. */
  let open: httpsJson.Origin | undefined;

  async function ask(method: httpsJson.Message['method'], resource: string, headers = {}, body?: unknown) {
    open ??= await connect();
    try {
      const answer = await open.ask({ method, body }, resource, { ...ANSWER, headers });
      if (answer.status === 401) open = undefined;
      return answer;
    } catch (error) {
      open = undefined;
      if (error instanceof httpsJson.HttpsFailure) throw noAnswer(error.message, error);
      throw error;
    }
  }

  async function read(name: string): Promise<string> {
    const found = await files.readLimited(path.join(data, 'server', 'tls', name), LIMIT);
    if (found === undefined) throw noAnswer('it has not made its certificates yet');
    return found.bytes.toString('utf8');
  }

  async function connect(): Promise<httpsJson.Origin> {
    const [ca, certificate, key] = await Promise.all([
      read('server-ca.crt'),
      read('client-admin.crt'),
      read('client-admin.key'),
    ]);
    return httpsJson.openOrigin(api, { tls: { ca, certificate, key }, connectMs: CONNECT_MS });
  }

  return { ask, read };
}
