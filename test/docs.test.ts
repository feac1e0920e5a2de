/** The manual agrees with the code: its reference is up to date, its codes exist, and its links lead somewhere. */
import assert from 'node:assert/strict';
import { existsSync, globSync, readFileSync } from 'node:fs';
import * as path from 'node:path';
import { test } from 'node:test';
import { settingFields } from '../agent/base/config/settings.ts';
import { CONDITIONS, EVENTS, type Meaning } from './manual/codes.ts';
import { REFERENCE, referencePages } from './manual/reference.ts';

const ROOT = path.join(import.meta.dirname, '..');
const FOLDERS = '{agent,bench,bin,build,docs,examples,firstboot,image-layers,packer,qemu,settings,test}';
const read = (file: string): string => readFileSync(path.resolve(ROOT, file), 'utf8');
const captured = (text: string, pattern: RegExp): string[] =>
  [...text.matchAll(pattern)].map(([, it = '']) => it);

const agent = globSync('agent/**/*.ts', { cwd: ROOT })
  .filter((file) => !/\.test\.ts$|\/testing\/|^agent\/node\/installer\//.test(file))
  .map(read)
  .join('\n');

const WORD = /'([a-z][a-z0-9]*\.[a-z0-9-]+)'/g;

/** All `'a.b'` on lines of this form. */
const wordsOn = (lines: RegExp): string[] => captured((agent.match(lines) ?? []).join('\n'), WORD);

/** Each of `found` is listed, and each listed code is in the source, whole or as a template after `code:` or `kind:`. */
function assertListed(table: readonly Meaning[], found: readonly string[]): void {
  const listed = table.flatMap(([codes]) => codes);
  assert.deepEqual(
    [...new Set(found)].filter((code) => !listed.includes(code)),
    [],
    'add to test/manual/codes.ts',
  );
  const words = new Set(captured(agent, WORD));
  const templates = captured(agent, /\b(?:code|kind): `((?:[\w.-]|\$\{[^}`]*\})+)`/g).map(
    (template) => new RegExp(`^${template.replaceAll(/\$\{.*?\}/g, '\\w+').replaceAll('.', '\\.')}$`),
  );
  const gone = listed.filter((code) => !words.has(code) && !templates.some((it) => it.test(code)));
  assert.deepEqual(gone, [], 'remove from test/manual/codes.ts');
}

test('the generated reference is up to date', () => {
  for (const [name, text] of referencePages())
    assert.ok(read(path.join(REFERENCE, name)) === text, `${name} is outdated; run: npm run schema`);
});

test('the reference lists the condition codes of the agent, and no others', () => {
  // A condition says its state right below its code.
  const codes = wordsOn(/code: [^\n]*'[^\n]*,\n\s*state: /g);
  assert.ok(codes.length > 30 && codes.includes('k3s.system-pods'), codes.join(' '));
  assertListed(CONDITIONS, codes);
});

test('the reference lists the event kinds of the agent, and no others', () => {
  const kinds = [
    // An event has its summary right behind its kind.
    ...wordsOn(/\bkind: [^\n]*'[^\n]*',\s*summary/g),
    ...wordsOn(/(?:\['member\.|tell\('node\.)[^\n]*/g),
  ];
  assert.ok(kinds.length > 15, kinds.join(' '));
  assertListed(EVENTS, kinds);
});

test('the reference has a row for every setting of a node', () => {
  const rows = captured(read('docs/reference/node-yaml.md'), /^\| `([^`]+)`/gm);
  const settings = settingFields().map(({ path: words }) => words.join('.'));
  assert.deepEqual(
    settings.filter((setting) => !rows.includes(setting)),
    [],
  );
});

const withoutCode = (file: string): string => read(file).replaceAll(/^```.*?^```/gms, '');

/** As GitHub makes them from headings. */
function anchorsOf(file: string): string[] {
  return captured(withoutCode(file), /^#+ (.*)$/gm).map((heading) =>
    heading
      .toLowerCase()
      .replaceAll(/[^\w -]/g, '')
      .replaceAll(' ', '-'),
  );
}

test('every relative link in Markdown leads to a file, and to a heading if it names one', () => {
  const links = globSync(['*.md', `${FOLDERS}/**/*.md`], { cwd: ROOT }).flatMap((file) =>
    captured(withoutCode(file), /(?:\]\(|<img src=")(?!https?:)([^)"\s]+)/g).map((link) => ({ file, link })),
  );
  assert.ok(links.length > 100, `${links.length} links were found`);
  const broken = links.filter(({ file, link }) => {
    const [place = '', anchor] = link.split('#');
    const target = path.resolve(ROOT, place === '' ? file : path.join(path.dirname(file), place));
    return !existsSync(target) || (anchor !== undefined && !anchorsOf(target).includes(anchor));
  });
  assert.deepEqual(broken, []);
});

test('every page that the source names exists', () => {
  const files = globSync(['*.md', `${FOLDERS}/**/*`, 'pulumi/{,example/}*.ts'], {
    cwd: ROOT,
    withFileTypes: true,
  })
    .filter((entry) => entry.isFile() && !/\.(test\.ts|png|gz|zst)$/.test(entry.name))
    .map((entry) => path.resolve(ROOT, entry.parentPath, entry.name));
  const missing = files.flatMap((file) =>
    captured(read(file), /(?<![\w/])(docs\/[a-z/-]+\.md)\b/g)
      .filter((page) => !existsSync(path.join(ROOT, page)))
      .map((page) => `${path.relative(ROOT, file)}: ${page}`),
  );
  assert.deepEqual(missing, []);
});
