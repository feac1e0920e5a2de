import assert from 'node:assert/strict';
import { test } from 'node:test';
import { nameMistakes } from './user-data-names.ts';

test('a time zone or an account that the node cannot have is a mistake of user-data', () => {
  const users = [
    'default',
    { name: 'slurm' },
    { name: 'operator' },
    { name: 'staff', primary_group: 'staff' },
  ];
  const mistakes = nameMistakes({ timezone: 'Europe/Berln', users });
  assert.deepEqual(
    mistakes.map(({ path }) => path.join('.')),
    ['timezone', 'users.1.name', 'users.2.name'],
  );
  assert.match(
    mistakes.map(({ text }) => text).join('\n'),
    /Europe\/Berlin.*\n.*a system account.*\n.*primary_group/,
  );
  assert.deepEqual(
    nameMistakes({ timezone: 'US/Pacific', users: [{ name: 'admin' }, { name: 'root' }] }),
    [],
  );
});
