import assert from 'node:assert/strict';
import { test } from 'node:test';
import { tokenTable } from './token.ts';

test('the table says whether members accept a token, whatever its date says', () => {
  const expires = '2031-05-02T00:00:00.000Z';
  const shown = (expired: boolean, usesLeft: number, today: string) => {
    const [, row = ''] = tokenTable([{ id: 'a', expires, expired, usesLeft, note: 'n' }], new Date(today));
    return row.split(/ {2,}/)[2];
  };
  assert.equal(shown(false, 1, '2031-05-01'), expires);
  assert.equal(shown(true, 1, '2031-05-03'), `expired ${expires}`);
  assert.equal(shown(true, 1, '2031-05-01'), `expired early (was ${expires})`);
  assert.equal(shown(false, 0, '2031-05-01'), `used up (was ${expires})`);
  assert.equal(shown(false, 1, '2031-05-03'), `still valid (was ${expires})`);
});
