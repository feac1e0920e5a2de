import * as path from 'node:path';
import { withPort } from '../../../settings/ip-address.ts';
import { exposedPorts } from '../../base/config/expose.ts';
import { AgentError } from '../../base/errors.ts';
import { clock, files, programs, tcp } from '../../base/host.ts';
import type { Subject } from '../../cluster/consensus/certificates/leaf.ts';
import { ownCardOf } from '../../cluster/discovery/own-card.ts';
import { digestOfConfig } from '../../cluster/engine/child-units.ts';
import type { FoundCondition } from '../../cluster/engine/controller.ts';
import { fingerprint } from '../../node/identity/keys.ts';
import type { NodeContext, NodeWorkload, Obstacle } from '../../runtime/contract/workload.ts';
import { SERVER, serversIn } from '../k3s/seats.ts';
import { lanAddressesOf, lanAuthorityOf, SIGN, subjectOf } from './authority.ts';
import { currentCertificate, isFresh, judgeOwn } from './certificate.ts';
import { type Door, doorsOf, needsCertificate, renderConfig } from './config.ts';
import { gatewayService } from './service.ts';

const PROGRAM = '/usr/sbin/haproxy';
const PEM_BYTES = 256 * 1024;
const CHECK_MS = 30_000;
const CONNECT_MS = 5_000;
const WARNED_MS = 14 * 86_400_000;

/** What HAProxy last said of a configuration. */
interface Checked {
  readonly digest: string;
  readonly refusal?: Obstacle | undefined;
}

/** Every node accepts on its LAN what the settings expose, and forwards it to whoever serves it. */
export function createGateway(): NodeWorkload {
  let checked: Checked | undefined;
  return {
    name: 'gateway',
    placement: 'every',
    program: PROGRAM,
    service: gatewayService,
    ports: ({ expose }) =>
      exposedPorts(expose).map(({ name, port }) => ({
        port,
        protocol: 'tcp',
        audience: 'lan',
        summary: `gateway to ${name}`,
      })),
    async units(context) {
      const doors = doorsHere(context);
      if (doors.length === 0) return nothingToDo(context);
      const card = ownCardOf(context.view);
      if (card === undefined || card.addresses.length === 0) {
        return {
          reason: 'this node has no LAN address',
          endedBy: 'connect this node to the LAN; check ip address',
        };
      }
      const subject = subjectOf(context.settings, card);
      const places = placesIn(context);
      const certificate = needsCertificate(doors) ? await certificateFor(context, subject) : '';
      if (typeof certificate !== 'string') return certificate;
      const config = renderConfig(doors, subject.addresses, places.certificate);
      const digest = digestOfConfig(config, certificate);
      if (checked?.digest !== digest) {
        await files.needFolder(places.folder, 0o750);
        await files.writeVolatile(places.certificate, certificate, 0o640);
        await files.writeVolatile(places.config, config, 0o640);
        checked = { digest, refusal: await refusalOf(places.config) };
      }
      // One that runs has read its files, and goes on with what it read.
      if (checked.refusal !== undefined) return checked.refusal;
      return [{ name: 'node-gateway', argv: [PROGRAM, '-db', '-f', places.config], configDigest: digest }];
    },
    async ready(context) {
      const [address] = lanAddressesOf(ownCardOf(context.view) ?? { addresses: [] });
      const [door] = doorsHere(context);
      if (address === undefined || door === undefined) return true;
      if ((await tcp.refusal(address, door.port, CONNECT_MS)) === undefined) return true;
      return {
        reason: `HAProxy does not accept connections on ${withPort(address, door.port)}`,
        endedBy: 'see journalctl -u clusteros-node-gateway; the agent retries automatically',
      };
    },
    async tend({ settings: { expose } }) {
      if (expose.certificate === undefined) return [];
      const own = await readOwn(expose.certificate);
      return 'until' in own ? expiry(expose.certificate, own.until, clock.wallClock()) : [];
    },
  };
}

function placesIn({ paths }: Pick<NodeContext, 'paths'>) {
  const folder = path.join(paths.run, 'gateway');
  return {
    folder,
    config: path.join(folder, 'haproxy.cfg'),
    certificate: path.join(folder, 'certificate.pem'),
  };
}

