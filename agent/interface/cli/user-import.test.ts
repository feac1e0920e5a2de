import assert from 'node:assert/strict';
import { test } from 'node:test';
import { viewOf } from '../../cluster/accounts/view.ts';
import { COMMANDS } from '../../program/commands.ts';
import { fakeOperations } from '../../testing/fake-operations.ts';
import { makeSandbox } from '../../testing/sandbox.ts';
import { serveApi } from '../api/server.ts';
import { createProgram } from './program.ts';

const KNOWN = viewOf({ users: [{ name: 'anna', id: 20_000, keys: [], groups: [] }], groups: [] }, false);

/** An agent that only records what is imported, and the command line before it. */
async function station(t) {
  const { environment, paths, put } = makeSandbox(t);
  const requests = [];
  const operations = fakeOperations((name, request) => {
    if (name === 'GET /v1/accounts') return { ...KNOWN, loginPage: 'https://lab' };
    requests.push(request.accounts);
    return {
      accounts: request.accounts.map((it) => ({
        name: it.name,
        id: 1,
        link: it.linkHours && `link-${it.name}`,
      })),
    };
  });
  const listener = await serveApi(paths, () => ({}), { operations });
  t.after(() => listener.close());
  const run = async (text, ...argv) => {
    const printed = { stdout: '', stderr: '' };
    const print = (stream, more) => {
      printed[stream] += more;
    };
    const asker = { isInteractive: () => false };
    await createProgram(COMMANDS, { environment, paths, print, asker })([
      'user',
      'import',
      put('class.csv', text),
      ...argv,
    ]);
    return printed;
  };
  return { run, requests };
}

const LIST = '\ufeffLogin;Name\r\nanna;Anna Lee\r\nzoe;=Zoë\r\n';

test('an import shows its plan, and changes nothing without a yes', async (t) => {
  const { run, requests } = await station(t);
  const { stdout } = await run(LIST, '--dry-run', '--group', 'class');
  assert.match(
    stdout,
    /^anna +exists +- +class +Anna Lee\nzoe +new +- +class +=Zoë\n1 account will be created, and 1 login link/m,
  );
  await assert.rejects(run(LIST), { code: 'confirm.needed' });
  assert.deepEqual(requests, []);
});

test('the output is the links of new accounts, in the form of the input', async (t) => {
  const { run } = await station(t);
  const { stdout, stderr } = await run(LIST, '--yes');
  assert.equal(stdout, `\ufeff"account";"name";"email";"link"\r\n"zoe";"'=Zoë";"";"link-zoe"\r\n`);
  assert.match(stderr, /created 1 account\n$/);
  const again = await run('login\nanna', '--yes');
  assert.deepEqual([again.stdout, /pass --new-links/.test(again.stderr)], ['', true]);
  const { accounts } = JSON.parse((await run(LIST, '--yes', '--new-links', '--json')).stdout);
  assert.deepEqual(
    accounts.map(({ link }) => link),
    ['link-anna', 'link-zoe'],
  );
});

test('all mistakes are listed by line before anything is created', async (t) => {
  const { run, requests } = await station(t);
  const text =
    'login,group,uid\nben,,\nroot,,\n12345,,\ncleo,Sudo,\ndan,anna,\neva,,3417\nfinn,,3417\nanna,,3000\ndocker,,';
  await assert.rejects(run(text, '--yes'), ({ code, evidence }) => {
    assert.deepEqual(evidence.match(/(?<=class\.csv:)\d+/g), ['3', '4', '5', '6', '8', '9', '10']);
    return code === 'account.list';
  });
  assert.deepEqual(requests, []);
});

test('a long list is sent in parts, and one past the limit is refused', async (t) => {
  const { run, requests } = await station(t);
  const list = (length) => `login\n${Array.from({ length }, (_, at) => `s${at}\n`).join('')}`;
  assert.equal((await run(list(60), '--yes')).stdout.match(/link-s/g).length, 60);
  assert.deepEqual(
    requests.map(({ length }) => length),
    [25, 25, 10],
  );
  await assert.rejects(run(list(2001), '--yes'), /2001 rows: at most 2000/);
});
