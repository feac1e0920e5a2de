import * as z from 'zod';
import { ipVersion } from '../../../settings/ip-address.ts';
import { type Mistake, valueAt } from '../../../settings/mistakes.ts';
import { PORT_SETTINGS, port } from './ports.ts';

/** What every node can accept from the LAN for the node that serves it; see docs/guides/gateway.md. */
const EXPOSABLE = ['page', 'jupyter', 'k3s-api'] as const;
export type Exposable = (typeof EXPOSABLE)[number];

const isAddress = (text: string) => ipVersion(text) !== 0;

export const exposeSchema = z.strictObject({
  page: port.optional().describe('LAN port for the status page (HTTPS); closed if unset'),
  jupyter: port.optional().describe('LAN port for notebooks (HTTPS); closed if unset'),
  'k3s-api': port.optional().describe('LAN port for the Kubernetes API; closed if unset'),
  slurm: z
    .literal('ssh')
    .optional()
    .describe('opens nothing: users submit jobs by SSH, which every node accepts'),
  address: z
    .string()
    .refine(isAddress, 'expected an IP address, such as 192.168.1.50 or fd00::50')
    .optional()
    .describe('unused LAN address that is always assigned to a live node'),
  certificate: z
    .string()
    .regex(/^(\/[\w.-]+)+$/, 'expected an absolute path of letters, digits and . _ -')
    .optional()
    .describe(
      'PEM file with a certificate, its chain and its key; replaces the certificate from the cluster CA',
    ),
});

type Expose = z.infer<typeof exposeSchema>;

/** What the settings open to the LAN, and where. Pure. */
export function exposedPorts(expose: Expose): readonly { readonly name: Exposable; readonly port: number }[] {
  return EXPOSABLE.flatMap((name) => {
    const { [name]: at } = expose;
    return at === undefined ? [] : [{ name, port: at }];
  });
}

/** Exposed ports that a part of the node, or another exposed service, already listens on. Pure. */
export function exposeConflicts(settings: { readonly expose: Expose }): Mistake[] {
  const owners = new Map<unknown, string>([[22, 'SSH']]);
  for (const { path, port: usual } of PORT_SETTINGS) {
    owners.set(valueAt(settings, path) ?? usual, path.join('.'));
  }
  return exposedPorts(settings.expose).flatMap(({ name, port: at }) => {
    const owner = owners.get(at);
    owners.set(at, `expose.${name}`);
    return owner === undefined
      ? []
      : [{ path: ['expose', name], text: `expected another port: ${at} belongs to ${owner}` }];
  });
}

/** All names on the LAN are in it; RFC 6762 reserves `.local` for what a LAN says itself. Pure. */
export function lanDomain({ cluster }: { readonly cluster: { readonly name: string } }): string {
  return `${cluster.name}.local`;
}

/** What clients on the LAN look for, and the address that all nodes answer with if they share one. */
export interface LanHost {
  readonly name: string;
  readonly address?: string | undefined;
}

/** Absent when nothing is exposed. Pure. */
export function lanHost(settings: {
  readonly cluster: { readonly name: string };
  readonly expose: Expose;
}): LanHost | undefined {
  const { expose } = settings;
  return exposedPorts(expose).length === 0
    ? undefined
    : { name: lanDomain(settings), address: expose.address };
}
