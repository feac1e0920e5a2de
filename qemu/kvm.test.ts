import assert from 'node:assert/strict';
import { test } from 'node:test';
import { judgeProbe } from './kvm.ts';
import { bootSector, GREETED_EXIT, probeArgv } from './kvm-guest.ts';

test('the probe boots a boot sector', () => {
  const sector = bootSector();
  assert.equal(sector.length, 512);
  assert.deepEqual([...sector.subarray(510)], [0x55, 0xaa]);
  // The far jump goes to where the 64-bit code is, and lgdt to where the table is described.
  const hex = Buffer.from(sector).toString('hex');
  assert.equal(hex.indexOf('b9002d3101') / 2, 0x73);
  assert.equal(hex.indexOf('0f00887c0000') / 2, 0x98);
  assert.ok(probeArgv('/x', 'kvm').includes('isa-debug-exit,iobase=244,iosize=1'));
});

test('KVM counts as working only if a guest answered', () => {
  assert.equal(judgeProbe(GREETED_EXIT, '').accel, 'kvm');
  assert.match(judgeProbe(137, '').reason, /^KVM opens, but a guest did not run within \d+ s: using TCG$/);
  assert.match(
    judgeProbe(1, 'x\nfailed to initialize kvm: Bad address\n').reason,
    /failed to initialize kvm: Bad address/,
  );
  assert.match(judgeProbe(127, '').reason, /missing/);
  for (const code of [0, 1, 3, 35, 124, 127, 128, 137])
    assert.equal(judgeProbe(code, '').accel, 'tcg', String(code));
});
