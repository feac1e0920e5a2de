/** Virtual machines that the operator of a {@link Project} reaches by SSH. */
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import * as path from 'node:path';
import { stringify } from 'yaml';
import type { StatusDocument } from '../../agent/interface/api/view.ts';
import { writeVolume } from '../../build/assemble/seed/volume.ts';
import { chooseAccelerator } from '../../qemu/accel.ts';
import type { FirmwareKind } from '../../qemu/argv.ts';
import { waitUntilBooted } from '../../qemu/booted.ts';
import type { Machine } from '../../qemu/machine.ts';
import { createSwitch } from '../../qemu/network.ts';
import { eventually } from '../cluster/waits.ts';
import { makeNode, readyStatus, writtenStatus } from '../nodes.ts';
import { LIMIT_MS, type Project } from './project.ts';

interface LabNode {
  readonly name: string;
  readonly firmware: FirmwareKind;
  /** The seed's network-config. */
  readonly network?: object;
}

export interface Lab extends AsyncDisposable {
  readonly machines: readonly Machine[];
  /** `rollout upgrade` */
  rollOut(bundle: string, ...flags: string[]): ReturnType<Project['tool']>;
}

/** An idle emulated node needs half a processor for its heartbeats. A clock at a third of the speed leaves more for work. */
const SLOW_CLOCK = ['LD_PRELOAD=/usr/$LIB/faketime/libfaketime.so.1', 'FAKETIME=+0 x0.333'];

export const SLOWLY = { deadlineMs: LIMIT_MS, everyMs: 10_000 };
/** Settings of workloads: SLURM keeps an emulated processor busy. */
export const WITHOUT_JOBS = Object.fromEntries(
  ['munge', 'slurm-controller', 'slurm-node', 'home'].map((name) => [name, { enabled: false }]),
);

/** @param workloads settings @returns once all nodes are ready */
export async function startLab(
  project: Project,
  image: string,
  nodes: readonly LabNode[],
  workloads: object = {},
): Promise<Lab> {
  const net = await createSwitch();
  const machines: Machine[] = [];
  const inventory = path.join(project.folder, `${nodes[0]?.name}.machines.yaml`);
  const lab: Lab = {
    machines,
    rollOut: (bundle, ...flags) =>
      project.tool('rollout', 'upgrade', bundle, '--inventory', inventory, ...flags),
    async [Symbol.asyncDispose]() {
      for (const machine of machines) await machine.dispose();
      await net.close();
    },
  };
  const environment = (await chooseAccelerator()).accel === 'tcg' ? SLOW_CLOCK : undefined;
  const settings = {
    consensus: { timers: 'slow', expect: nodes.length },
    workloads: { 'node-metrics': { enabled: false }, page: { enabled: false }, ...workloads },
  };
  try {
    for (const node of nodes) {
      const { name, firmware } = node;
      const lan =
        nodes.length > 1 ? [{ kind: 'switch', socket: (await net.plug(name)).socket } as const] : [];
      const network = [{ kind: 'user', isolated: true, guestPorts: [22] } as const, ...lan];
      const [folder, seed] = [path.join(project.folder, name), await seedOf(project, node, settings)];
      machines.push(
        await makeNode({ name, firmware, image, folder, seed, network, memoryMiB: 1536, environment }),
      );
    }
    const hosts = machines.map((it) => ({ name: it.name, host: '127.0.0.1', port: it.forwarded(22) }));
    writeFileSync(
      inventory,
      stringify({ user: 'keeper', key: path.join(project.folder, 'id'), machines: hosts }),
    );
    for (const machine of machines) await machine.start();
    for (const machine of machines) await waitUntilBooted(machine);
    for (const machine of machines) await readyStatus(machine);
    return lab;
  } catch (error) {
    await lab[Symbol.asyncDispose]();
    throw error;
  }
}

export async function shell({ guest }: Machine, script: string): Promise<string> {
  return (await guest.must(['sh', '-ec', script], { timeoutMs: LIMIT_MS })).trim();
}

