import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import * as path from 'node:path';
import { after, before, describe, test } from 'node:test';
import { eventually } from '../cluster/waits.ts';
import { needsIn } from './collect.ts';
import { parseCommand } from './command.ts';
import { deepIn } from './depth-list.ts';
import { flakyLines, totalLine } from './report.ts';
import { runAll } from './run-all.ts';
import { filesOfShard } from './shards.ts';
import { overBudget } from './times.ts';

const ROOT = path.join(import.meta.dirname, '..', '..');

test('a file declares its needs, and an unknown word is an error that names the file', () => {
  assert.deepEqual(needsIn('x', '// needs: images, cpu 1.5, memory 3 GiB\n'), {
    ...{ cpu: 1.5, memoryMiB: 3072, images: true, heavy: true, deadlines: false },
  });
  assert.equal(needsIn('x', '// needs: images, deadlines\n').heavy, false);
  assert.deepEqual(needsIn('x', 'no such line'), {
    cpu: 1,
    memoryMiB: 400,
    images: false,
    heavy: false,
    deadlines: false,
  });
  assert.throws(() => needsIn('some.test.ts', '// needs: 3 cpus\n'), /some\.test\.ts: "needs: 3 cpus"/);
});

test('unknown words on the command line are refused', () => {
  assert.deepEqual(parseCommand(['--al']), { wrong: 'unknown test argument "--al"' });
  assert.match(parseCommand(['--name', '(']).wrong, /^--name: Invalid regular expression/);
  const command = parseCommand(['unit', 'a.test.ts', '--name', 'of a node']);
  assert.ok(!('wrong' in command));
  assert.deepEqual(
    [command.kinds, command.files, command.namePatterns],
    [['unit'], ['a.test.ts'], ['of a node']],
  );
});

test('calls of depth are found in the sources, even over several lines', () => {
  const call = ['dep', 'th('].join('');
  const source = `skip: ${call}'one thing', 3)\nconst N = howMany(\n  1,\n  1_000,\n  'another',\n  0.5,\n);`;
  assert.deepEqual(deepIn('f', source), [
    { file: 'f', what: 'one thing', minutes: 3 },
    { file: 'f', what: 'another', minutes: 0.5 },
  ]);
});

test('a file over twice its budget is named, except for a few seconds', () => {
  const seen = new Map([
    ['long', 100],
    ['well', 79],
    ['short', 5],
    ['unknown', 30],
  ]);
  assert.deepEqual(overBudget(seen, { long: 40, well: 40, short: 1 }), [
    'long took 100 s, its budget is 40 s',
    'unknown took 30 s, its budget is 1 s',
  ]);
});

test('shards have each file once and about the same length; a wrong one is refused', () => {
  const seconds = { a: 90, b: 50, c: 40, d: 5 };
  const parts = [1, 2].map((number) => filesOfShard(['e', 'd', 'c', 'b', 'a'], seconds, { number, of: 2 }));
  assert.deepEqual(parts, [
    ['a', 'd'],
    ['b', 'c', 'e'],
  ]);
  assert.deepEqual(parseCommand(['--shard', '2/8']).shard, { number: 2, of: 8 });
  for (const wrong of ['0/8', '9/8', '2', ''])
    assert.match(parseCommand(['--shard', wrong]).wrong, /^--shard takes N\/M/);
});

test('a failed scenario runs once more, alone, and is FLAKY if it then passes', async (t) => {
  const logs = mkdtempSync(path.join(ROOT, '.cache', 'runner-test-'));
  t.after(() => rmSync(logs, { recursive: true }));
  const job = (name, scenario) => ({ name, scenario, files: [name], seconds: 1, cpu: 0.1, memoryMiB: 1 });
  const jobs = [
    job('flaky', true),
    job('broken', true),
    job('unit', false),
    job('well', true),
    job('shy', true),
  ];
  const runWith = async (retries) => {
    const runs = [];
    let running = 0;
    const run = async (job) => {
      const isFirst = !runs.some(({ name }) => name === job.name);
      running += 1;
      await new Promise(setImmediate);
      runs.push({ name: job.name, running: running-- });
      const failed = job.name === 'well' || (['flaky', 'shy'].includes(job.name) && !isFirst) ? 0 : 1;
      const skipped = job.name === 'shy' && !isFirst ? ['not this time'] : [];
      const failures = [{ name: 'a race', transcripts: ['/tmp/x.txt'] }];
      return { job, failed, passed: 1 - failed, seconds: 0, text: `first: ${isFirst}`, failures, skipped };
    };
    const options = { logs, retries, print() {}, signal: new AbortController().signal };
    return { ...(await runAll(jobs, options, run)), again: runs.slice(jobs.length) };
  };
  const { outcomes, flaky, again } = await runWith(true);
  assert.deepEqual(again, [
    { name: 'flaky', running: 1 },
    { name: 'broken', running: 1 },
    { name: 'shy', running: 1 },
  ]);
  assert.equal(totalLine(outcomes), '2 passed, 3 failed\n');
  assert.deepEqual(flakyLines(flaky, logs), [
    `FLAKY flaky: a race (first run: /tmp/x.txt, ${logs}/flaky.log)`,
  ]);
  assert.equal(readFileSync(`${logs}/flaky.log`, 'utf8'), 'first: true');
  assert.deepEqual((await runWith(false)).again, []);
});

