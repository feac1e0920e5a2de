import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import * as path from 'node:path';
import { test } from 'node:test';
import { parse } from 'yaml';
import * as z from 'zod';
import programs from '../bin/host-programs.json' with { type: 'json' };
import { cacheFolderOf } from '../build/cache.ts';
import { RELEASE_FOLDER } from '../build/cli/release.ts';
import { BASE_NAMES } from '../image-layers/layer.ts';
import manifest from '../package.json' with { type: 'json' };

/** What of a workflow we use, by GitHub's "Workflow syntax for GitHub Actions". */
const workflow = z.strictObject({
  name: z.string(),
  on: z.array(z.enum(['push', 'workflow_dispatch'])),
  permissions: z.strictObject({ contents: z.literal('read') }),
  jobs: z.strictObject({
    image: z.strictObject({
      'runs-on': z.string(),
      'timeout-minutes': z.int(),
      strategy: z.strictObject({
        'fail-fast': z.literal(false),
        matrix: z.strictObject({ base: z.array(z.enum(BASE_NAMES)) }),
      }),
      env: z.strictObject({ BASE: z.string().regex(/^\$\{\{ matrix\.base \}\}$/) }),
      steps: z.array(
        z.union([
          z.strictObject({ run: z.string() }),
          z.strictObject({
            uses: z.string().regex(/^actions\/[a-z-]+@v\d+$/),
            with: z.record(z.string(), z.union([z.string(), z.number()])).optional(),
          }),
        ]),
      ),
    }),
  }),
});

const file = path.join(import.meta.dirname, '../examples/github-workflow.yml');
const { steps, strategy } = workflow.parse(parse(readFileSync(file, 'utf8'))).jobs.image;
const lines = steps.flatMap((step) => ('run' in step ? [step.run] : []));

test('the example GitHub workflow builds each Ubuntu base, boots it and runs a job', () => {
  const bases = BASE_NAMES.filter((name) => name.startsWith('ubuntu-'));
  assert.deepEqual(
    bases.filter((name) => !strategy.matrix.base.includes(name)),
    [],
  );
  assert.match(lines.join('\n'), /release --base "\$BASE"\n.* boot --run 'srun hostname/);
  // Each job of the matrix keeps a cache and an artifact of its own.
  const names = steps.flatMap((step) => ('uses' in step && (step.with?.key ?? step.with?.name)) || []);
  assert.deepEqual(
    names.map((name) => String(name).includes('matrix.base')),
    [true, true],
  );
});

// test/commands.test.ts looks at its calls of clusteros-build.
test('the example GitHub workflow is valid, and names scripts, packages and folders that exist', () => {
  const known = [
    ...Object.keys(manifest.scripts).map((name) => `npm run ${name}`),
    ...programs.map((each) => `sudo apt-get install --yes ${each.package}`),
    'sudo chown "$USER" /dev/kvm',
    'sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0',
  ];
  assert.deepEqual(
    lines.filter((line) => !known.includes(line) && !line.startsWith('npx clusteros-build ')),
    [],
  );
  const folders = steps.flatMap((step) => ('uses' in step && step.with?.path) || []);
  assert.deepEqual(folders, [cacheFolderOf({ HOME: '~' }), `${RELEASE_FOLDER}/`]);
});
