import assert from 'node:assert/strict';
import { test } from 'node:test';
import { registerUnsavedNodes } from './unsaved-nodes.ts';

const cards = ['saved', 'young', 'login', 'older', 'dead'].map((name) => ({ card: { id: name, name } }));

test('a recovery waits only for unknown nodes whose slurmd registers', async (t) => {
  const asked: string[] = [];
  const context = {
    view: { get: (name) => (name === 'cards' ? cards : undefined) },
    async ask(_kind, [id]) {
      asked.push(id);
      return { young: [true], login: [false] }[id] ?? [];
    },
  };
  const lists = ['saved\n', 'saved\n', 'saved\nyoung\n'];
  const sinfo = async () => lists.shift() ?? assert.fail('it waits for a node that does not come');
  await registerUnsavedNodes(context, ['saved', 'young', 'login', 'older'], sinfo, t.signal);
  assert.deepEqual([asked, lists], [['young', 'login', 'older'], []]);
});
