import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readDocument } from '../agent/base/config/document.ts';
import { describeProblem } from '../agent/base/config/problems.ts';
import { parseInstallSettings } from '../agent/node/installer/settings.ts';
import { checkDefinition } from '../build/definition/load.ts';
import { describeMistake } from './mistakes.ts';
import { readYaml } from './yaml.ts';

const bytes = (text: string) => Buffer.from(text);
const said = (text: string) => readYaml(bytes(text)).mistakes.map((mistake) => describeMistake('f', mistake));

/** The same document by each of its readers: mistakes without the file's name. */
function readers(text: string | Uint8Array): string[][] {
  const content = typeof text === 'string' ? bytes(text) : text;
  const definition = checkDefinition(content);
  const install = parseInstallSettings('f', content);
  return [
    'mistakes' in definition ? definition.mistakes.map((one) => describeMistake('f', one)) : [],
    readDocument('f', content).problems.map(describeProblem),
    'mistakes' in install ? [...install.mistakes] : [],
  ];
}

test('a second YAML document is refused in all three settings files', () => {
  for (const text of ['{}\n---\n{}\n', '# x\n---\n{}\n---\n# only a comment\n', '{}\n...\n---\nwipe: all\n'])
    for (const mistakes of readers(text))
      assert.match(mistakes.join('\n'), /^f:\d:1: a second document starts here: expected one$/, text);
});

test('duplicate and unknown keys give the same errors in all three settings files', () => {
  for (const mistakes of readers('x: 1\nx: 2\n')) {
    assert.equal(mistakes.length, 2, mistakes.join('\n'));
    assert.match(mistakes.join('\n'), /^f:1:1: x: unknown key; expected one of .*\nf:2:1: duplicate key$/);
  }
});

test('UTF-8 with a byte order mark and UTF-16 are read; Latin-1 is refused', () => {
  const text = 'name: lab\n# Größe\nmesh: {port: 51821}\n';
  const little = Buffer.from(`\ufeff${text}`, 'utf16le');
  const variants = [
    bytes(`\ufeff${text}`),
    little,
    little.subarray(2),
    Buffer.from(little).swap16(),
    Buffer.from(little.subarray(2)).swap16(),
    bytes(text.replaceAll('\n', '\r\n')),
    bytes(text.replaceAll('\n', '\r')),
  ];
  for (const variant of variants)
    assert.deepEqual(readYaml(variant).value, { name: 'lab', mesh: { port: 51821 } });
  for (const mistakes of readers(Buffer.from(text, 'latin1')))
    assert.deepEqual(mistakes, ['f:2:5: the file is not text: expected UTF-8']);
});

test('an unquoted value is read as a string where a string is expected', () => {
  const install = parseInstallSettings('f', 'disk: {serial: 0123}\nwipe: [1922E199, 0x1F, true]\n');
  assert.ok('settings' in install);
  assert.equal(install.settings.disk.serial, '0123');
  assert.deepEqual(install.settings.wipe, ['1922E199', '0x1F', 'true']);
  const one = parseInstallSettings('f', 'wipe: 00071\n');
  assert.ok('settings' in one);
  assert.equal(one.settings.wipe, '00071');
  const definition = checkDefinition(
    bytes('files: [{path: /a, text: 1.50, mode: 0644}]\nseed: {hostname: 007}\n'),
  );
  assert.ok('settings' in definition);
  assert.deepEqual(definition.settings.files, [{ path: '/a', text: '1.50', mode: '0644' }]);
  assert.equal(definition.settings.seed.hostname, '007');
});

test('no mistake repeats a possible secret', () => {
  const key = Buffer.alloc(32, 7).toString('base64');
  const token = `${'A'.repeat(8)}.${'b'.repeat(24)}`;
  const secrets = [key, token, 'c2VjcmV0c2VjcmV0c2VjcmV0c2VjcmV0'];
  const texts = [
    key,
    `${token}\n`,
    `-----BEGIN OPENSSH PRIVATE KEY-----\n${secrets[2]}\n-----END OPENSSH PRIVATE KEY-----\n`,
    `name: ${key}\narch: ${token}\nseed: {ssh_authorized_keys: ["${key}"], user: "${secrets[2]}"}\n`,
    `log: {level: ${token}}\nname: "${key}\n`,
    `a: [${key}\n`,
    `? *${secrets[2]} !${secrets[2]} "${key}"\n`,
    `disk: {size: ${key}, path: ${token}}\nafter: ${secrets[2]}\n`,
  ];
  for (const text of texts)
    for (const mistakes of readers(text)) {
      assert.notEqual(mistakes.length, 0, text);
      for (const secret of secrets)
        assert.ok(!mistakes.join().includes(secret.slice(0, 12)), mistakes.join());
    }
});

