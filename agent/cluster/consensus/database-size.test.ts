import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createShownSize } from './database-size.ts';

test('a small change of the database is shown after a minute, a large one at once', () => {
  const shown = createShownSize();
  assert.deepEqual(
    [shown(100, 0), shown(200, 10_000), shown(300, 60_000), shown(5e6, 61_000), shown(undefined, 62_000)],
    [100, 100, 300, 5e6, undefined],
  );
});
