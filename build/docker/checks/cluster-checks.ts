/** What `cluster test` does to the cluster, and undoes: a leader without power, a newcomer, a cut, a rogue. */

import { randomBytes } from 'node:crypto';
import { count } from '../../../agent/base/plural.ts';
import type { RunResult } from '../../host.ts';
import type { AgentStatus } from '../agents.ts';
import { askAll, type RunningNode } from '../cluster.ts';
import { NOT_STOPPED, withGuest } from './guest.ts';
import { failedFor, type Outcome, skipped } from './outcome.ts';
import { cutOff, HEALED } from './partition.ts';
import {
  inside,
  lastObjection,
  objection,
  onNode,
  orderFor,
  othersOf,
  type Site,
  saidBy,
  unwhole,
} from './site.ts';

/** For the cluster to find itself again, on a machine with a lot to do. */
const LIMIT_MS = 180_000;
/** Whoever asks five nodes one after the other may ask some before an election and some after it. */
const AGREED_MS = 15_000;
/** With fewer, none may be missing. */
const QUORUM_NODES = 3;

export async function leader(site: Site): Promise<Outcome> {
  const reason = await objection(site, site.nodes, AGREED_MS, (seen) => {
    const leaders = new Set<string>();
    for (const [name, agent] of seen) {
      const { quorum, leader: followed } = (typeof agent === 'string' ? undefined : agent.consensus) ?? {};
      if (!quorum || followed === undefined) return `${name} sees no leader`;
      leaders.add(followed);
    }
    return leaders.size > 1 ? `the nodes follow different leaders: ${[...leaders].join(' and ')}` : undefined;
  });
  return failedFor(reason === undefined ? [] : [reason], orderFor(site, 'status'));
}

export async function election(site: Site): Promise<Outcome> {
  if (site.nodes.length < QUORUM_NODES) return tooFew(site);
  return await onWhole(site, async () => {
    const { engine, nodes } = site;
    const agents = await askAll(engine, nodes);
    const old = nodes.find(({ name }) => {
      const agent = agents.get(name);
      return typeof agent !== 'string' && agent?.consensus?.leader === name;
    });
    if (old === undefined) return 'no node reports that it is the leader';
    try {
      await engine.run(['kill', old.container]);
      const reason = await objection(site, othersOf(site, old), LIMIT_MS, (seen) => {
        for (const [name, agent] of seen) {
          if (typeof agent === 'string') return `${name}: ${agent}`;
          const { quorum, leader: followed } = agent.consensus ?? {};
          if (!quorum || followed === undefined || followed === old.name)
            return `${old.name} was stopped, and ${name} follows ${followed ?? 'nobody'}`;
        }
        return undefined;
      });
      if (reason !== undefined) return reason;
    } finally {
      await engine.run(['start', old.container], NOT_STOPPED);
    }
    return undefined;
  });
}

export async function join(site: Site): Promise<Outcome> {
  return await onWhole(site, async () => {
    let hasLeft = false;
    const leave = async ({ container }: RunningNode) => {
      hasLeft = true;
      const left = await asked(site, container, 'node-agent', 'leave', '--yes');
      return left.exitCode === 0 ? undefined : `the new node cannot leave: ${saidBy(left)}`;
    };
    const forget = async (guest: RunningNode) => {
      if (!hasLeft) await leave(guest);
      // Else members would list it for a day as one that left, and SLURM as one that is down.
      const agents = await askAll(site.engine, site.nodes);
      // The workers of a closed cluster evict nobody.
      const voter = site.nodes.find(({ name }) => {
        const agent = agents.get(name);
        return typeof agent !== 'string' && agent?.consensus?.place === 'voter';
      });
      const { container } = voter ?? (site.nodes[0] as RunningNode);
      const evict = ['node-agent', 'evict', guest.name, '--yes'];
      const { stderr } = await asked(site, container, ...evict, '--keep-key');
      // An older agent lacks the option, and always keeps the key.
      if (/unknown option/.test(stderr)) await asked(site, container, ...evict);
      await asked(site, container, 'node-agent', 'readmit', guest.name);
      await asked(site, container, 'scontrol', 'delete', `nodename=${guest.name}`);
    };
    const work = async (guest: RunningNode) =>
      (await objection(site, [...site.nodes, guest], LIMIT_MS, (seen) => notJoined(seen, guest.name))) ??
      (await leave(guest)) ??
      (await objection(site, site.nodes, LIMIT_MS, (seen) => {
        const [name] = whoSees(seen, guest.name);
        return name && `${name} still sees the node that left as alive`;
      }));
    return await withGuest(site, { name: 'guest', hasSeed: true }, work, forget);
  });
}