describe('a run', () => {
  let folder: string;
  before(() => {
    folder = mkdtempSync(path.join(ROOT, '.cache', 'runner-test-'));
  });
  after(() => rmSync(folder, { recursive: true }));

  const { NODE_TEST_CONTEXT: _, ...env } = process.env;
  const MAIN = path.join(import.meta.dirname, 'main.ts');
  const sample = (text: string, name = 'sample') => {
    const file = path.join(folder, `${name}.test.ts`);
    writeFileSync(file, `import { after, describe, test } from 'node:test';\n${text}`);
    return file;
  };
  const ran = (text: string, ...more: string[]) => {
    const argv = [MAIN, sample(text), ...more];
    const { stdout, status } = spawnSync(process.execPath, argv, { cwd: ROOT, env, encoding: 'utf8' });
    return { stdout, status, last: stdout.trimEnd().split('\n').at(-1) };
  };

  test('that fails ends with the failures and the path of the full log', () => {
    const { stdout, status, last } = ran(
      "test('a thing', () => {\n  process.stderr.write('more: /tmp/clusteros-transcripts/x.txt\\n');\n  throw new Error('of a kind');\n});\ntest('another', () => {});\n",
    );
    assert.equal(last, '1 passed, 1 failed');
    assert.equal(status, 1);
    assert.match(
      stdout,
      /once more, what failed:\n✖ a thing \(\.cache\/runner-test-\w+\/sample\.test\.ts:2\)\n.*of a kind/,
    );
    assert.match(stdout, /all that it said: \S+sample\.test\.ts\.log/);
  });

  test('that fails repeats both ends of a long message, and the state of the cluster', () => {
    const page = '── what the agents said\nlast words\n── how they are\nnode1 waits\n── what runs\n1 init\n';
    const message = Array.from({ length: 100 }, (_, at) => `line ${at}`).join('\n');
    const { stdout } = ran(
      `test('a thing', () => {
        process.stderr.write(${JSON.stringify(page)});
        throw new Error(${JSON.stringify(message)});
      });`,
    );
    const [, end = ''] = stdout.split('once more, what failed:');
    assert.match(end, /line 0\n.*lines are left out.*line 99\n.*last words\n.*node1 waits\n/s);
    assert.doesNotMatch(end, /line 50|1 init/);
  });

  test('that skips says how many and why', () => {
    const { stdout, status, last } = ran(
      "test('a thing', { skip: 'not root' }, () => {});\ntest('other', { skip: 'not root' }, () => {});\ntest('third', () => {});\n",
    );
    assert.match(stdout, /^skipped: 2, not root$/m);
    assert.equal(last, '1 passed, 0 failed');
    assert.equal(status, 0);
  });

  test('fails when a suite or its hook throws, and when a file exits early', () => {
    for (const [text, said] of [
      ["describe('s', () => { throw Error('its body'); });", /its body/],
      [
        "describe('s', () => { after(() => { throw Error('its hook'); }); test('x', () => {}); });",
        /its hook/,
      ],
      ["test('b', () => new Promise(() => setTimeout(process.exit, 200, 0)));", /exited before its tests/],
    ]) {
      const { stdout, status } = ran(`test('a', () => {});\n${text}`);
      assert.equal(status, 1, text);
      assert.match(stdout.split('once more, what failed:')[1], said);
    }
  });

  test('by name passes where one file has a match, and fails where none has', () => {
    const other = sample("test('wanted', () => {});", 'other');
    assert.equal(ran("test('a', () => {});", other, '--name', 'wanted').last, '1 passed, 0 failed');
    assert.equal(ran("test('a', () => {});", other, '--name', 'nothing').status, 1);
  });

  test('of files that share a process names the one that is empty or does not load', () => {
    const outcome = (text: string) => {
      const files = [sample(text, 'bad'), sample("test('a', () => {});")].map((it) =>
        path.relative(ROOT, it),
      );
      const script = `import { runJob } from '${path.join(import.meta.dirname, 'run-job.ts')}';
        const options = { root: process.cwd(), limitMs: Infinity, usage: '${folder}' };
        console.log(JSON.stringify(await runJob({ name: 'both', files: ${JSON.stringify(files)} }, options)));`;
      const file = path.join(folder, 'job.mjs');
      writeFileSync(file, script);
      return JSON.parse(spawnSync(process.execPath, [file], { cwd: ROOT, env, encoding: 'utf8' }).stdout);
    };
    for (const text of ['', "throw Error('at once');"]) {
      const { passed, failed, failures } = outcome(text);
      assert.deepEqual([passed, failed], [1, 1]);
      assert.match(failures[0].name, /bad\.test\.ts/);
    }
  });

  test('that is stopped ends what its tests have started', async () => {
    const soon = { deadlineMs: 60_000 };
    const mark = path.join(folder, 'pid');
    const file = sample(`import { spawn } from 'node:child_process';
      test('a', () => new Promise(() => spawn('sh', ['-c', 'echo $$ > ${mark}; exec sleep 120'])));`);
    const runner = spawn(process.execPath, [MAIN, file], { cwd: ROOT, env, stdio: 'ignore' });
    const pid = await eventually(
      'sleep runs',
      () => existsSync(mark) && readFileSync(mark, 'utf8').trim(),
      soon,
    );
    runner.kill('SIGTERM');
    assert.deepEqual(await once(runner, 'exit'), [143, null]);
    await eventually('sleep has ended', () => !existsSync(`/proc/${pid}/exe`), soon);
  });

  test('of a file without tests, or one that cannot be read, fails', () => {
    assert.equal(ran('').last, '0 passed, 1 failed');
    assert.equal(ran("import './not-there.ts';\n").last, '0 passed, 1 failed');
  });
});
