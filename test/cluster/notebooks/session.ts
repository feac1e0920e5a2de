/** One visitor of the hub, by curl from the LAN. Each answer has its status line and headers; redirects are not followed. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import * as path from 'node:path';
import type { TestContext } from 'node:test';
import { run } from '../../../build/host.ts';
import type { Classroom } from './classroom.ts';

export function hubSession(t: TestContext, room: Classroom, headers: readonly string[] = []) {
  const { beside, site } = room;
  const cwd = mkdtempSync(path.join(tmpdir(), 'cos-session.'));
  t.after(() => rmSync(cwd, { recursive: true, force: true }));
  const [jar, trusted] = [path.join(cwd, 'cookies'), path.join(cwd, 'ca.crt')];
  const curl = [...beside, 'curl', '-isS', '-m', '60', '--cacert', trusted, '-b', jar, '-c', jar];
  const get = async (page: string, ...more: string[]): Promise<string> => {
    // A new cluster key brings a new one.
    writeFileSync(trusted, room.authority);
    return (await run([...curl, ...headers.map((header) => `-H${header}`), ...more, site + page])).stdout;
  };
  const submit = async (page: string, fields: object): Promise<string> => {
    const token = /xsrf_token: "([^"]+)"/.exec(await get(page))?.[1] ?? '';
    return get(page, '--data', String(new URLSearchParams({ ...fields, _xsrf: token })));
  };
  return {
    get,
    submit,
    logIn: (username: string, password: string) => submit('/hub/login', { username, password }),
  };
}
