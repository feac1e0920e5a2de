import assert from 'node:assert/strict';
import { test } from 'node:test';
import { programs } from '../../../base/host.ts';
import { asUser, type UserRun } from './run-as-user.ts';

const RUN: UserRun = {
  ...{ user: 65534, group: 20001, umask: '0027', limitSeconds: 60 },
  environment: ['TOKEN=secret', 'LINES=a\nb=c\n', 'EMPTY='],
  argv: ['/usr/bin/env', '--null'],
  input: Buffer.from('#!/bin/sh\n__END__\necho caf\xe9\0\n', 'latin1'),
};

/** What the unit runs, here without systemd. */
function inUnit(run: Partial<UserRun>) {
  const { argv, input } = asUser({ ...RUN, ...run });
  const [program = '', ...words] = argv.slice(argv.indexOf('--') + 1);
  return programs.run([program, ...words], { input });
}

test("the unit has the user's ids, and nothing that the user wrote", () => {
  const { argv } = asUser(RUN);
  assert.ok(argv.includes('--uid=65534') && argv.includes('--gid=20001'));
  assert.deepEqual(asUser({ ...RUN, environment: [], argv: ['/bin/true', '$A %h'], umask: '0' }).argv, argv);
});

test('the program gets exactly the environment', async () => {
  const { stdout } = await inUnit({});
  assert.deepEqual(stdout.split('\0').filter(Boolean).sort(), [...RUN.environment].sort());
});

test('the program gets its words, umask and input unchanged, and gives its exit code', async () => {
  const script = 'umask; printf "[%s]" "$@"; /usr/bin/base64 /dev/stdin; exit 3';
  const { code, stdout } = await inUnit({ argv: ['/bin/sh', '-c', script, 'sh', '$A é', ''] });
  assert.equal(stdout, `0027\n[$A é][]${Buffer.from(RUN.input).toString('base64')}\n`);
  assert.equal(code, 3);
});
