/** Compose files of the first release have no mark: one is unedited if its flags give the same text again. Pure. */
import { parseDocument, stringify } from 'yaml';
import { z } from 'zod';

const HEAD = `# A Cluster-OS quick cluster, for: docker compose --file compose.yaml up --detach
# Written by clusteros-build cluster compose.
`;
const CAPABILITIES =
  `CHOWN DAC_OVERRIDE FOWNER FSETID KILL NET_ADMIN NET_BIND_SERVICE NET_RAW SETFCAP SETGID SETPCAP
SETUID SYS_ADMIN SYS_CHROOT`.split(/\s/);

/** What the flags decided. */
const serviceSchema = z.object({
  image: z.string(),
  environment: z.record(z.string(), z.string()),
  volumes: z.tuple([z.string().endsWith(':/run/clusteros/seed:ro'), z.string()]),
  networks: z.object({ mesh: z.object({ ipv4_address: z.string() }) }),
});
const fileSchema = z.object({
  name: z.string(),
  services: z.record(z.string(), serviceSchema),
  networks: z.object({
    mesh: z.object({ ipam: z.object({ config: z.tuple([z.object({ subnet: z.string() })]) }) }),
  }),
});

export function isFirstCompose(bytes: Buffer): boolean {
  const text = bytes.toString('utf8');
  if (!text.startsWith(HEAD) || text.includes('*')) return false;
  const parsed = parseDocument(text);
  const read = parsed.errors.length === 0 ? fileSchema.safeParse(parsed.toJS()).data : undefined;
  return (
    read !== undefined && text === `${HEAD}${stringify(documentOf(read), { aliasDuplicateObjects: false })}`
  );
}

function documentOf({ name, services, networks }: z.infer<typeof fileSchema>): object {
  const labels = { 'org.clusteros.cluster': name };
  const nodes = Object.values(services).map((service, index) => ({ node: `node${index + 1}`, service }));
  const { image, environment, volumes } = services.node1 ?? {};
  const serviceOf = ({ node, service }: (typeof nodes)[number]) => ({
    ...{ image, container_name: `${name}-${node}`, hostname: node, tty: true, cgroup: 'private' },
    ...{ cap_drop: ['ALL'], cap_add: CAPABILITIES, devices: ['/dev/net/tun', '/dev/kmsg:/dev/kmsg:r'] },
    ...{ security_opt: ['apparmor=unconfined'], tmpfs: ['/run', '/run/lock'], stop_signal: 'SIGRTMIN+3' },
    labels: {
      ...labels,
      'org.clusteros.node': node,
      'org.clusteros.address': service.networks.mesh.ipv4_address,
    },
    // --env was for all nodes.
    environment: Object.assign(
      { NODE_NAME: node },
      node === 'node1' ? {} : { NODE_JOIN: services.node1?.networks.mesh.ipv4_address },
      environment,
      { NODE_NAME: node },
    ),
    volumes: [volumes?.[0], `${name}-${node}:/var/lib/clusteros`],
    networks: service.networks,
  });
  return {
    name,
    services: Object.fromEntries(nodes.map((it) => [it.node, serviceOf(it)])),
    networks: { mesh: { name: `${name}-net`, labels, ipam: networks.mesh.ipam } },
    volumes: Object.fromEntries(
      nodes.map(({ node }) => [`${name}-${node}`, { name: `${name}-${node}`, labels }]),
    ),
  };
}
