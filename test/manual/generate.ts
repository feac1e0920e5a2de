/** Writes the generated pages of docs/reference/. `npm run schema` runs it. */
import { writeFileSync } from 'node:fs';
import * as path from 'node:path';
import { REFERENCE, referencePages } from './reference.ts';

for (const [name, text] of referencePages()) writeFileSync(path.join(REFERENCE, name), text);
