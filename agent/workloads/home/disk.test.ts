import assert from 'node:assert/strict';
import { test } from 'node:test';
import { backupHint, diskConditions } from './disk.ts';

const WELL = { freeBytes: 2 ** 30, backupSeconds: 0, snapshotFailed: false };

test('status asks for a backup after a week', () => {
  assert.equal(backupHint(JSON.stringify(WELL), new Date('1970-01-07T23:00Z')), undefined);
  assert.match(backupHint(JSON.stringify(WELL), new Date('1970-01-08T01:00Z')) ?? '', /no backup for 7 days/);
  assert.equal(backupHint('', new Date('2030-01-01')), undefined);
});

test('a full disk, missing quotas and a failed snapshot are conditions', () => {
  for (const report of [JSON.stringify(WELL), '']) assert.deepEqual(diskConditions(report, false), []);
  const found = diskConditions(JSON.stringify({ ...WELL, freeBytes: 0, snapshotFailed: true }), true);
  assert.deepEqual(
    found.map(({ code }) => code),
    ['home.full', 'home.no-quota', 'home.no-snapshot'],
  );
});
