import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createLog } from '../base/log.ts';
import { feedWatchdog } from './watchdog.ts';

test('the watchdog is fed within its interval, also after a change, and not by a stuck loop', (t) => {
  t.mock.timers.enable({ apis: ['setTimeout', 'Date'], now: 300 });
  t.mock.method(performance, 'now', () => Date.now());
  const fedMs: number[] = [];
  let changed = () => {};
  let stuckMs: number | undefined;
  const manager = {
    watchdogMs: 90_000,
    onInterval(call: () => void) {
      changed = call;
    },
  };
  const tell = async () => fedMs.push(Date.now()) > 0;
  t.after(feedWatchdog(manager, () => stuckMs ?? Date.now(), tell, createLog({ write: () => {} })));
  const gapsWithin = (ms: number) => {
    fedMs.splice(0, fedMs.length - 1);
    for (let passed = 0; passed < ms; passed += 100) t.mock.timers.tick(100);
    return fedMs.slice(1).map((atMs, index) => atMs - fedMs[index]);
  };
  for (const intervalMs of [90_000, 3_500, 2_000, 1_400]) {
    manager.watchdogMs = intervalMs;
    changed();
    const gaps = gapsWithin(5 * intervalMs);
    assert.ok(gaps.length >= 5 && gaps.length <= 11 && Math.max(...gaps) <= intervalMs, `${gaps}`);
  }
  stuckMs = Date.now() - 180_000;
  assert.deepEqual(gapsWithin(10_000), []);
  stuckMs = undefined;
  assert.equal(gapsWithin(600).length, 1);
});
