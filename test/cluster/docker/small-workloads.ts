import assert from 'node:assert/strict';
import { settled } from '../forming.ts';
import { holderOf, roleIn } from '../leadership.ts';
import { eventuallyHolds } from '../waits.ts';
import type { DockerCluster } from './cluster.ts';

const LIMIT_MS = 240_000;
const IN_TIME = { deadlineMs: LIMIT_MS, everyMs: 1_000 };

/** The image has no curl. */
const GET_TARGETS = `use IO::Socket::INET; $page = IO::Socket::INET->new('10.42.255.1:80') or die $!;
print $page "GET /metrics/targets HTTP/1.0\\r\\nHost: 10.42.255.1\\r\\n\\r\\n"; print <$page>`;

/** The page and the node exporters, through a label, a move and the power cut of the holder. */
export async function placeSmallWorkloads({ machines }: DockerCluster): Promise<void> {
  const rules = 'workloads: { page: { where: "!bare" }, node-metrics: { where: "!bare" } }\n';
  for (const machine of machines) await machine.writeFile(machine.paths.config, rules, 0o600);
  const bare = await holderOf(machines);
  await bare.must(['node-agent', 'label', bare.name, 'bare=']);
  const others = machines.filter((machine) => machine !== bare);
  const holder = await holderOf(others);
  const target = others.find((machine) => machine !== holder) ?? assert.fail();
  const move = ['node-agent', 'role', 'move', 'page', target.name];
  assert.equal((await bare.must(move, { timeoutMs: LIMIT_MS })).trim(), `${target.name} holds the role page`);
  // A container's status is cached, and the last one of the holder is older than the move.
  await holder.until('it has released the page', (it) => roleIn(it, 'page')?.here !== 'holding', 10_000);
  assert.equal(await holderOf(machines), target);
  await target.powerCut();
  await holderOf(others.filter((machine) => machine !== target));
  await target.powerOn();
  const hasExporters = async () => {
    const text = await bare.must(['perl', '-e', GET_TARGETS]);
    assert.equal(text.match(/:9100"/g)?.length, others.length, text);
  };
  await eventuallyHolds('all nodes but the labelled one have an exporter', hasExporters, IN_TIME);
  await bare.must(['node-agent', 'label', bare.name, '--reset']);
  await settled(machines, IN_TIME);
}
