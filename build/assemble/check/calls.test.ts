import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ALL_LAYERS } from '../../../image-layers/layers.ts';
import { callsOf } from './calls.ts';
import { readScript } from './shell-script.ts';

const namesIn = (path: string, text: string) =>
  callsOf({ path, mode: 0o644, text })
    .map(([name]) => name)
    .sort()
    .join(' ');

const SCRIPTS: readonly (readonly [what: string, script: string, programs: string])[] = [
  ['lists and pipes', 'a 1; b && ! c || d | e &\nf \\\n g # h', 'a b c d e f'],
  [
    'conditions and loops',
    'if a; then b; else c; fi; for x in y z; do d; done; until e; do :; done',
    'a b c d e',
  ],
  ['substitutions', 'x=$(a "$(b)") y="`c` $\x7bz:-$(d)}" e < <(f) $((g * $(h)))', 'a b c d e f h'],
  ['quotes', `a 'b; c' "d | \\" e" f\\;g`, 'a'],
  ['redirections', '>x 2>&1 a <y >>z; { b; } &>w; (c) <<<v', 'a b c'],
  [
    'patterns of case',
    'case $(a) in\nx | y) b ;;\n# z) no\n(*")") case $1 in w) c; esac ;;\nv) ;;\nesac; d',
    'a b c d',
  ],
  ['here-documents', "a <<END | b\nno $x\nEND\nc <<-'X'\n\tnor\n\tX\nd", 'a b c d'],
  ['functions', 'f() { a; }\nfunction g { b; }\nf; g', 'a b'],
  ["bash's tests, sums and arrays", '[[ $x =~ (y|z) && w < v ]] && ((n > m)); l=(p q); a', 'a'],
  [
    'programs that run programs',
    'exec timeout --signal=KILL 5 env X="$y" a; b | xargs -r c',
    'a b c env timeout xargs',
  ],
  ['an option that may take a word', 'timeout -s KILL 5 a; xargs -I x b', 'timeout xargs'],
  ['traps and inner shells', `trap 'a "$x"' EXIT; trap - EXIT; sh -ec 'b | c'`, 'a b c sh'],
  ['programs that are tested first', 'command -v a && a; [ ! -x /opt/b ] || /opt/b; c', 'c'],
  ['what is known only at run time', '$a; "$b/c"; ./d; /run/e; /var/lib/f', ''],
  ['a library of functions', '. /lib/lsb/init-functions; log_daemon_msg; /bin/a', '/bin/a'],
];

for (const [what, script, programs] of SCRIPTS) {
  test(`the programs of a script are found: ${what}`, () => {
    assert.equal(namesIn('/s', `#!/bin/sh\n${script}\n`).replace('/bin/sh', '').trim(), programs);
  });
}

test('of a script in another language, only the interpreter counts', () => {
  assert.equal(namesIn('/s', '#!/usr/bin/env python3\nimport os\n'), '/usr/bin/env python3');
});

test('a unit runs its commands and the scripts in them, except behind a condition', () => {
  const text = `[Unit]\nConditionFileIsExecutable=/opt/x\n[Service]\nExecStart=\nExecStartPre=+-/bin/a --b\nExecStop=c\nExecReload=/opt/x\nExecStart=/bin/sh -c '[ "$$X" ] || exec d; $$Y'\n`;
  assert.equal(namesIn('/etc/systemd/system/a.service', text), '/bin/a /bin/sh c d');
});

test('udev, PAM and sshd run the programs that their files name', () => {
  assert.equal(
    namesIn('/etc/udev/rules.d/a.rules', 'ACTION=="add", RUN+="/bin/a b"\n# RUN+="/no"\n'),
    '/bin/a',
  );
  assert.equal(namesIn('/etc/pam.d/a', 'session optional pam_exec.so quiet /bin/b /c\n'), '/bin/b');
  assert.equal(namesIn('/etc/ssh/sshd_config.d/a.conf', 'AuthorizedKeysCommand /bin/c %u\n'), '/bin/c');
});

test('every script of a layer is read to its end: a command behind it is found', () => {
  for (const { path, text } of ALL_LAYERS.flatMap(({ files }) => files))
    if (/^#!\/bin\/(ba)?sh\n/.test(text))
      assert.deepEqual(readScript(`${text}last\n`).commands.at(-1), ['last'], path);
});

test('a script that is cut off anywhere is read without hanging', () => {
  const text = SCRIPTS.map(([, script]) => script).join('\n');
  for (let end = 2; end < text.length; end++)
    assert.equal(readScript(text.slice(0, end)).commands[0]?.[0], 'a');
});
