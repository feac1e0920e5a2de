import assert from 'node:assert/strict';
import { test } from 'node:test';
import { slurmLine } from './slurm-lines.ts';

test('a line that the cluster depends on is refused with a reason, however it is written', () => {
  for (const [line, reason] of [
    ['StateSaveLocation=/tmp', /^StateSaveLocation: node-agent sets it/],
    ['slurmuser=root', /^slurmuser: node-agent sets it/],
    ['GresTypes=fpga', /^GresTypes: node-agent sets it/],
    ['KillWait=60 AuthType =auth/none', /^AuthType: /],
    ['KillWait=60 JobCompLoc+=/tmp/x', /^JobCompLoc: /],
    ['PartitionName=ALL Nodes=ALL', /has every node already/],
    ['NodeName=n7 CPUs=4', /tell the controller themselves/],
    ['NodeSet=few Nodes=n[1-3]', /select them by a label/],
    ['KillWait=60 \\', /swallow the next line/],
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
