/** What the builds look for is what the agent's code calls. */
import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import * as path from 'node:path';
import { test } from 'node:test';
import { ALL_LAYERS } from '../../../image-layers/layers.ts';
import { callsOf } from './calls.ts';
import { SLURM_OPTIONS } from './slurm-options.ts';

const ROOT = path.join(import.meta.dirname, '../../..');

/** Files in which options stand apart from the name of their program. */
const OPTIONS_OF: Readonly<Record<string, string>> = { 'agent/workloads/slurm/submission.ts': 'sbatch' };
/** Options of other programs, in the files that call SLURM. */
const OF_OTHERS = Object.values({
  cp: ['force', 'link', 'recursive'],
  journalctl: ['boot', 'grep', 'lines', 'no-pager', 'output-fields', 'since', 'unit', 'until'],
  mariadb: ['execute', 'no-defaults'],
  munged: ['foreground', 'key-file', 'num-threads', 'origin', 'seed-file'],
  'node-agent': ['reason'],
  proxy: ['default-target'],
  'systemd-run': ['collect', 'description', 'pipe', 'property', 'wait'],
}).flat();

const SLURM_FILES = [
  'agent/workloads/slurm/**/*.ts',
  'image-layers/slurm/files/**/*.service',
  'image-layers/jupyterhub/files/**/{jupyterhub_config.py,clusteros_notebooks.py,notebook_helper.py,notebook}',
];

/** Without comments. */
function linesOf(patterns: readonly string[]): { file: string; line: string }[] {
  return globSync(patterns, { cwd: ROOT })
    .filter((file) => !file.endsWith('.test.ts') && !file.includes('/testing/'))
    .flatMap((file) =>
      readFileSync(path.join(ROOT, file), 'utf8')
        .split('\n')
        .map((line) => ({ file, line })),
    )
    .filter(({ line }) => !/^\s*(\/\/|\/?\*|#|-- )/.test(line));
}

function optionsIn(line: string): string[] {
  return [...line.matchAll(/(?:['`]|ExecStart=.* )--([A-Za-z][\w-]*)/g)].map(([, name = '']) => name);
}

test('a layer names each program that the agent runs', () => {
  const known = ALL_LAYERS.flatMap(({ files, programs = [] }) => [
    ...programs,
    ...files.flatMap(callsOf).map(([name]) => name),
  ]);
  const names = new Set(known.map((name) => path.basename(name)));
  const call =
    /(?:\b(?:run|runOk|slurm|versionOf|createDialogue)\(\s*\[\s*'|'\/(?:usr\/)?s?bin\/|\b(?:ask|insist)\('(?=s(?!how)))([\w./-]+)'/g;
  const text = linesOf(['agent/**/*.ts'])
    .map(({ line }) => line)
    .join('\n');
  const called = new Set([...text.matchAll(call)].map(([, name = '']) => path.basename(name)));
  assert.ok(['nft', 'wipefs', 'etcdctl', 'scancel'].every((name) => called.has(name)));
  assert.deepEqual([...called.difference(names)], [], 'add them to `programs` of the layer that brings them');
});

test('the options of SLURM that builds look for are those in the code', () => {
  const used = new Set(linesOf(SLURM_FILES).flatMap(({ line }) => optionsIn(line)));
  const listed = new Set(Object.values(SLURM_OPTIONS).flat());
  assert.deepEqual(
    [...used.difference(listed).difference(new Set(OF_OTHERS))],
    [],
    'add them to SLURM_OPTIONS, or to OF_OTHERS',
  );
  assert.deepEqual([...listed.difference(used)], [], 'remove them from SLURM_OPTIONS');
});

test('an option of SLURM is listed for the program that gets it', () => {
  const wrong = linesOf(SLURM_FILES).flatMap(({ file, line }) => {
    const program =
      OPTIONS_OF[file] ?? /['/](s(?:acct|acctmgr|batch|cancel|control|info|queue|run))'/.exec(line)?.[1];
    if (program === undefined) return [];
    const unlisted = optionsIn(line).filter((name) => !SLURM_OPTIONS[program]?.includes(name));
    return unlisted.map((name) => `${file}: ${program} --${name}`);
  });
  assert.deepEqual(wrong, []);
});
