/** `npm run bench:upgrade [-- staging|machines]`, as root: what an upgrade costs in bytes, memory and time without jobs. */
import { mkdtempSync, rmSync } from 'node:fs';
import { createProject } from '../test/upgrade/project.ts';
import { table } from './figures.ts';
import { machineFigures } from './upgrade-machines.ts';
import { stagingFigures } from './upgrade-staging.ts';

const [only] = process.argv.slice(2);
const folder = mkdtempSync('/var/tmp/cos-bench-upgrade-');
try {
  const project = await createProject(folder);
  const bundle = await project.build('b', 'upgrade-qcow2', { packages: ['tree'] });
  for (const [name, figures] of Object.entries({ staging: stagingFigures, machines: machineFigures }))
    if ((only ?? name) === name)
      console.log(table([['what', 'measured', 'aim'], ...(await figures(project, bundle))]));
} finally {
  rmSync(folder, { recursive: true, force: true });
}
