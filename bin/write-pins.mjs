#!/usr/bin/env node
/** `npm run pins`: write the packages of the lock file into package.json, see pins.mjs. */
import { execFileSync } from 'node:child_process';
import * as fs from 'node:fs';
import * as path from 'node:path';
import { ROOT } from './installation.mjs';
import { pinnedDependencies } from './pins.mjs';

const read = (/** @type {string} */ name) => JSON.parse(fs.readFileSync(path.join(ROOT, name), 'utf8'));

/** @param {Parameters<typeof pinnedDependencies>[0]} locked */
function pin(locked) {
  const manifest = read('package.json');
  const dependencies = pinnedDependencies(locked, manifest.dependencies);
  fs.writeFileSync(
    path.join(ROOT, 'package.json'),
    `${JSON.stringify({ ...manifest, dependencies }, null, 2)}\n`,
  );
  const flags = ['--omit-lockfile-registry-resolved', '--ignore-scripts', '--no-audit'];
  execFileSync('npm', ['install', ...flags, '--no-fund'], { cwd: ROOT, stdio: 'inherit' });
}

// Without the old pins, npm drops the packages that nothing else needs.
pin({});
pin(read('package-lock.json').packages);
