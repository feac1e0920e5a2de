// needs: images, cpu 2, memory 7 GiB
/**
 * Pods on machines with their own kernels, with a real k3s: control groups of version 2, the kernel's WireGuard, and only
 * the modules that the image has. See test/cluster/k3s/real-image.ts.
 */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import * as path from 'node:path';
import { test } from 'node:test';
import { fetchArgv, manifest, NAMESPACE, PORT, SERVICE } from '../../build/docker/checks/pods.ts';
import { newKey } from '../cluster/forming.ts';
import { PAUSE } from '../cluster/k3s/files.ts';
import { buildWithK3s, WITHOUT_K3S } from '../cluster/k3s/real-image.ts';
import type { Machine } from '../cluster/machines.ts';
import { withMachines } from '../cluster/qemu/with-machines.ts';
import { step } from '../cluster/step.ts';
import { noUnitFailed } from '../cluster/systemd/units.ts';
import { eventually } from '../cluster/waits.ts';
import { depth } from '../depth.ts';

/** With the clock of the host an emulated k3s misses its own deadlines, and exits (1.34.3). */
const hardware = { memoryMiB: 3072, countsInstructions: true };
const IN_TIME = { deadlineMs: 60 * 60_000, everyMs: 30_000 };
const NODE_YAML = `consensus: { expect: 2, timers: slowest }
workloads:
  node-metrics: { enabled: false }
  page: { enabled: false }
`;

interface Pod {
  readonly name: string;
  readonly node: string;
  readonly address: string;
}

const skip = depth('pods on two emulated machines', 45) || WITHOUT_K3S;

test('two machines with their own kernels run pods', { skip }, async (t) => {
  const folder = mkdtempSync(path.join(tmpdir(), 'cos-qemu-pods-'));
  t.after(() => rmSync(folder, { recursive: true, force: true }));
  const image = await buildWithK3s(folder, 'qcow2');
  const seed = { key: newKey(), nodeYaml: NODE_YAML };
  await withMachines(t, { machines: 2, image, seed, hardware }, async ({ machines }) => {
    const [server, worker] = await serverFirst(machines);
    assert.ok(server && worker);

    await step(t, 'a pod starts on each, and reaches the other by its address and by a name', async () => {
      const apply = () => kubectl(server, ['apply', '--filename', '-'], manifest(PAUSE));
      await eventually('the API accepts the pods', apply, IN_TIME);
      await podsTalk(server);
    });
    await step(t, 'the kernel gives the processor to jobs and services before pods', async () => {
      const weightOf = async (slice: string) =>
        Number(await worker.readText(`/sys/fs/cgroup/${slice}.slice/cpu.weight`));
      assert.ok((await weightOf('system')) >= 100 * (await weightOf('kubepods')));
      const job = () => worker.must(['srun', '--nodes=2', 'cat', '/proc/self/cgroup']);
      const groups = await eventually('a job runs on both', job, IN_TIME);
      assert.equal(groups.match(/^0::\/system\.slice\//gm)?.length, 2, groups);
    });
    await step(t, 'after a power cut of both, the same pods run again', async () => {
      const before = await podsTalk(server);
      await Promise.all(machines.map((machine) => machine.powerCut()));
      await Promise.all(machines.map((machine) => machine.powerOn()));
      const names = (pods: readonly Pod[]) => pods.map(({ name }) => name);
      assert.deepEqual(names(await podsTalk(server)), names(before));
      for (const machine of machines) await noUnitFailed(machine);
    });
  });
});

function kubectl(on: Machine, argv: readonly string[], input = ''): Promise<string> {
  return on.must(['kubectl', '--namespace', NAMESPACE, ...argv], { input });
}

/** Once k3s runs on all. */
async function serverFirst(machines: readonly Machine[]): Promise<Machine[]> {
  const ordered: Machine[] = [];
  for (const machine of machines) {
    const kind = async () =>
      (await machine.agentStatus()).workloads?.find(
        ({ name, state }) => /^k3s-(server|agent)$/.test(name) && state === 'running',
      )?.name;
    const runs = await eventually(`k3s runs on ${machine.name}`, kind, IN_TIME);
    ordered[runs === 'k3s-server' ? 0 : 1] = machine;
  }
  return ordered;
}

/** @returns the pods, once each has an answer of the other and of their service */
function podsTalk(server: Machine): Promise<readonly Pod[]> {
  const row = '{.metadata.name} {.spec.nodeName} {.status.podIP}{"\\n"}';
  const talk = async () => {
    const listed = await kubectl(server, [
      'get',
      'pods',
      '--output',
      `jsonpath={range .items[*]}${row}{end}`,
    ]);
    const pods = [...listed.matchAll(/^(?<name>\S+) (?<node>\S+) (?<address>\S+)$/gm)].map(
      ({ groups }) => groups as unknown as Pod,
    );
    assert.equal(pods.length, 2, listed);
    for (const [at, { name }] of pods.entries()) {
      const other = pods[1 - at];
      const urls = [`http://${other?.address}:${PORT}`, `http://${SERVICE}`];
      const answers = await kubectl(server, ['exec', name, '--', ...fetchArgv(urls)]);
      assert.equal(answers.split('\n')[0], other?.node);
    }
    return pods;
  };
  return eventually('the pods reach each other', talk, IN_TIME);
}
