/** Debian's Chromium on the LAN of a cluster, and what a student does with it. */
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import * as path from 'node:path';
import { chromium, type Page } from 'playwright-core';
import { pasteable, run } from '../../../build/host.ts';
import { holderOf } from '../leadership.ts';
import { eventually } from '../waits.ts';
import { type Classroom, SOON } from './classroom.ts';

const [CHROMIUM, CERTUTIL] = ['/usr/bin/chromium', '/usr/bin/certutil'];

/** The `skip` of a test that needs it. */
export const WITHOUT_BROWSER =
  ![CHROMIUM, CERTUTIL].every(existsSync) && 'no browser: apt-get install chromium libnss3-tools';

export type Browser = Awaited<ReturnType<typeof openBrowser>>;

/** It trusts the authority of the cluster, and checks certificates as always. */
export async function openBrowser({ beside, authority, site }: Classroom) {
  const home = mkdtempSync(path.join(tmpdir(), 'cos-browser-'));
  const [store, launcher] = [path.join(home, '.pki/nssdb'), path.join(home, 'chromium')];
  mkdirSync(store, { recursive: true });
  await run([CERTUTIL, '-d', `sql:${store}`, '-N', '--empty-password']);
  await run([CERTUTIL, '-d', `sql:${store}`, '-A', '-a', '-n', 'cluster', '-t', 'C,,'], { input: authority });
  writeFileSync(launcher, `#!/bin/sh\nexec ${pasteable([...beside, CHROMIUM])} "$@"\n`, { mode: 0o755 });
  const browser = await chromium.launch({
    executablePath: launcher,
    env: { HOME: home, PATH: '/usr/bin:/bin' },
    args: ['--disable-gpu', `--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE ${new URL(site).host}`],
  });
  return {
    /** In a window with cookies of its own. */
    async visit(url: string): Promise<Page> {
      const page = await browser.newPage({
        viewport: { width: 880, height: 560 },
        baseURL: site,
        locale: 'en-US',
      });
      page.setDefaultTimeout(SOON.deadlineMs / 2);
      await page.goto(url);
      return page;
    },
    async end(): Promise<void> {
      await browser.close();
      rmSync(home, { recursive: true, force: true });
    },
  };
}

/** With what a link has filled in, unless given. @returns whether the hub accepts it */
export async function signIn(page: Page, ...[name, password]: readonly string[]): Promise<boolean> {
  if (name !== undefined) await page.getByLabel('Username').fill(name);
  if (password !== undefined) await page.getByLabel('Password').fill(password);
  await Promise.all([page.waitForEvent('load'), page.getByRole('button', { name: 'Sign in' }).click()]);
  return !page.url().includes('/hub/login');
}

/** From the form of the hub to an empty notebook with this kernel. */
export async function startNotebook(page: Page, kernel: string): Promise<void> {
  await page.getByRole('button', { name: 'Start' }).click();
  await page.locator('.jp-LauncherCard[data-category=Notebook]', { hasText: kernel }).click();
  await page.getByText('| Idle').waitFor();
  await page.addLocatorHandler(page.getByRole('button', { name: 'No', exact: true }), (news) => news.click());
}

/** In the last cell. @returns what it prints */
export async function runCell(page: Page, code: string, timeout = 60_000): Promise<string> {
  const cells = page.locator('.jp-Notebook .jp-CodeCell');
  const index = await cells.last().getAttribute('data-windowed-list-index');
  const cell = page.locator(`.jp-CodeCell[data-windowed-list-index="${index}"]`);
  await cell.locator('.cm-content').click({ timeout });
  await cell.locator('.cm-content').fill(code);
  await page.keyboard.press('Shift+Enter');
  // The place of the output is there before its text.
  const output = cell.locator('.jp-OutputArea-output', { hasText: /\S/ }).first();
  return (await output.textContent({ timeout }))?.trim() ?? '';
}

/**
 * Moves the roles to a node other than that of the notebook, cuts its power, and runs a cell in the page that stayed open.
 *
 * @returns what the cell prints, and after how many seconds
 */
export async function runAfterLosing(
  roles: readonly string[],
  { cluster: { machines } }: Classroom,
  { page, node, code }: { readonly page: Page; readonly node: string; readonly code: string },
) {
  const hub = await holderOf(machines, 'jupyterhub');
  const lost = [hub, ...machines].find(({ name }) => name !== node) ?? hub;
  for (const role of roles) {
    if (lost === (await holderOf(machines, role))) continue;
    await lost.must(['node-agent', 'role', 'move', role, lost.name], { timeoutMs: 150_000 });
  }
  await page.addLocatorHandler(page.locator('.jp-Dialog'), () => page.keyboard.press('Escape'));
  const answer = (to: string) => eventually('the kernel answers', () => runCell(page, to, 20_000), SOON);
  await answer('print("before")');
  await lost.powerCut();
  const cutMs = performance.now();
  return { printed: await answer(code), seconds: Math.round((performance.now() - cutMs) / 1_000) };
}

/** For docs/guides/course.md, with CLUSTEROS_PICTURES=docs/img. */
export async function picture(page: Page, name: string): Promise<void> {
  const folder = process.env.CLUSTEROS_PICTURES;
  if (folder !== undefined) await page.screenshot({ path: path.join(folder, `people-${name}.png`) });
}
