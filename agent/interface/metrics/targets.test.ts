import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DEFAULT_SETTINGS, type Settings } from '../../base/config/settings.ts';
import { IDS, sampleSnapshot } from '../../testing/snapshot.ts';
import { NODE_WORKLOADS } from '../../workloads/workloads.ts';
import { viewOf } from '../api/view.ts';
import { scrapeTargets } from './targets.ts';

const [, BETA, GAMMA] = IDS;

test('Prometheus finds every agent and exporter, also of failed nodes, not of evicted ones', () => {
  const { registry, ...others } = sampleSnapshot();
  assert.ok(registry);
  const labelled = { ...registry, evicted: [GAMMA], labels: { [BETA]: { bare: '' } } };
  const settings: Settings = {
    ...DEFAULT_SETTINGS,
    workloads: {
      ...DEFAULT_SETTINGS.workloads,
      'node-metrics': { enabled: true, where: '!bare', nodes: 'every', port: 9_200 },
    },
  };
  const view = viewOf({ ...others, registry: labelled }, 0, new Date(0));
  const found = scrapeTargets(view, settings, NODE_WORKLOADS).map(
    ({ targets, labels: { job, node } }) => `${node} ${job} ${targets}`,
  );
  assert.deepEqual(found, [
    'alpha clusteros 10.42.0.1:7375',
    'alpha node 10.42.0.1:9200',
    'beta clusteros 10.42.0.2:7375',
    'delta clusteros 10.42.0.4:7375',
    'delta node 10.42.0.4:9200',
  ]);
});
