import assert from 'node:assert/strict';
import { test } from 'node:test';
import manifest from '../package.json' with { type: 'json' };
import lock from '../package-lock.json' with { type: 'json' };
import { isAlias, pinFor, pinnedDependencies, pinsIn } from './pins.mjs';

test('package.json pins every package of the lock file', () => {
  assert.deepEqual(
    pinnedDependencies(lock.packages, manifest.dependencies),
    manifest.dependencies,
    'run: npm run pins',
  );
  const locked: [string, { version: string; dev?: boolean; os?: unknown }][] = Object.entries(lock.packages);
  assert.deepEqual(
    pinsIn(manifest.dependencies)
      .map(({ place, version }) => `${place} ${version}`)
      .sort(),
    locked
      .filter(([place, { dev, os }]) => place !== '' && !dev && os === undefined && !isAlias(place))
      .map(([place, { version }]) => `${place} ${version}`)
      .sort(),
  );
});

test('an import gets the version that is nearest to its importer in the lock file', () => {
  const dependencies = pinnedDependencies(
    {
      'node_modules/a': { version: '1.0.0' },
      'node_modules/ab': { version: '1.0.0' },
      'node_modules/@s/c': { version: '1.0.0' },
      'node_modules/a/node_modules/@s/c': { version: '2.0.0' },
      'node_modules/a/node_modules/ab': { version: '3.0.0' },
      'node_modules/tool': { version: '1.0.0', dev: true },
    },
    { a: '1.0.0', gone: '=1.0.0' },
  );
  assert.deepEqual(dependencies, {
    '@s/c': '=1.0.0',
    a: '1.0.0',
    'a--ab': 'npm:ab@3.0.0',
    'a--c': 'npm:@s/c@2.0.0',
    ab: '=1.0.0',
  });
  const chosen = (name: string, importer: string) => pinFor(pinsIn(dependencies), name, importer)?.dependency;
  assert.equal(chosen('@s/c', 'a'), 'a--c');
  assert.equal(chosen('@s/c', 'a--ab'), 'a--c');
  assert.equal(chosen('@s/c', 'ab'), '@s/c');
  assert.equal(chosen('ab', 'clusteros'), 'ab');
  assert.equal(chosen('c', 'a'), undefined);
});
