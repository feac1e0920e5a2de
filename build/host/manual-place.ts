/** Hints name pages of the manual as `docs/PAGE.md`, which leads nowhere outside the clone. */
import { existsSync } from 'node:fs';
import * as path from 'node:path';
import { ROOT } from '../../bin/installation.mjs';

const PAGE = /(?<=\s)docs\/[a-z/-]+\.md\b/g;

/** The text with the whole path of each page that this installation has, unless it is the current folder. */
export function withManual(text: string, root: string = ROOT): string {
  return text.replace(PAGE, (page) => {
    const file = path.join(root, page);
    return existsSync(file) && !existsSync(page) ? file : page;
  });
}
