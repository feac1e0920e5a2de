import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { test } from 'node:test';
import { inOrder, type Segment } from '../segments.ts';
import { mapImage, type Stretch } from './image-map.ts';

const KIB = 1024;
const MIB = 1024 * KIB;

async function map(size: number, segments: readonly Segment[], zeros: readonly Stretch[] = []) {
  const pieces: { offset: number; bytes: Buffer }[] = [];
  const found = await mapImage(inOrder(size, segments), zeros, async ({ offset, bytes }) => {
    pieces.push({ offset, bytes: Buffer.from(bytes) });
  });
  return { ...found, pieces };
}

const at = (offset: number, length: number): Segment => ({ offset, length, source: Buffer.alloc(length, 1) });

test('only ranges with data are mapped', async () => {
  const { ranges, pieces } = await map(64 * MIB, [
    at(0, 10),
    at(20 * MIB, 100 * KIB),
    { offset: 40 * MIB, length: MIB, source: Buffer.alloc(MIB) },
  ]);
  assert.deepEqual(
    ranges.map(({ offset, length }) => [offset, length]),
    [
      [0, 64 * KIB],
      [20 * MIB, 128 * KIB],
    ],
  );
  assert.deepEqual(
    pieces.map(({ offset }) => offset),
    [0, 20 * MIB, 40 * MIB],
  );
});

test('requested zeros are mapped, even far from any segment', async () => {
  const { ranges } = await map(
    64 * MIB,
    [at(0, 10)],
    [
      { from: 30 * MIB, to: 30 * MIB + 5 },
      { from: 63 * MIB, to: 64 * MIB },
    ],
  );
  assert.deepEqual(
    ranges.map(({ offset, length }) => [offset, length]),
    [
      [0, 64 * KIB],
      [30 * MIB, 64 * KIB],
      [63 * MIB, MIB],
    ],
  );
  assert.equal(ranges[2]?.sha256, createHash('sha256').update(Buffer.alloc(MIB)).digest('hex'));
});

test('a range has its digest, at most 16 MiB, and ends with the image', async () => {
  const size = 40 * MIB + 12 * KIB;
  const { ranges, pieces } = await map(size, [at(0, size)]);
  assert.deepEqual(
    ranges.map(({ offset, length }) => [offset, length]),
    [
      [0, 16 * MIB],
      [16 * MIB, 16 * MIB],
      [32 * MIB, 8 * MIB + 12 * KIB],
    ],
  );
  for (const { length, sha256 } of ranges) {
    assert.equal(sha256, createHash('sha256').update(Buffer.alloc(length, 1)).digest('hex'));
  }
  assert.equal(
    pieces.reduce((sum, { bytes }) => sum + bytes.length, 0),
    size,
  );
});

test('a chunk stays intact until it is consumed', async () => {
  const size = 40 * MIB;
  const source = Buffer.alloc(size);
  for (let at = 0; at < size; at += 4096) source.writeUInt32LE(at + 1, at);
  const taken = Buffer.alloc(size);
  await mapImage(inOrder(size, [{ offset: 0, length: size, source }]), [], async ({ offset, bytes }) => {
    await new Promise((resolve) => setTimeout(resolve, 20));
    bytes.copy(taken, offset);
  });
  assert.ok(taken.equals(source));
});
