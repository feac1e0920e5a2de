import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';
import { eventually } from '../../cluster/engine/testing/engine.ts';
import { inNamespaces } from '../../cluster/mesh/testing/namespaces.ts';
import { watchInterfaces } from './netlink.ts';

const ip = (line: string) => execFileSync('ip', line.split(' '));

inNamespaces(
  import.meta.filename,
  () => {
    test('the kernel reports links and addresses, but not the renewal of an address', async (t) => {
      const news: unknown[] = [];
      const watch = watchInterfaces((it) => news.push(it));
      assert.ok(watch);
      t.after(watch.close);
      const after = (line: string) => {
        ip(line);
        watch.flush();
        return news.splice(0);
      };
      ip('link add one type veth peer name two');
      await eventually(() => news.length > 0);
      news.length = 0;
      assert.deepEqual(after('link set one mtu 1400 up').at(-1), { kind: 'link', name: 'one', mtu: 1400 });
      const address = [{ kind: 'address', name: 'one', prefix: 32 }];
      const ofAddresses = (line: string) => after(line).filter(({ kind }) => kind === 'address');
      const renew = 'address replace 192.0.2.1/32 dev one valid_lft 60 preferred_lft 60';
      assert.deepEqual(ofAddresses(renew), address);
      assert.deepEqual(ofAddresses(renew), []);
      assert.deepEqual(ofAddresses('address del 192.0.2.1/32 dev one'), address);
      assert.deepEqual(ofAddresses(renew), address);
      assert.deepEqual(after('link set one down').at(0), { kind: 'link', name: 'one', mtu: undefined });
    });

    test('notifications that the kernel has dropped are reported as lost', (t) => {
      let isLost = false;
      const watch = watchInterfaces((it) => {
        isLost ||= it === undefined;
      });
      t.after(() => watch?.close());
      const lines = Array.from({ length: 2_000 }, (_, n) => `link set lo mtu ${2_000 + n}\n`);
      execFileSync('ip', ['-batch', '-'], { input: `link set lo up\n${lines.join('')}` });
      watch?.flush();
      assert.ok(isLost);
    });
  },
  process.getuid?.() !== 0 && 'network namespaces need root',
);
