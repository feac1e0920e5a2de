/** One node: the start of its server, and what its agent costs afterwards. */
import { clock } from '../build/host.ts';
import { askApi } from '../test/cluster/k3s/ask.ts';
import { holderOf } from '../test/cluster/leadership.ts';
import { msUntil, type Pair, removeK3s, SOON, startByHand, withHosts } from './k3s-hosts.ts';
import { idleUsage } from './node-usage.ts';

/** In its first minute an agent still announces itself often, as in bench:idle. */
const [SETTLED_MS, IDLE_MS] = [70_000, 90_000];

/** Ms until the API is ready: from the moment that the node is in a cluster, and from the start by hand. */
export function measureFirst(): Promise<Pair> {
  return withHosts(1, async (machine) => {
    const ready = () => msUntil('the API is ready', () => askApi(machine, '/readyz'));
    await machine.startAgent();
    await machine.until('it is in a cluster', ({ consensus }) => consensus?.quorum === true, SOON.deadlineMs);
    const ours = await ready();
    await removeK3s(machine);
    await startByHand(machine, 'server');
    return { ours, plain: await ready() };
  });
}

/** Percent of a core: an agent with a server and the API's address, beside one whose host has no k3s. */
export function measureIdle(): Promise<Pair> {
  return withHosts(1, (server) =>
    withHosts(
      1,
      async (bare) => {
        await Promise.all([server.startAgent(), bare.startAgent()]);
        await holderOf([server], 'k3s-api');
        await clock.pause(SETTLED_MS);
        const [ours = 0, plain = 0] = (await idleUsage([server, bare], IDLE_MS)).map((it) => it.agentCpu);
        return { ours, plain };
      },
      {},
    ),
  );
}