type Agents = ReadonlyMap<string, AgentStatus | string>;

function notJoined(seen: Agents, name: string): string | undefined {
  const own = seen.get(name);
  if (typeof own === 'string') return `the new node: ${own}`;
  if (own?.state !== 'ready') return `the new node is ${own?.state}`;
  const blind = [...seen.keys()].find((other) => !whoSees(seen, name).includes(other));
  return blind && `${blind} does not see the new node`;
}

/** Names of those that see this node alive. */
function whoSees(seen: Agents, name: string): string[] {
  return [...seen]
    .filter(
      ([, agent]) =>
        typeof agent !== 'string' && agent.members.some((one) => one.name === name && one.status === 'alive'),
    )
    .map(([other]) => other);
}

/** An order to a program in a container, also after Ctrl-C. An image may lack the program. */
async function asked({ engine }: Site, container: string, ...argv: string[]): Promise<RunResult> {
  return await engine.try(['exec', container, 'timeout', `${LIMIT_MS / 1000}s`, ...argv], NOT_STOPPED);
}

export async function partition(site: Site): Promise<Outcome> {
  if (site.nodes.length < QUORUM_NODES) return tooFew(site);
  return await onWhole(site, async () => {
    const alone = site.nodes.at(-1) as RunningNode;
    const others = othersOf(site, alone);
    try {
      const rules = cutOff(others.map(({ address }) => address));
      const done = await onNode(site, alone, ['nft', '-f', '-'], { input: rules });
      if (done.exitCode !== 0) return `cannot isolate ${alone.name}: ${saidBy(done)}`;
      return await objection(site, site.nodes, LIMIT_MS, (seen) => {
        for (const [name, agent] of seen) {
          if (typeof agent === 'string') return `${name}: ${agent}`;
          const quorum = agent.consensus?.quorum ?? false;
          if (name === alone.name && quorum) return `${name} is isolated, but still claims a quorum`;
          if (name !== alone.name && !quorum)
            return `${name} lost its quorum when ${alone.name} was isolated`;
          const cut = agent.members.find((member) => member.name === alone.name);
          if (name !== alone.name && cut?.status === 'alive') return `${name} still sees ${alone.name}`;
        }
        return undefined;
      });
    } finally {
      await site.engine.try(['exec', '--interactive', alone.container, 'nft', '-f', '-'], {
        ...NOT_STOPPED,
        input: HEALED,
      });
    }
  });
}

export async function rogue(site: Site): Promise<Outcome> {
  const [first] = site.nodes as [RunningNode];
  const environment = { CLUSTER_AUTH_KEY: randomBytes(32).toString('base64') };
  const reason = await withGuest(site, { name: 'rogue', hasSeed: false, environment }, async (guest) => {
    const journal = ['journalctl', '--quiet', '--no-pager', '--output', 'cat', '--unit', 'node-agent'];
    const refusal = `failed authentication: .* peer=${guest.address.replaceAll('.', '\\.')}$`;
    const unseen = await lastObjection(site, LIMIT_MS, async () => {
      const { exitCode } = await onNode(site, first, [...journal, '--grep', refusal, '--since', '-5min']);
      return exitCode === 0
        ? undefined
        : `${first.name} did not log that it refused the node with the wrong key`;
    });
    if (unseen !== undefined) return unseen;
    return await objection(site, site.nodes, 0, (seen) => {
      for (const [name, agent] of seen) {
        const members = typeof agent === 'string' ? [] : agent.members;
        if (members.some((member) => member.name === guest.name))
          return `${name} accepted the node with the wrong key as a member`;
      }
      return undefined;
    });
  });
  return failedFor(reason === undefined ? [] : [reason], inside(site, first, 'node-agent status'));
}

/** Change a cluster that is whole, and see that it is whole again. @param change gives the reason of a failure */
async function onWhole(site: Site, change: () => Promise<string | undefined>): Promise<Outcome> {
  const next = orderFor(site, 'status');
  const before = await unwhole(site, LIMIT_MS);
  if (before !== undefined) return failedFor([`not run: the cluster is not healthy: ${before}`], next);
  const reason = await change();
  const after = await unwhole(site, LIMIT_MS);
  const reasons = [reason, after && `the cluster did not recover: ${after}`];
  return failedFor(
    reasons.filter((one) => one !== undefined),
    next,
  );
}

function tooFew({ nodes }: Site): Outcome {
  return skipped(`this cluster has ${count(nodes.length, 'node')}`);
}
