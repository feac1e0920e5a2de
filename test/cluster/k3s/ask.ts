import { placesIn } from '../../../agent/workloads/k3s/membership.ts';
import type { Machine } from '../machines.ts';

/** The API of Kubernetes, as the administrator of the server on this machine. @param options of curl(1) */
export function askApi(machine: Machine, url: string, ...options: string[]): Promise<string> {
  const tls = `${placesIn(machine.paths).data}/server/tls`;
  const who = ['--cacert', `${tls}/server-ca.crt`, '--cert', `${tls}/client-admin.crt`];
  const key = ['--key', `${tls}/client-admin.key`];
  return machine.must([
    'curl',
    '--silent',
    '--fail',
    ...who,
    ...key,
    ...options,
    `https://127.0.0.1:6443${url}`,
  ]);
}