test('unknown and recursive aliases are mistakes with their place', () => {
  assert.deepEqual(said('a: 1\nb: *c\n'), ['f:2:4: unknown alias']);
  const levels = Array.from({ length: 12 }, (_, i) => `k${i}: &k${i} [${`*k${i - 1},`.repeat(9)}]`);
  assert.deepEqual(said(`k: &k-1 [x]\n${levels.join('\n')}\n`), [
    'f:1:1: too many aliases: expected at most 1000000 values in total',
  ]);
  assert.deepEqual(said('a: &a [*a]\n'), ['f:1:8: an alias inside its own anchor']);
});

test('booleans of YAML 1.1 are read as cloud-init does', () => {
  assert.deepEqual(readYaml(bytes('a: yes\n')).value, { a: 'yes' });
  assert.deepEqual(readYaml(bytes('a: yes\n'), { version: '1.1' }).value, { a: true });
});

test('brackets, dashes and indentation in strings and comments are not nesting', () => {
  const stairs = Array.from({ length: 60 }, (_, level) => `${' '.repeat(level)}x\n`).join('');
  for (const text of ['\\e[1m'.repeat(60), '- '.repeat(60), '{ a: '.repeat(60), stairs]) {
    const block = text.replace(/^(?=.)/gm, '  ');
    const { value, mistakes } = readYaml(bytes(`a: ${JSON.stringify(text)}\nb: |\n${block}`));
    assert.deepEqual([mistakes, (value as { a: string }).a], [[], text]);
  }
  assert.deepEqual(said(`# ${'- [ '.repeat(60)}\na: [${'{b: 1}, '.repeat(60)}]`), []);
});

test('a structure of 40 levels is read, and a deeper one is refused in every form', () => {
  const forms = [
    (levels: number) => `a: ${'['.repeat(levels - 1)}${']'.repeat(levels - 1)}`,
    (levels: number) => `a:\n${'- '.repeat(levels - 1)}x`,
    (levels: number) => Array.from({ length: levels }, (_, level) => `${' '.repeat(level)}a:\n`).join(''),
    (levels: number) =>
      Array.from({ length: levels - 1 }, (_, i) => `k${i}: &k${i} [${i ? `*k${i - 1}` : ''}]\n`).join(''),
  ];
  for (const form of forms) {
    assert.deepEqual(said(form(40)), []);
    for (const levels of [41, 600]) assert.match(said(form(levels)).join(), /at most 40 levels$/);
  }
  assert.match(said('['.repeat(250_000)).join(), /^f:1:41: nested too deeply/);
});

test('an anchor serves hundreds of aliases and merges, within a limit on the whole', () => {
  const { value } = readYaml(bytes(`a: &a {x: 1}\nb:\n${'- {<<: *a, y: 2}\n'.repeat(500)}`));
  assert.deepEqual((value as { b: unknown[] }).b, Array(500).fill({ x: 1, y: 2 }));
  assert.match(said(`a: &a ${'x'.repeat(100_000)}\nb: [${'*a,'.repeat(200)}]`).join(), /at most 16 MiB/);
  assert.match(said(`a: &a x\nb: [${'*a,'.repeat(50_000)}]`).join(), /aliases: expected at most 5000$/);
});

test('a mistake that comes from pasting names its cause in all three settings files', () => {
  for (const [text, cause] of [
    ['version: 1\n\u00a0\u00a0name: lab\n', /a no-break space \(U\+00A0\) in column 1/],
    ['na\u200bme: lab\n', /an invisible character \(U\+200B\) in column 3/],
    ['\u201cname\u201d: lab\n', /a typographic quote/],
    ['me@box:~$ cat file\nname: lab\n', /a shell prompt/],
    ['```yaml\nname: lab\n```\n', /a Markdown code fence/],
  ] as const)
    for (const mistakes of readers(text)) assert.match(mistakes.join('\n'), cause);
});
