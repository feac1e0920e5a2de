import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import * as path from 'node:path';
import { test } from 'node:test';
import { pathsFrom } from '../../base/paths.ts';
import { netplanFiles, netplanOffers } from './netplan-result.ts';

test('a card that the machine lacks is named, and a refusal comes before it', async (t) => {
  const run = mkdtempSync(path.join(tmpdir(), 'netplan-result.'));
  t.after(() => rmSync(run, { recursive: true }));
  const paths = pathsFrom({ CLUSTEROS_RUN_DIR: run });
  const [refused, cards] = netplanFiles(paths);
  const told = async () => (await netplanOffers(paths)).map(({ content }) => content);
  assert.deepEqual(await told(), []);
  writeFileSync(cards, 'lo\nwlabsent0\n');
  assert.deepEqual(await told(), [
    { ignored: 'this machine has no interface wlabsent0; see: networkctl list' },
  ]);
  writeFileSync(refused, 'one\ntwo\x1b\n');
  assert.deepEqual(await told(), [{ refusal: 'one; two?' }]);
});
