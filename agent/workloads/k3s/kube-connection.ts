import * as path from 'node:path';
import { files, httpsJson } from '../../base/host.ts';
import { noAnswer } from './kube-answers.ts';

const LIMIT = 16 * 1024;
const MOST_BYTES = 32 * 1024 * 1024;
/** Where k3s keeps the certificate of each. Only a server has that of the administrator. */
const FOLDERS = { admin: 'server/tls', kubelet: 'agent' } as const;
const CONNECT_MS = 3_000;
/** Columns and labels in place of whole objects, each of which has tens of KiB; see "Receiving resources as Tables". */
const AS_TABLE = { accept: 'application/json;as=Table;v=v1;g=meta.k8s.io' };

/**
 * Requests to the API, and the files of its certificates. Each @throws AgentError `k3s.no-answer`
 *
 * @param data folder of k3s
 */
export function connectionTo(
  data: string,
  api: string,
  who: keyof typeof FOLDERS = 'admin',
  timeoutMs = 5_000,
) {
  /** Until a request fails: the certificates change with the cluster, and once a year. */
  let open: httpsJson.Origin | undefined;

  async function ask(method: httpsJson.Message['method'], resource: string, headers = {}, body?: unknown) {
    open ??= await connect();
    try {
      const answer = await open.ask({ method, body }, resource, { timeoutMs, maxBytes: MOST_BYTES, headers });
      if (answer.status === 401) open = undefined;
      return answer;
    } catch (error) {
      open = undefined;
      if (error instanceof httpsJson.HttpsFailure) throw noAnswer(error.message, error);
      throw error;
    }
  }

  async function read(name: string): Promise<string> {
    const found = await files.readLimited(path.join(data, FOLDERS[who], name), LIMIT);
    if (found === undefined) throw noAnswer('k3s has not created its certificates yet');
    return found.bytes.toString('utf8');
  }

  async function connect(): Promise<httpsJson.Origin> {
    const [ca, certificate, key] = await Promise.all([
      read('server-ca.crt'),
      read(`client-${who}.crt`),
      read(`client-${who}.key`),
    ]);
    return httpsJson.openOrigin(api, { tls: { ca, certificate, key }, connectMs: CONNECT_MS });
  }

  async function list(resource: string, form = AS_TABLE): Promise<string> {
    const { status, text } = await ask('GET', resource, form);
    if (status !== 200) throw noAnswer(`HTTP ${status}`);
    return text;
  }

  /** What is there already is fine. */
  async function create(resource: string, object: object): Promise<string> {
    const { status, text } = await ask('POST', resource, {}, object);
    if (status >= 300 && status !== 409) throw noAnswer(`HTTP ${status}`);
    return text;
  }

  async function remove(resource: string): Promise<void> {
    const { status } = await ask('DELETE', resource);
    if (status >= 300 && status !== 404) throw noAnswer(`HTTP ${status}`);
  }

  return { ask, read, list, create, remove };
}
