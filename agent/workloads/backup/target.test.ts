import assert from 'node:assert/strict';
import { test } from 'node:test';
import { backupSchema, parsePlace } from '../../base/config/backup.ts';
import { backupName, expired } from './target.ts';

const on = (day: number, series = 'aa'): string => backupName('lab', series, `2026-01-0${day}T00:00:00.000Z`);

test('only old backups and interrupted uploads of the same series expire', () => {
  const names = [on(3), on(2), on(4), `${on(4)}.tmp`, on(1, 'bb'), `${on(2)}.keep`, 'notes.tmp'];
  assert.deepEqual(expired(names, on(5), 3), [on(2), `${on(4)}.tmp`]);
  assert.deepEqual(expired([on(1), on(2)], on(1), 1), [on(2)]);
});

test('a target is a folder, or an SSH server as scp or a URL writes it', () => {
  const read = (text: string): string => Object.values(parsePlace(text) ?? {}).join('|');
  assert.equal(read('/mnt/my disk'), '/mnt/my disk||');
  assert.equal(read('me@nas:~/lab'), 'lab|me@nas|');
  assert.equal(read('nas:'), '.|nas|');
  assert.equal(read('sftp://me@[fd00::1]:2222/lab'), '/lab|me@[fd00::1]|2222');
  for (const text of ['lab', '-oX:y', 'nas:a"b', 'nas:a\nb', 'https://nas/lab']) assert.equal(read(text), '');
});

test('the settings refuse a mistyped recipient, and a password in a repository', () => {
  for (const wrong of [
    { recipients: [`age1${'q'.repeat(58)}`] },
    { homes: { repository: 'rest:https://a:b@nas/' } },
  ])
    assert.equal(backupSchema.safeParse(wrong).success, false);
});
