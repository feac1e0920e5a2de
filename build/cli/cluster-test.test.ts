import assert from 'node:assert/strict';
import { test } from 'node:test';
import { failedFor, type Outcome, PASSED, skipped } from '../docker/checks/outcome.ts';
import { CHECKS, type Check } from '../docker/checks/table.ts';
import { progressLine, reportAsJson, reportAsText } from './cluster-test-view.ts';
import { runProgram } from './program.ts';

const resultsOf = (judge: (check: Check) => Outcome) =>
  CHECKS.map((check) => ({ check, outcome: judge(check), seconds: 0.2 }));

test('without a failure the report is one line with the number of skipped checks', () => {
  const results = resultsOf(({ id }) =>
    id.startsWith('pods.') ? skipped('this image has no k3s layer') : PASSED,
  );
  assert.equal(reportAsText(results), '51 of 56 checks passed, 5 skipped: this image has no k3s layer');
});

test('each failure has its reason and a next command', () => {
  const results = resultsOf(({ id }) =>
    id === 'connectivity.node3'
      ? failedFor(['no answer from node1', 'no answer from node2'], 'npx clusteros-build cluster logs node3')
      : PASSED,
  );
  assert.deepEqual(reportAsText(results).split('\n'), [
    'failed   node3 reaches every other node over the mesh (connectivity.node3)',
    '         no answer from node1',
    '         no answer from node2',
    '  next   npx clusteros-build cluster logs node3',
    '',
    '55 of 56 checks passed, 1 failed',
  ]);
  const document = reportAsJson('clusteros', results);
  assert.deepEqual([document.passed, document.failed, document.skipped, document.total], [55, 1, 0, 56]);
  assert.deepEqual(document.checks.find(({ result }) => result === 'failed')?.id, 'connectivity.node3');
});

test('progress shows the count, and the time of slow checks', () => {
  const [check] = CHECKS as [Check];
  assert.equal(
    progressLine({ check, outcome: PASSED, seconds: 12.4 }, 1, 56),
    ' 1/56 passed  node1 has a WireGuard handshake with every other node (12 s)',
  );
});

test('an unknown value for --only is refused before Docker is called', async () => {
  let stderr = '';
  const output = {
    stdout: () => {},
    stderr: (text: string) => {
      stderr += text;
    },
  };
  assert.equal(await runProgram(['cluster', 'test', '--only', 'node9'], output), 2);
  assert.match(stderr, /invalid value for --only: "node9"[\s\S]*use a node \(node1\), a group \(wireguard, /);
});
