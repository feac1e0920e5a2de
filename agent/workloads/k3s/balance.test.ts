import assert from 'node:assert/strict';
import { test } from 'node:test';
import { chooseServer } from './balance.ts';

/** @param answered such as `b/readyz` */
async function choice(...answered: string[]) {
  let asked = 0;
  const server = await chooseServer(['a', 'b', 'c'], async (address, resource) => {
    asked += 1;
    return answered.includes(`${address}${resource}`);
  });
  return { server, asked };
}

test('a node whose preferred server is ready asks no other', async () => {
  assert.deepEqual(await choice('a/readyz', 'b/readyz'), { server: 'a', asked: 1 });
});

test('a ready server goes before one that only runs, and that before a dead one', async () => {
  assert.equal((await choice('a/ping', 'c/ping', 'c/readyz')).server, 'c');
  assert.equal((await choice('b/ping', 'c/ping')).server, 'b');
});

test('without any answer the holder of the address gets the connections', async () => {
  assert.equal((await choice()).server, undefined);
});
