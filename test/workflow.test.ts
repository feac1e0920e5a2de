import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import * as path from 'node:path';
import { test } from 'node:test';
import { parse } from 'yaml';
import * as z from 'zod';
import programs from '../bin/host-programs.json' with { type: 'json' };
import { cacheFolderOf } from '../build/cache.ts';
import { RELEASE_FOLDER } from '../build/cli/release.ts';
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

// test/commands.test.ts looks at its calls of clusteros-build.
test('the example GitHub workflow is valid, and names scripts, packages and folders that exist', () => {
  const file = path.join(import.meta.dirname, '../examples/github-workflow.yml');
  const { steps } = workflow.parse(parse(readFileSync(file, 'utf8'))).jobs.image;
  const lines = steps.flatMap((step) => ('run' in step ? [step.run] : []));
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