/** The number of the root's partition. */
export async function slotOf(machine: Machine): Promise<string> {
  return (await shell(machine, 'findmnt --noheadings --output SOURCE /')).slice(-1);
}

/** What others know a machine by, and who may log in. */
export async function identityOf(machine: Machine): Promise<object> {
  const { id, name, cluster, mesh } = await readyStatus(machine);
  const system = await shell(
    machine,
    'cat /etc/machine-id /etc/hostname /etc/ssh/*.pub ~keeper/.ssh/* /etc/sudoers.d/90-*; id -nG keeper | xargs -n 1 | sort',
  );
  return { id, name, cluster: cluster.uuid, address: mesh?.address, system };
}

/** The line `upgrade` of the status, across restarts. Each new one is printed. */
export async function untilUpgrade(
  machine: Machine,
  pattern: RegExp,
  deadlineMs = LIMIT_MS,
): Promise<string> {
  let last = '';
  const look = async (): Promise<string> => {
    assert.ok(await machine.guest.answers(3_000), machine.console.lastLines(20));
    const line = lineOf(await writtenStatus(machine));
    if (line !== last) console.log(`${new Date().toISOString().slice(11, 19)} ${machine.name}: ${line}`);
    last = line;
    if (!/ is stopped/.test(line)) assert.match(line, pattern);
    return line;
  };
  const line = await eventually(`${machine.name} to say ${pattern}`, look, { ...SLOWLY, deadlineMs });
  assert.match(line, pattern);
  return line;
}

function lineOf({ notes = [] }: StatusDocument): string {
  return notes.find(({ topic }) => topic === 'upgrade')?.text ?? '';
}

/** In the form that `seed` writes, which needs no cloud-init. */
async function seedOf({ folder }: Project, { name, network }: LabNode, settings: object): Promise<string> {
  const read = (file: string): string => readFileSync(path.join(folder, file), 'utf8');
  const account = [
    'shell: /bin/bash',
    'groups: [adm, sudo, systemd-journal]',
    'sudo: "ALL=(ALL) NOPASSWD:ALL"',
    'lock_passwd: true',
    'ssh_authorized_keys:',
    `  - ${read('id.pub')}`,
  ];
  const head = `#cloud-config\nhostname: ${name}\npreserve_hostname: false\nusers:\n  - name: keeper`;
  const texts = {
    'meta-data': `instance-id: ${name}\n`,
    'user-data': [head, ...account].join('\n    '),
    'network-config': stringify({ version: 2, ethernets: network ?? {} }),
    'clusteros/cluster.key': read('cluster.key'),
    'clusteros/node.yaml': stringify(settings),
  };
  const file = path.join(folder, `${name}.iso`);
  await writeVolume(
    Object.entries(texts).map(([path, text]) => ({ path, text })),
    'iso',
    file,
  );
  return file;
}

/** `rollout upgrade`, which must succeed. @returns the build and the bytes sent */
export async function mustRollOut(
  lab: Lab,
  bundle: string,
  ...flags: string[]
): Promise<{ build: string; sentBytes: number }> {
  const { exitCode, stdout, stderr } = await lab.rollOut(bundle, '--json', ...flags);
  assert.equal(exitCode, 0, stdout + stderr);
  console.log(stdout.trim().split('\n').at(-1));
  const { check, started } = JSON.parse(stdout.trim().split('\n').at(-1) ?? '');
  return { build: check.build, sentBytes: started.sentBytes };
}

/** After a failure, prints the console and the log of each machine. */
export async function withLogs({ machines }: Lab, scenario: () => Promise<void>): Promise<void> {
  try {
    await scenario();
  } catch (error) {
    for (const machine of machines) {
      console.log(`== ${machine.name}\n${machine.console.lastLines(30)}`);
      if (await machine.guest.answers(10_000))
        console.log(await shell(machine, 'journalctl -u node-agent -n 60'));
    }
    throw error;
  }
}
