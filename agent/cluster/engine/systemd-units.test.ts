import assert from 'node:assert/strict';
import { test } from 'node:test';
import { environmentOf, hasEnded, stateFrom } from './systemd-units.ts';

test('the properties of a unit become a state, an exit code or a signal', () => {
  assert.deepEqual(stateFrom({ ActiveState: 'active', MainPID: '42' }), { state: 'running', pid: 42 });
  assert.deepEqual(stateFrom({ ActiveState: 'activating', MainPID: '0' }), {
    state: 'running',
    pid: undefined,
  });
  assert.deepEqual(stateFrom({ ActiveState: 'failed', ExecMainCode: '1', ExecMainStatus: '3' }), {
    state: 'failed',
    exit: { code: 3 },
  });
  assert.deepEqual(stateFrom({ ActiveState: 'failed', ExecMainCode: '2', ExecMainStatus: '9' }), {
    state: 'failed',
    exit: { signal: 'SIGKILL' },
  });
  assert.deepEqual(stateFrom({ ActiveState: 'inactive', ExecMainCode: '0', ExecMainStatus: '0' }), {
    state: 'stopped',
    exit: undefined,
  });
});

test('the journal is read for a unit that has exited, not for one that never ran', () => {
  const ended = (ActiveState: string, ExecMainCode: string) =>
    hasEnded(stateFrom({ ActiveState, ExecMainCode, ExecMainStatus: '0', MainPID: '0' }));
  assert.equal(ended('inactive', '0'), false);
  assert.equal(ended('active', '0'), false);
  assert.equal(ended('inactive', '1'), true);
  assert.equal(ended('inactive', '2'), true);
  assert.equal(ended('failed', '0'), true);
});

test('a unit gets arguments without blanks by $ARGUMENTS, and any other value by its own name', () => {
  const spec = { name: 'node-test', argv: ['/bin/x', '-D', '--port=1'], configDigest: '' } as const;
  assert.equal(environmentOf(spec), 'ARGUMENTS="-D --port=1"\n');
  const environment = { CONF: 'CPUs=2 Feature="a"', ODD: '$HOME `x` \\' };
  assert.deepEqual(environmentOf({ ...spec, environment }).split('\n'), [
    'CONF="CPUs=2 Feature=\\"a\\""',
    'ODD="\\$HOME \\`x\\` \\\\"',
    'ARGUMENTS="-D --port=1"',
    '',
  ]);
  assert.throws(
    () => environmentOf({ ...spec, argv: ['/bin/x', 'a b'] }),
    /an argument that a unit cannot take: a b/,
  );
});
