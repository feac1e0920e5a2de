import assert from 'node:assert/strict';
import { test } from 'node:test';
import { commandLines } from './command-name.ts';

const SYSTEM = { '/usr/bin/node': '/usr/bin/node', '/usr/bin/npx': '/usr/bin/npx' };
const BY_NPX = {
  npm_command: 'exec',
  npm_node_execpath: '/usr/bin/node',
  CLUSTEROS_STARTED_BY: '/pinned/node',
};

/** The hints for the user and for sudo. `links` lead to the script; `others` are files that exist too. */
function hints(
  started: string,
  { cwd = '/home/u', clone = '', links = [started], others = [''], environment = {} } = {},
): string[] {
  const script = `${clone || '/package'}/bin/clusteros-build.mjs`;
  const tree: Record<string, string> = {
    ...SYSTEM,
    ...Object.fromEntries([...others, '/pinned/node'].map((file) => [file, file])),
    ...Object.fromEntries(links.map((link) => [link, script])),
  };
  const { own, sudo } = commandLines({
    script,
    clone: clone || undefined,
    pinnedNode: '/pinned/node',
    cwd,
    environment: {
      PATH: '/usr/local/bin:/usr/bin',
      CLUSTEROS_STARTED_AS: started,
      CLUSTEROS_STARTED_BY: '/usr/bin/node',
      ...environment,
    },
    real: (file) => tree[file],
  });
  return [own, sudo];
}

const both = (command: string) => [command, `sudo ${command}`];

test('a clone is named by npx in its folders, and by its path elsewhere', () => {
  const script = '/src/bin/clusteros-build.mjs';
  const clone = { clone: '/src', others: ['/src/package.json', '/src/pulumi/package.json'] };
  assert.deepEqual(hints(script, { ...clone, cwd: '/src/docs' }), both('npx clusteros-build'));
  assert.deepEqual(hints(script, clone), both(script));
  assert.deepEqual(hints(script, { ...clone, cwd: '/src/pulumi' }), both(script));
  const cached = '/home/u/.npm/_npx/1/node_modules/.bin/clusteros-build';
  assert.deepEqual(hints(cached, { ...clone, environment: BY_NPX }), both(script));
});

test('npx is named only inside a project that has the package installed', () => {
  const link = '/lab/node_modules/.bin/clusteros-build';
  const environment = { ...BY_NPX, PATH: '/lab/node_modules/.bin:/usr/bin' };
  const others = ['/lab/package.json', '/other/package.json'];
  assert.deepEqual(hints(link, { cwd: '/lab/a', others, environment }), both('npx clusteros-build'));
  assert.deepEqual(hints(link, { cwd: '/other', others, environment }), both(link));
  assert.deepEqual(hints(link, { cwd: '/lab', others }), both(link));
});

test('a global command is named as in PATH, and by its path where sudo would not find it', () => {
  assert.deepEqual(hints('/usr/local/bin/clusteros-build'), both('clusteros-build'));
  const own = '/home/u/my bin/clusteros-build';
  assert.deepEqual(hints(own, { environment: { PATH: '/home/u/my bin:/usr/bin' } }), [
    'clusteros-build',
    `sudo '${own}'`,
  ]);
  assert.deepEqual(hints(own), both(`'${own}'`));
});

test('a Node that sudo would not find is named, also below sudo', () => {
  const started = '/nvm/bin/clusteros-build';
  const environment = { CLUSTEROS_STARTED_BY: '/nvm/bin/node' };
  const others = ['/nvm/bin/node'];
  assert.deepEqual(hints(started, { others, environment: { ...environment, PATH: '/nvm/bin:/usr/bin' } }), [
    'clusteros-build',
    `sudo /nvm/bin/node ${started}`,
  ]);
  assert.deepEqual(hints(started, { others, environment }), both(`/nvm/bin/node ${started}`));
});
