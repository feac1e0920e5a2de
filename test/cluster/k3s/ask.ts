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

/** The node's own object through the API's address, as the kubelet of a real k3s. Reading it needs a quorum. */
export function askByAddress(machine: Machine): Promise<string> {
  const tls = `${placesIn(machine.paths).data}/agent`;
  return machine.must([
    ...['curl', '--silent', '--fail', '--max-time', '0.5', '--cacert', `${tls}/server-ca.crt`],
    ...['--cert', `${tls}/client-kubelet.crt`, '--key', `${tls}/client-kubelet.key`],
    `https://10.42.255.3:6443/api/v1/nodes/${machine.name}`,
  ]);
}
