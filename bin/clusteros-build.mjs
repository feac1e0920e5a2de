#!/usr/bin/env node
/** `clusteros-build`: install the missing npm packages of a clone, then run build/main.ts with the pinned Node. */
import * as path from 'node:path';
import { ROOT } from './installation.mjs';
import { becomePinnedNode } from './launch.mjs';
import { ensureNpmPackages } from './npm-packages.mjs';
import { runMain, SetupError } from './setup-error.mjs';

await runMain(async () => {
  requireWorkingDirectory();
  await ensureNpmPackages();
  becomePinnedNode([path.join(ROOT, 'build', 'main.ts'), ...process.argv.slice(2)], {
    // For build/host/command-name.ts.
    CLUSTEROS_STARTED_AS: process.argv[1] ?? '',
    CLUSTEROS_STARTED_BY: process.execPath,
  });
});

function requireWorkingDirectory() {
  try {
    process.cwd();
  } catch {
    throw new SetupError('the current folder no longer exists', { fix: 'cd' });
  }
}
