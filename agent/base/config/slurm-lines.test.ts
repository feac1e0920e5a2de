import assert from 'node:assert/strict';
import { test } from 'node:test';
import { slurmLine } from './slurm-lines.ts';

test('a line that the cluster depends on is refused with a reason, however it is written', () => {
  for (const [line, reason] of [
    ['StateSaveLocation=/tmp', /^StateSaveLocation: node-agent manages this setting/],
    ['slurmuser=root', /^slurmuser: node-agent manages this setting/],
    ['GresTypes=fpga', /^GresTypes: node-agent manages this setting/],
    ['KillWait=60 AuthType =auth/none', /^AuthType: /],
    ['KillWait=60 JobCompLoc+=/tmp/x', /^JobCompLoc: /],
    ['PartitionName=ALL Nodes=ALL', /already contains every node/],
    ['NodeName=n7 CPUs=4', /register themselves with the controller/],
    ['NodeSet=few Nodes=n[1-3]', /select them by label/],
    ['KillWait=60 \\', /continue on the next line/],
    ['TopologyPlugin=topology/tree', /needs a separate file/],
  ] as const) {
    const { success, error } = slurmLine.safeParse(line);
    assert.equal(success, false, line);
    assert.match(error?.issues[0]?.message ?? '', reason);
  }
});

test('every other line is left to SLURM', () => {
  for (const line of [
    'KillWait=60',
    'NodeSet=few Feature=disk=ssd',
    'PartitionName=short Nodes=ALL MaxTime=60 PriorityTier=10',
    'SchedulerParameters=bf_window=1440,bf_continue',
    'NoSuchKey=1',
  ]) {
    assert.equal(slurmLine.safeParse(line).success, true, line);
  }
});