function doorsHere({ settings, view, me }: NodeContext): Door[] {
  const k3s = view.get('workloads')?.find(({ name }) => name === SERVER);
  // k3s cannot start while somebody else has its port: this workload comes first, and returns when k3s has gone.
  const isServer = serversIn(view).includes(me) || (k3s !== undefined && k3s.state !== 'unwanted');
  return doorsOf(settings, isServer);
}

function nothingToDo({ settings }: NodeContext) {
  const isExposed = exposedPorts(settings.expose).length > 0;
  return {
    isElsewhere: true,
    reason: isExposed
      ? 'Kubernetes already listens on the exposed port of this node'
      : 'nothing is exposed to the LAN',
    endedBy: 'no action needed; to run it here, change the setting expose',
  } as const;
}

/** Certificate and key in PEM, or why there is none. */
async function certificateFor(context: NodeContext, subject: Subject): Promise<string | Obstacle> {
  const { settings, view } = context;
  const { certificate: own } = settings.expose;
  if (own !== undefined) {
    const read = await readOwn(own);
    return 'until' in read
      ? read.pem
      : { reason: `cannot use the certificate ${own}: ${read.reason}`, endedBy: OWN_FIX };
  }
  const [key, held] = [context.clusterKey(), view.get('clusterKey')];
  if (key === undefined || held === undefined) {
    return {
      reason: 'this node has no cluster key yet',
      endedBy: 'run node-agent status to see how to provide the key',
    };
  }
  const found = (await files.readLimited(placesIn(context).certificate, PEM_BYTES))?.bytes.toString('latin1');
  const authority = lanAuthorityOf(held, key);
  if (authority !== undefined) return currentCertificate(found, authority, subject, clock.wallClock());
  // A worker cannot check what a core node has signed, so the file says what it was asked for.
  const mark = `# ${digestOfConfig(fingerprint(key), JSON.stringify(subject))}\n`;
  if (found?.startsWith(mark) && isFresh(found, clock.wallClock())) return found;
  for (const voter of view.get('consensus')?.voters ?? []) {
    const [pem] = await context.ask(SIGN, [voter], { fingerprint: fingerprint(key) });
    if (typeof pem === 'string' && isFresh(pem, clock.wallClock())) return mark + pem;
  }
  return {
    reason: 'no core node has signed a certificate for this worker yet',
    endedBy: 'no action needed while a voter runs and the clocks agree',
  };
}

const OWN_FIX = 'provide a PEM file with the certificate, its chain and its key, or unset expose.certificate';

async function readOwn(
  file: string,
): Promise<{ readonly pem: string; readonly until: Date } | { readonly reason: string }> {
  try {
    const found = await files.readLimited(file, PEM_BYTES);
    if (found === undefined) return { reason: 'file not found' };
    const pem = found.bytes.toString('latin1');
    return { pem, ...judgeOwn(pem) };
  } catch (error) {
    if (!(error instanceof AgentError)) throw error;
    return { reason: error.message };
  }
}

/** Browsers refuse an expired certificate, and nobody looks at the date before. Pure. */
export function expiry(file: string, until: Date, now: Date): readonly FoundCondition[] {
  if (until.getTime() - now.getTime() > WARNED_MS) return [];
  const verb = until <= now ? 'expired' : 'expires';
  return [
    {
      code: 'gateway.certificate',
      state: 'misconfigured',
      summary: `the certificate ${file} ${verb} on ${until.toISOString().slice(0, 10)}`,
      endedBy: 'replace the file with a renewed certificate',
    },
  ];
}

/** By HAProxy's own check, before a running one is stopped for it. @throws AgentError `program.` */
async function refusalOf(config: string): Promise<Obstacle | undefined> {
  const { code, stderr } = await programs.run([PROGRAM, '-c', '-q', '-f', config], { timeoutMs: CHECK_MS });
  if (code === 0) return undefined;
  const why = stderr.split('\n').find((line) => line.includes('[ALERT]')) ?? `exit code ${code}`;
  return {
    reason: `HAProxy rejected its configuration: ${why.slice(0, 300)}`,
    endedBy: `correct the setting expose; for details, run haproxy -c -f ${config}`,
  };
}
