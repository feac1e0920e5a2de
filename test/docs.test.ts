import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import * as path from 'node:path';
import { test } from 'node:test';
import { DEFAULT_SETTINGS, settingFields } from '../agent/base/config/settings.ts';
import { portTable } from '../agent/runtime/contract/ports.ts';

/** What an operator may come across is explained in the manual: a new code, kind or setting must be added there. */

const ROOT = path.join(import.meta.dirname, '..');
const manual = readFileSync(path.join(ROOT, 'docs/guides/cluster.md'), 'utf8');
const named = new Set([...manual.matchAll(/`([a-z]+(?:[._][a-z0-9_-]+)*)`/g)].map(([, word]) => word));

const sources = globSync('agent/**/*.ts', { cwd: ROOT })
  .filter((file) => !/\.test\.ts$|\/testing\/|^agent\/(node\/installer|base\/host)\//.test(file))
  .map((file) => readFileSync(path.join(ROOT, file), 'utf8'));

const WORD = /'([a-z]+\.[a-z-]+)'/g;

/** All `'a.b'` on lines of this form. */
function wordsOn(lines: RegExp): Set<string> {
  const found = sources.flatMap((text) => [...text.matchAll(lines)].map(([line]) => line));
  return new Set(found.flatMap((line) => [...line.matchAll(WORD)].map(([, word = '']) => word)));
}

test('the manual explains every condition code', () => {
  // A condition says its state right below its code.
  const codes = wordsOn(/code: [^\n]*'[^\n]*,\n\s*state: /g);
  assert.ok(codes.size > 30, [...codes].join(' '));
  assert.deepEqual(
    [...codes].filter((code) => !named.has(code)),
    [],
  );
});

test('the manual explains every kind of event', () => {
  const kinds = new Set([
    // An event has its summary right behind its kind.
    ...wordsOn(/\bkind: [^\n]*'[^\n]*',\s*summary/g),
    ...wordsOn(/(?:\['member\.|tell\('node\.)[^\n]*/g),
  ]);
  assert.ok(kinds.size > 15, [...kinds].join(' '));
  assert.deepEqual(
    [...kinds].filter((kind) => !named.has(kind)),
    [],
  );
});

test('the manual explains every setting', () => {
  const settings = settingFields().map(({ path: words }) => words.join('.'));
  assert.deepEqual(
    settings.filter((setting) => !named.has(setting)),
    [],
  );
});

test('the manual lists every port, who can reach it, and its purpose', () => {
  const [, section = ''] = /^## Ports$(.*?)^## /ms.exec(manual) ?? [];
  const rows = [...section.matchAll(/^\| (\d.*?) +\| (.+?) +\| (.+?) +\|$/gm)].map(([, ...cells]) => cells);
  const table = portTable(DEFAULT_SETTINGS);
  const audiences = { node: 'this node', mesh: 'mesh', lan: 'LAN' };
  assert.deepEqual(
    rows.map(([port, where]) => `${port}, ${where}`),
    table.map(({ port, protocol, audience, systemOnly }) => {
      const guarded = systemOnly ? ' \\*' : '';
      return `${port} ${protocol.replace('+', ', ')}${guarded}, ${audiences[audience]}`;
    }),
  );
  for (const [index, { summary }] of table.entries())
    assert.ok(rows[index]?.[2]?.startsWith(summary), summary);
});
