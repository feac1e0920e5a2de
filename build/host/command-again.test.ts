import assert from 'node:assert/strict';
import { test } from 'node:test';
import { commandAgain } from './command-again.ts';
import { COMMAND } from './command-name.ts';

test('a command is repeated with its own flags quoted, others changed, and no key', () => {
  const words = ['up', '--limit', '5', '--a=1', '--new', '--name', 'x y', '--env', 'CLUSTER_AUTH_KEY=secret'];
  assert.equal(
    commandAgain({ '--limit': '9', '--a': undefined, '--new': true }, words),
    `${COMMAND} up --name 'x y' --env CLUSTER_AUTH_KEY=... --limit 9 --new`,
  );
});
