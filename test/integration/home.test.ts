// needs: images, cpu 2, memory 3 GiB

import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import * as path from 'node:path';
import { test } from 'node:test';
import { bootsWithoutNas, jobSurvives, OUTAGES, onlyOwnersEnter } from '../cluster/home/outages.ts';
import { pairOptions, shareHomes } from '../cluster/home/pair.ts';
import { homesMove, limitsHold, snapshotsRotate } from '../cluster/home/storage.ts';
import { withMachines } from '../cluster/qemu/with-machines.ts';
import { told } from '../cluster/transcript.ts';
import { depth } from '../depth.ts';

const LOGIN_MS = 5_000;
/** Without KVM the times are then those of a machine with one processor and 10^9 instructions a second. */
const hardware = { countsInstructions: true };

test('two machines share their home directories', {
  skip: depth('shared home directories fail, fill up and move, on two emulated machines', 35),
}, async (t) => {
  const folder = mkdtempSync(path.join(tmpdir(), 'cos-home-'));
  t.after(() => rmSync(folder, { recursive: true, force: true }));
  await withMachines(t, { ...(await pairOptions(folder)), hardware }, async (cluster) => {
    const pair = await shareHomes(cluster);
    let isBroken = false;
    const step = (name: string, scenario: () => Promise<void>) =>
      t.test(name, { skip: isBroken && 'an earlier step failed' }, async (t) => {
        isBroken = true;
        await told(t, cluster, scenario);
        isBroken = false;
      });
    await step('only the owner enters a home directory, and no user reaches NFS', () =>
      onlyOwnersEnter(pair),
    );
    const loginsMs: number[] = [];
    for (const [what, outage] of Object.entries(OUTAGES)) {
      await step(`the server ${what}: ten logins open, and a job waits and loses no line`, async () => {
        loginsMs.push(...(await jobSurvives(pair, outage)));
      });
    }
    await t.test('none of those logins took more than 5 s', (t) => {
      t.diagnostic(`by su and SSH in turn, ms: ${loginsMs.join(' ')}`);
      assert.ok(loginsMs.length > 0 && Math.max(...loginsMs) <= LOGIN_MS);
    });
    await step('full home directories leave room for etcd, and status asks for a backup', () =>
      limitsHold(pair),
    );
    await step('a node restarts while its NAS is away, and mounts it later', () => bootsWithoutNas(pair));
    await step('a move waits for writers, keeps every file, and closes the old copy', () => homesMove(pair));
    await step('on btrfs a deleted file is in a snapshot, and old snapshots go', () => snapshotsRotate(pair));
  });
});
