import assert from 'node:assert/strict';
import { test } from 'node:test';
import mdns from 'multicast-dns';
import { openMulticast } from './multicast-dns.ts';

test('a machine answers by mDNS for the name that it shares, and for no other', async (t) => {
  const nothing = () => {};
  const speaker = await openMulticast({
    ...{ service: '_test._udp.local', address: '127.0.0.1', link: 'lo' },
    host: () => ({ name: 'lab.local', address: '127.0.0.1' }),
    ...{ onQuery: nothing, onText: nothing, onError: assert.fail },
  });
  t.after(() => speaker.close());
  const client = mdns({ interface: '127.0.0.1', bind: '0.0.0.0', reuseAddr: true });
  t.after(() => client.destroy());
  await new Promise<void>((resolve) => client.once('ready', resolve));
  const answered = new Promise<readonly unknown[]>((resolve) => {
    client.on('response', ({ answers = [] }) =>
      resolve(answers.map((it) => [it.name, 'data' in it && it.data])),
    );
  });
  client.query([{ name: 'other.local', type: 'A' }]);
  client.query([{ name: 'LAB.local', type: 'A' }]);
  assert.deepEqual(await answered, [['lab.local', '127.0.0.1']]);
});
