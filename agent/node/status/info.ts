import type { Settings } from '../../base/config/settings.ts';
import { leaseFor, type Step, stepOf, USUAL } from '../../base/config/steps.ts';
import { processes } from '../../base/host.ts';
import type { Paths } from '../../base/paths.ts';
import { VERSION } from '../../base/version.ts';
import { type Identity, publicPart } from '../identity/identity.ts';

type Spans = Pick<Step, 'graceSeconds' | 'leaseSeconds'>;

/** The document of GET /v1/info: what the node is, as opposed to how it is. Holds no secret. */
export interface Info {
  readonly version: string;
  readonly node: string;
  readonly arch: string;
  readonly name: string;
  readonly identity: ReturnType<typeof publicPart> | undefined;
  /** With the grace and the lease in effect. */
  readonly settings: Settings | undefined;
  readonly paths: Paths;
}

/** @param timers of the running agent; else the settings decide, or the usual step */
export function infoOf(
  name: string,
  identity: Identity | undefined,
  settings: Settings | undefined,
  paths: Paths,
  timers?: Spans,
): Info {
  const { node, arch } = processes.self();
  return {
    version: VERSION,
    node,
    arch,
    name,
    identity: identity && publicPart(identity),
    settings: settings && shown(settings, timers ?? spansOf(settings)),
    paths,
  };
}

function spansOf({ consensus: { timers, grace }, roles }: Settings): Spans {
  const step = timers === 'auto' || timers === 'lan' ? USUAL : timers;
  return {
    graceSeconds: grace ?? stepOf(step).graceSeconds,
    leaseSeconds: leaseFor(step, step, roles.lease),
  };
}

function shown(settings: Settings, { graceSeconds: grace, leaseSeconds: lease }: Spans): Settings {
  return {
    ...settings,
    consensus: { ...settings.consensus, grace },
    roles: { ...settings.roles, lease },
    users: settings.users.map(({ password: _, ...user }) => user),
  };
}
