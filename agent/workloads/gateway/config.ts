import { withPort } from '../../../settings/ip-address.ts';
import { type Exposable, exposedPorts } from '../../base/config/expose.ts';
import type { Settings } from '../../base/config/settings.ts';
import { serviceAddress } from '../../cluster/mesh/address.ts';
import { JUPYTER } from '../jupyterhub/config.ts';
import { API_ADDRESS, PORTS } from '../k3s/config.ts';
import { PAGE } from '../page/workload.ts';

/** A port on the LAN, and who serves it in the mesh. */
export interface Door {
  readonly name: Exposable;
  readonly port: number;
  /** `10.42.255.1:80`: an address that is wherever the role is. */
  readonly to: string;
}

/** Where each service is, and whether the gateway ends TLS for it. */
const SERVICES = {
  page: { ...PAGE, isWeb: true },
  jupyter: { ...JUPYTER, isWeb: true },
  'k3s-api': { address: API_ADDRESS, port: PORTS.api, isWeb: false },
} as const satisfies Record<Exposable, object>;

/** @param isServer k3s has the port of its API on all addresses of its servers, and answers there itself. Pure. */
export function doorsOf({ expose, mesh }: Pick<Settings, 'expose' | 'mesh'>, isServer: boolean): Door[] {
  return exposedPorts(expose)
    .filter(({ port }) => !isServer || port !== PORTS.api)
    .map(({ name, port }) => {
      const { address, port: served } = SERVICES[name];
      return { name, port, to: `${serviceAddress(mesh.range, address)}:${served}` };
    });
}

/** Whether one of them shows a certificate of this node. Pure. */
export function needsCertificate(doors: readonly Door[]): boolean {
  return doors.some(({ name }) => SERVICES[name].isWeb);
}

/**
 * Of HAProxy. There is one server for each service, since the cluster checks the holder and moves the address. So a
 * client that comes in between waits for the next holder: `retries` is a matter of seconds. Connections that are open
 * when a holder dies end as soon as TCP knows it. Pure.
 *
 * @param addresses of this node on its LANs; `transparent` binds the shared one while another node has it
 * @param certificate its file
 */
export function renderConfig(
  doors: readonly Door[],
  addresses: readonly string[],
  certificate: string,
): string {
  return `global
  log stdout format raw daemon notice
  maxconn 4000
  ssl-default-bind-options ssl-min-ver TLSv1.2

defaults
  log global
  option dontlognull
  option srvtcpka
  srvtcpka-idle 5s
  srvtcpka-intvl 2s
  srvtcpka-cnt 3
  retries 30
  timeout connect 1s
  timeout http-request 10s
  timeout http-keep-alive 10s
  timeout client 1m
  timeout server 1m
  timeout tunnel 1h
${doors.map((door) => section(door, addresses, certificate)).join('')}`;
}

function section({ name, port, to }: Door, addresses: readonly string[], certificate: string): string {
  const where = addresses.map((address) => withPort(address, port)).join(',');
  const { isWeb } = SERVICES[name];
  const lines = isWeb
    ? [
        'mode http',
        `bind ${where} transparent ssl crt ${certificate} alpn h2,http/1.1`,
        'option http-server-close',
        // No client chooses these. The hub's proxy appends itself to X-Forwarded-*, so the hub reads the last two.
        'http-request del-header Forwarded',
        'http-request set-header X-Forwarded-For %[src]',
        'http-request set-header X-Forwarded-Proto https',
        'http-request set-header X-Real-IP %[src]',
        'http-request set-header X-Scheme https',
      ]
    : ['mode tcp', `bind ${where} transparent`, 'timeout client 1h', 'timeout server 1h'];
  return `\nlisten ${name}\n${[...lines, `server holder ${to} tcp-ut 10s`].map((line) => `  ${line}\n`).join('')}`;
}
