import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createDraft } from './pack-writer.ts';
import { openStore, type Store } from './store.ts';
import { createMemoryDisk } from './testing/memory-disk.ts';
import { applyChanges, chunkDigest, emptyTree, type Tree, treeDigest } from './tree.ts';

const WHEN = '2026-01-01T00:00:00.000Z';

/** A holder that writes one file with each generation, without anybody else. */
function createWriter(store: Store, epoch: string, tree: Tree = emptyTree(), last = '', generation = 0) {
  return {
    tree,
    async write(name: string, text: string): Promise<string> {
      generation += 1;
      const draft = createDraft({ epoch, generation, after: last, store });
      const bytes = Buffer.from(text);
      await draft.keep(chunkDigest(bytes), bytes);
      const change = [name, { mode: 0o600, size: bytes.length, chunks: [chunkDigest(bytes)] }] as const;
      applyChanges(tree, [change]);
      last = (await draft.finish([change], tree, { takenAt: WHEN, clean: false, facts: {} })).at;
      return last;
    },
  };
}

async function contentOf(store: Store, at: string): Promise<Record<string, string>> {
  const tree = await store.tree(at);
  const bytes = new Map<string, Buffer>();
  for await (const [digest, chunk] of store.chunks(at, tree)) bytes.set(digest, chunk);
  return Object.fromEntries(
    [...tree.entries].map(([name, { chunks }]) => [
      name,
      chunks.map((one) => bytes.get(one)?.toString()).join(''),
    ]),
  );
}

async function copyAll(from: Store, to: Store, epoch: string): Promise<void> {
  for (let after = to.recent().find(from.has) ?? ''; ; ) {
    const packs = await from.next(after);
    if (packs === undefined) return;
    after = await to.put(epoch, packs.after, packs.packs);
    assert.equal(after, packs.last);
  }
}

test('every generation can be read back, here and after a copy', async () => {
  const [one, two] = [await openStore(createMemoryDisk()), await openStore(createMemoryDisk())];
  const writer = createWriter(one, '7');
  const first = await writer.write('a', 'one');
  const second = await writer.write('b', 'two');
  const third = await writer.write('a', 'three');
  await copyAll(one, two, '7');
  for (const store of [one, two]) {
    assert.deepEqual(await contentOf(store, first), { a: 'one' });
    assert.deepEqual(await contentOf(store, second), { a: 'one', b: 'two' });
    assert.deepEqual(await contentOf(store, third), { a: 'three', b: 'two' });
  }
  assert.equal(two.generations()[0]?.digest, treeDigest(writer.tree));
});

test('a damaged pack ends the history before it, and another node sends the rest again', async () => {
  const disk = createMemoryDisk();
  const store = await openStore(disk);
  const writer = createWriter(store, '7');
  const good = await writer.write('a', 'one');
  const bad = await writer.write('a', 'two');
  const other = await openStore(createMemoryDisk());
  await copyAll(store, other, '7');
  disk.rot('00000001.packs', 0.99);

  await assert.rejects(contentOf(store, bad), { code: 'replica.damaged' });
  assert.deepEqual([store.has(good), store.has(bad)], [true, false]);
  const again = await openStore(disk);
  assert.deepEqual([again.has(good), again.has(bad)], [true, false]);
  await copyAll(other, again, '7');
  assert.deepEqual(await contentOf(again, bad), { a: 'two' });
});

test('after a power cut, partial writes are gone, and acknowledged ones are there', async () => {
  for (let seed = 0; seed < 50; seed += 1) {
    const disk = createMemoryDisk();
    const writer = createWriter(await openStore(disk), '7');
    const kept = await writer.write('a', 'one');
    const file = await disk.open('00000001.packs');
    await file.append(Buffer.from('CPK1 and then nothing that makes sense'.repeat(seed)));
    let turn = seed / 50;
    disk.cutPower(() => (turn = (turn * 7.13 + 0.31) % 1));
    const store = await openStore(disk);
    assert.equal(store.head, kept);
    assert.deepEqual(await contentOf(store, kept), { a: 'one' });
  }
});

test('neither an older holder nor its late packs overwrite anything', async () => {
  const [old, copy] = [await openStore(createMemoryDisk()), await openStore(createMemoryDisk())];
  const first = createWriter(old, '7');
  const base = await first.write('a', 'one');
  await copyAll(old, copy, '7');
  const next = await openStore(createMemoryDisk());
  await copyAll(old, next, '7');
  const late = await first.write('a', 'two');
  const packs = await old.next(base);
  assert.ok(packs);

  const second = createWriter(next, '9', await next.tree(base), base, 1);
  const newest = await second.write('a', 'nine');
  await copyAll(next, copy, '9');
  await assert.rejects(copy.put('7', packs.after, packs.packs), { code: 'replica.older' });
  assert.deepEqual([copy.has(late), copy.head], [false, newest]);

  // The other way round: what the old one sent and never got committed gives way.
  await copyAll(next, old, '9');
  assert.deepEqual([old.has(late), old.head], [false, newest]);
  assert.deepEqual(await contentOf(old, newest), { a: 'nine' });
});

test('duplicate or late packs undo nothing', async () => {
  const [one, two] = [await openStore(createMemoryDisk()), await openStore(createMemoryDisk())];
  const writer = createWriter(one, '7');
  await writer.write('a', 'one');
  const early = await one.next('');
  assert.ok(early);
  const last = [await writer.write('a', 'two'), await writer.write('a', 'three')].at(-1);
  await copyAll(one, two, '7');
  assert.equal(await two.put('7', early.after, early.packs), last);
  assert.equal(two.head, last);
});

test('a full disk keeps the old state, and continues when there is space', async () => {
  const disk = createMemoryDisk();
  const store = await openStore(disk);
  const other = await openStore(createMemoryDisk());
  const writer = createWriter(other, '7');
  const before = await writer.write('a', 'one');
  await copyAll(other, store, '7');
  const after = await writer.write('a', 'two');
  disk.most = 10;
  await assert.rejects(copyAll(other, store, '7'), { code: 'disk.full' });
  assert.deepEqual(await contentOf(store, before), { a: 'one' });
  disk.most = Number.POSITIVE_INFINITY;
  await copyAll(other, store, '7');
  assert.deepEqual(await contentOf(store, after), { a: 'two' });
});

test('old content is removed once it is most of the file, and concurrent writes stay', async () => {
  const disk = createMemoryDisk();
  const store = await openStore(disk);
  const copy = await openStore(createMemoryDisk());
  const writer = createWriter(store, '7');
  let last = '';
  let largest = 0;
  let compacting = Promise.resolve();
  for (let round = 0; round < 2_600; round += 1) {
    last = await writer.write(`f${round % 10}`, `text ${round}`);
    if (round % 50 === 0) compacting = store.compact();
    if (round % 500 === 0) await copyAll(store, copy, '7');
    largest = Math.max(largest, store.generations().length);
  }
  await compacting;
  await store.compact();
  assert.ok(store.generations().length < largest, `${store.generations().length} of ${largest}`);
  const expected = Object.fromEntries(
    Array.from({ length: 10 }, (_, at) => [`f${at}`, `text ${2_590 + at}`]),
  );
  assert.deepEqual(await contentOf(store, last), expected);
  assert.deepEqual(await contentOf(await openStore(disk), last), expected);
  await copyAll(store, copy, '7');
  assert.deepEqual(await contentOf(copy, last), expected);
});
