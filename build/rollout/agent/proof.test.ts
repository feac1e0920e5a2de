import assert from 'node:assert/strict';
import * as path from 'node:path';
import { test } from 'node:test';
import { makeSandbox } from '../../../agent/testing/sandbox.ts';
import { pasteable, tryRun } from '../../host.ts';
import { publicKeyOf, publicKeyText, signatureText, signKeyOf } from '../../trust/minisign.ts';
import { warningIn } from './proof.ts';
import { verifying } from './scripts.ts';

const MAIN = path.join(import.meta.dirname, '../../../agent/main.ts');
const KEY = signKeyOf(Buffer.alloc(32, 1));
const DIGEST = 'a'.repeat(64);

test('the installed agent pins the key and refuses an older serial; a broken one warns', async (t) => {
  const { environment, put } = makeSandbox(t);
  const agent = put('node-agent', `#!/bin/sh\nexec ${pasteable([process.execPath, MAIN])} "$@"\n`, 0o755);
  const verify = async (installed: string, serial: number): Promise<string | undefined> => {
    const sums = `${DIGEST}  node-agent\n`;
    const signature = signatureText(Buffer.from(sums), KEY, `serial:${serial}`);
    const { script, args = [] } = verifying(
      DIGEST,
      { sums, signature, key: publicKeyText(publicKeyOf(KEY)) },
      'record',
    );
    const result = await tryRun(['sh', '-c', script, 'sh', ...args.with(0, installed)], { env: environment });
    return warningIn({ ...result, exitCode: result.exitCode ?? 1 });
  };
  assert.equal(await verify(agent, 7), undefined);
  await assert.rejects(verify(agent, 6), { code: 'release.older', exit: 'untrusted', fix: /--sign-key/ });
  assert.match((await verify('false', 6)) ?? '', /could not check signatures/);
});
