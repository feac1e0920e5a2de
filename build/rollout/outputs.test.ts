import assert from 'node:assert/strict';
import { test } from 'node:test';
import { failureOf } from './failure.ts';
import type { Machine } from './machine.ts';
import { groupedFailures, groupedOutputs } from './outputs.ts';

test('equal answers are shown once, the most common one first', () => {
  const outputs = [
    { name: 'n1', exitCode: 1, text: '' },
    { name: 'n2', exitCode: 0, text: '6.1\n' },
    { name: 'n3', exitCode: 0, text: '6.1\n' },
  ];
  assert.equal(groupedOutputs(outputs), 'n[2-3] (2):\n  6.1\nn1, exit code 1:');
});

test('machines that fail for the same reason are reported together', () => {
  const failure = (name: string, stderr: string) => {
    const machine: Machine = { name, host: name, port: 22, labels: {} };
    return {
      name,
      error: failureOf({ machine, exitCode: 255, stderr, stdout: '', began: false, asRoot: false }),
    };
  };
  const text = groupedFailures([
    failure('n1', 'ssh: connect to host n1 port 22: Connection refused\r\n'),
    failure('n2', 'ssh: connect to host n2 port 22: Connection refused\r\n'),
    failure('n3', 'root@n3: Permission denied (publickey).\r\n'),
    failure('n4', 'ssh: Could not resolve hostname n4: Name or service not known\r\n'),
  ]);
  assert.match(text, /^n\[1-2\] \(2\): no connection: Connection refused\n {2}fix: /);
  assert.match(text, /^n3: permission denied: .*\n {2}Permission denied \(publickey\)\.\n {2}fix: /m);
  assert.match(text, /^n4: no connection: Name or service not known$/m);
});
