/** Hosts with a real k3s, which either the agent or the benchmark starts. */
import * as path from 'node:path';
import { K3S } from '../agent/workloads/k3s/config.ts';
import { placesIn } from '../agent/workloads/k3s/membership.ts';
import { clock } from '../build/host.ts';
import { K3S_FOLDER } from '../image-layers/k3s/layer.ts';
import { newKey } from '../test/cluster/forming.ts';
import { k3sHosts } from '../test/cluster/k3s/files.ts';
import { createNamespaceCluster } from '../test/cluster/namespaces/cluster.ts';
import type { HostMachine } from '../test/cluster/namespaces/machine.ts';
import { eventually } from '../test/cluster/waits.ts';

/** One figure with the agent's work, and without. */
export interface Pair {
  readonly ours: number;
  readonly plain: number;
}

export const SOON = { deadlineMs: 240_000, everyMs: 200 };

/** Their agents are not started. */
export async function withHosts<T>(
  hosts: number,
  use: (...machines: HostMachine[]) => Promise<T>,
  extras = k3sHosts(),
): Promise<T> {
  // There are no images for its components.
  const settings = { consensus: { expect: hosts }, workloads: { 'k3s-server': { components: [] } } };
  const seed = { key: newKey(), nodeYaml: JSON.stringify(settings) };
  const cluster = await createNamespaceCluster({ hosts, seed, ...extras });
  try {
    return await use(...cluster.machines);
  } finally {
    await cluster.dispose();
  }
}

/** End the agent and k3s, and remove all data of k3s. Its configuration and the mesh stay. */
export async function removeK3s(machine: HostMachine): Promise<void> {
  await machine.stopAgent();
  await machine.exec(['pkill', '-KILL', '^(k3s|containerd)']);
  await machine.must([`${K3S_FOLDER}/clean-up`, placesIn(machine.paths).data, 'forget']);
  // It unpacks itself here, whatever its data-dir is. Both starts must pay for that.
  await machine.must(['rm', '-rf', '/var/lib/rancher/k3s/data']);
}

/** With the configuration that the agent has written. */
export async function startByHand(machine: HostMachine, kind: 'server' | 'agent'): Promise<void> {
  const { data, config, kubeconfig } = placesIn(machine.paths);
  await machine.must(['mkdir', '-p', `${data}/agent/images`, path.dirname(kubeconfig)]);
  await machine.must([
    'sh',
    '-c',
    'setsid "$@" </dev/null >/tmp/k3s.log 2>&1 &',
    'sh',
    K3S,
    kind,
    '--config',
    config,
  ]);
}

/** @returns ms until the check holds */
export async function msUntil(sentence: string, check: () => Promise<unknown>): Promise<number> {
  const startMs = clock.monotonicMs();
  await eventually(sentence, check, SOON);
  return clock.monotonicMs() - startMs;
}
