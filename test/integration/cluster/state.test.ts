// needs: cpu 0.4, memory 1.5 GiB
/**
 * The state of a role survives the loss of its holder's machine. No role of the rig has one of its own: the page gets a
 * folder here, and the test writes there as its program would.
 */
import assert from 'node:assert/strict';
import * as path from 'node:path';
import { test } from 'node:test';
import type { StatusDocument } from '../../../agent/interface/api/view.ts';
import { formCluster, newKey } from '../../cluster/forming.ts';
import { holderOf, roleIn } from '../../cluster/leadership.ts';
import type { Machine } from '../../cluster/machines.ts';
import { FOLDER, withState } from '../../cluster/role-state.ts';
import { withCluster } from '../../cluster/with-cluster.ts';
import { depth } from '../../depth.ts';

const MOVE = { timeoutMs: 150_000 };

test("the next holder has the last one's data, after a power cut or a move", async (t) => {
  const nodeYaml = 'consensus: { expect: 3 }\n';
  const options = { hosts: 3, seed: { key: newKey(), nodeYaml }, edit: withState };
  await withCluster(t, options, async ({ machines }) => {
    await formCluster(machines);
    const first = await holderOf(machines);
    const write = (machine: Machine, name: string, text: string) =>
      machine.writeFile(path.join(machine.paths.state, FOLDER, name), text, 0o640);
    const read = (machine: Machine, name: string) =>
      machine.readText(path.join(machine.paths.state, FOLDER, name));

    await write(first, 'hash.1/job.1/script', '#!/bin/sh\necho one\n');
    await write(first, 'job_state', 'one job');
    await first.until('two others have the state', isKept(2, 2), 120_000);
    assert.match(
      await first.must(['node-agent', 'status']),
      /state of page: copies on n\d, n\d, up to date, last change/,
    );
    await first.powerCut();

    const others = machines.filter((machine) => machine !== first);
    const second = await holderOf(others);
    await second.until('its units start on the restored state', hasBegun, 120_000);
    assert.equal(await read(second, 'hash.1/job.1/script'), '#!/bin/sh\necho one\n');
    assert.equal(await read(second, 'job_state'), 'one job');
    const { stdout } = await second.exec([
      'stat',
      '-c',
      '%a',
      path.join(second.paths.state, FOLDER, 'job_state'),
    ]);
    assert.equal(stdout.trim(), '640');

    await write(second, 'job_state', 'two jobs');
    await second.must(['rm', '-r', path.join(second.paths.state, FOLDER, 'hash.1/job.1')]);
    await first.powerOn();
    await second.until('the first one has a copy again', isKept(2, 3), 120_000);
    // A copy can arrive before gossip has the node back, and no role moves to a failed one.
    const isBack = ({ members }: StatusDocument) =>
      members?.some(({ name, status }) => name === first.name && status === 'alive') === true;
    await second.until('gossip has the first one again', isBack, 120_000);
    await second.must(['node-agent', 'role', 'move', 'page', first.name], MOVE);
    await first.until('its units start on the restored state', hasBegun, 120_000);
    assert.equal(await read(first, 'job_state'), 'two jobs');
    await assert.rejects(read(first, 'hash.1/job.1/script'));
  });
});

test('a role with state leaves a node whose disk is full', {
  skip: depth('a holder with a full disk', 1),
}, async (t) => {
  const nodeYaml = 'consensus: { expect: 3 }\n';
  const options = { hosts: 3, diskMiB: 600, seed: { key: newKey(), nodeYaml }, edit: withState };
  await withCluster(t, options, async ({ machines }) => {
    await formCluster(machines);
    const first = await holderOf(machines);
    const file = (machine: Machine) => path.join(machine.paths.state, FOLDER, 'job_state');
    await first.writeFile(file(first), 'one job', 0o640);
    await first.until('two others have the state', isKept(2, 2), 120_000);
    await first.fillDisk();
    const second = await holderOf(machines.filter((machine) => machine !== first));
    await second.until('its units start on the restored state', hasBegun, 120_000);
    assert.equal(await second.readText(file(second)), 'one job');
    const { conditions } = await first.agentStatus();
    // Not always none: an etcd that restarts for slower timers gives back some of its log.
    assert.match(JSON.stringify(conditions), /the disk with \S+ is full: \d+ MiB are left/);
  });
});

/** The role is held from the moment at which the key is ours; the state comes after that. */
function hasBegun(status: StatusDocument): boolean {
  return roleIn(status, 'page')?.replica !== undefined;
}

function isKept(copies: number, generation: number) {
  return (status: StatusDocument) => {
    const { replica } = roleIn(status, 'page') ?? {};
    return (
      replica !== undefined &&
      replica.copies.length === copies &&
      replica.generation >= generation &&
      replica.lagSeconds === 0
    );
  };
}
