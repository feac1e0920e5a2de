/**
 * What accounts, notebooks and shared homes cost, against a machine without them, in one run:
 *
 *   npm run bench:people [-- notebook|accounts|home ...]
 */

import { loadavg } from 'node:os';
import { classroom } from '../test/cluster/notebooks/classroom.ts';
import { table } from './figures.ts';
import { homeRows } from './people-home.ts';
import { accountRows, notebookRows } from './people-logins.ts';

const parts = process.argv.slice(2);
const wants = (part: string) => parts.length === 0 || parts.includes(part);

const rows = [['what', 'figure', 'aim', '']];
if (wants('notebook') || wants('accounts')) {
  const room = await classroom('cospeople', '10.114');
  try {
    if (wants('notebook')) rows.push(...(await notebookRows(room)));
    if (wants('accounts')) rows.push(...(await accountRows(room)));
  } finally {
    await room.end();
  }
}
if (wants('home')) rows.push(...(await homeRows()));
process.stdout.write(`load ${loadavg()[0]?.toFixed(1)}\n${table(rows)}`);
