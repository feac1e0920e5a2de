import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readDocument } from '../../base/config/document.ts';
import { readEnvironment } from '../../base/config/environment.ts';
import { resolveSettings } from '../../base/config/resolve.ts';
import { DEFAULT_SETTINGS } from '../../base/config/settings.ts';
import { ROLES, WORKLOADS } from '../../workloads/workloads.ts';
import { mayPlace } from './placement.ts';

test('every workload runs anywhere unless the settings say otherwise', () => {
  for (const { name } of WORKLOADS) assert.equal(mayPlace(name, DEFAULT_SETTINGS.workloads[name], {}), true);
});

test('no two roles have the same service address', () => {
  const addresses = ROLES.flatMap(({ serviceAddress }) => serviceAddress ?? []);
  assert.deepEqual(addresses, [...new Set(addresses)]);
});

test('a node names the label it lacks, or the setting that disables the workload', () => {
  const { settings, problems } = resolveSettings([
    readDocument('node.yaml', 'labels: {gpu: true, rack: 07}\nworkloads: {page: {where: "rack=07,!gpu"}}\n'),
  ]);
  assert.deepEqual(problems, undefined);
  assert.deepEqual(settings?.labels, { gpu: 'true', rack: '07' });
  assert.deepEqual(mayPlace('page', settings.workloads.page, settings.labels), {
    reason: 'it requires !gpu, and this node has gpu=true',
    endedBy: 'change the labels with node-agent label, or change workloads.page.where',
  });
  const off = resolveSettings([readEnvironment({ CLUSTEROS_WORKLOADS_PAGE_ENABLED: 'no' })]).settings;
  const placed = off && mayPlace('page', off.workloads.page, off.labels);
  assert.ok(placed !== undefined && placed !== true);
  assert.match(placed.reason, /disabled in this node's settings/);
});

test('labels and constraints can be set by variables, and a mistake names its variable', () => {
  const good = readEnvironment({
    CLUSTEROS_LABELS: 'disk=ssd, gpu=',
    CLUSTEROS_WORKLOADS_PAGE_WHERE: 'disk=ssd',
  });
  assert.deepEqual(good.problems, []);
  assert.deepEqual(good.raw, {
    labels: { disk: 'ssd', gpu: '' },
    workloads: { page: { where: 'disk=ssd' } },
  });
  const bad = readEnvironment({ CLUSTEROS_LABELS: 'Disk=ssd', CLUSTEROS_WORKLOADS_PAGE_WHERE: 'a b' });
  assert.deepEqual(bad.problems.map(({ setting }) => setting).sort(), [
    'CLUSTEROS_LABELS',
    'CLUSTEROS_WORKLOADS_PAGE_WHERE',
  ]);
});

test('a label without a value is reported at its position, not as a missing label', () => {
  for (const [yaml, line] of [
    ['labels:\n  disk: ssd\n  gpu:\n', 3],
    ['labels: {gpu: ~}\n', 1],
    ['labels:\n  gpu: [a]\n', 2],
  ] as const) {
    const [problem, ...others] = readDocument('node.yaml', yaml).problems;
    assert.deepEqual([problem?.setting, problem?.line, others], ['labels.gpu', line, []], yaml);
    assert.match(problem?.expectation ?? '', /an empty one is gpu: ""/);
  }
  assert.deepEqual(readDocument('node.yaml', 'labels: {gpu: ""}\nworkloads:\n  page:\n').problems, []);
  const [variable] = readEnvironment({ CLUSTEROS_LABELS: 'gpu' }).problems;
  assert.deepEqual([variable?.setting, variable?.expectation.includes('gpu=')], ['CLUSTEROS_LABELS', true]);
});
