// needs: images, cpu 2, memory 3 GiB
/** Networks as racks have them, applied by the image's own netplan. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import * as path from 'node:path';
import { test } from 'node:test';
import { KEPT_NETWORK_CONFIG } from '../../agent/node/seed/names.ts';
import { run } from '../../build/host.ts';
import { waitUntilBooted } from '../../qemu/booted.ts';
import type { Machine } from '../../qemu/machine.ts';
import { createSwitch } from '../../qemu/network.ts';
import { macOf } from '../../qemu/prepare.ts';
import { eventually, eventuallyHolds } from '../cluster/waits.ts';
import { depth } from '../depth.ts';
import { cli, testImage } from '../images.ts';
import { makeNode, writtenStatus } from '../nodes.ts';

const SOON = { deadlineMs: 20 * 60_000, everyMs: 2_000 };

const BOND = `
    network:
      ethernets:
        left: {match: {macaddress: "${macOf('bond', 0)}"}, set-name: left, dhcp4: no}
        right: {match: {macaddress: "${macOf('bond', 1)}"}, dhcp4: no}
      bonds:
        bond0:
          interfaces: [left, right]
          parameters: {mode: active-backup, primary: left, mii-monitor-interval: 100}
      vlans:
        bond0.7: {id: 7, link: bond0, addresses: [192.168.7.1/24]}`;

const BRIDGE = `
    ethernets:
      lan: {match: {macaddress: "${macOf('bridge', 0)}"}}
      absent0: {dhcp4: yes}
    vlans:
      vlan7: {id: 7, link: lan}
    bridges:
      br0: {interfaces: [vlan7], addresses: [192.168.7.2/24], parameters: {stp: no}}`;

test('nodes on a bond with a VLAN and on a bridge form a mesh; a refused file leaves DHCP', {
  skip: depth('a bond, a VLAN and a bridge in virtual machines', 7),
}, async (t) => {
  const folder = mkdtempSync(path.join(tmpdir(), 'cos-netplan-'));
  const net = await createSwitch();
  const machines: Machine[] = [];
  t.after(async () => {
    await Promise.all(machines.map((machine) => machine.dispose()));
    await net.close();
    rmSync(folder, { recursive: true, force: true });
  });
  const { image } = await testImage('debian-13');
  await run(cli('init', folder), { cwd: folder });
  await run(['ssh-keygen', '-q', '-t', 'ed25519', '-N', '', '-f', path.join(folder, 'id')]);
  const node = async (name: string, config: string, cables: number): Promise<Machine> => {
    writeFileSync(path.join(folder, 'cluster.yaml'), `name: rack\nseed:\n  network:${config}\n`);
    const seed = path.join(folder, `${name}.iso`);
    await run(cli('seed', '--key', 'cluster.key', '--ssh-key', 'id.pub', '--output', seed), { cwd: folder });
    const ports: { readonly socket: string }[] = [];
    for (let at = 0; at < cables; at++) ports.push(await net.plug(`${name}${at}`));
    const network = [
      ...ports.map(({ socket }) => ({ kind: 'switch', socket }) as const),
      ...(cables === 1 ? [{ kind: 'user', isolated: true, guestPorts: [] } as const] : []),
    ];
    const machine = await makeNode({ name, image, seed, network });
    machines.push(machine);
    await machine.start();
    return machine;
  };
  const [bond, bridge] = [await node('bond', BOND, 2), await node('bridge', BRIDGE, 1)];
  await Promise.all(machines.map((machine) => waitUntilBooted(machine)));

  assert.deepEqual(await addressesOf(bond), ['bond0.7 192.168.7.1/24']);
  assert.match(
    await bond.guest.must(['cat', '/sys/class/net/bond0/bonding/slaves']),
    /^(?=.*left)\S+ \S+\n$/,
  );
  // The card that the seed does not name has a lease.
  assert.match((await addressesOf(bridge)).join(), /^br0 192\.168\.7\.2\/24,en\S+ 10\.0\.2\.\d+\/24$/);
  const peer = await eventually(
    'the nodes have found each other',
    async () => {
      const found = (await writtenStatus(bond)).members?.find(({ self }) => !self);
      assert.equal(found?.lanAddress, '192.168.7.2');
      await bond.guest.must(['ping', '-c', '1', found.meshAddress ?? '']);
      return found.meshAddress ?? '';
    },
    SOON,
  );
  assert.match(JSON.stringify((await writtenStatus(bridge)).seed), /has no interface absent0;/);
  await bond.guest.must(['ip', 'link', 'set', 'left', 'down']);
  await eventually(
    'the other cable carries the mesh',
    () => bond.guest.must(['ping', '-c', '1', peer]),
    SOON,
  );
  await bridge.crash();

  // Only netplan knows that a VRF's routes belong to its table.
  const refused = 'vrfs: {red: {table: 5, routes: [{to: default, via: 192.168.7.9, table: 6}]}}\n';
  await bond.guest.writeFile(KEPT_NETWORK_CONFIG, refused);
  await bond.powerdown(10 * 60_000);
  await bond.start();
  await waitUntilBooted(bond);
  await eventuallyHolds(
    'status names the cause',
    async () => {
      const { conditions } = await writtenStatus(bond);
      assert.match(conditions.find(({ code }) => code === 'seed.network')?.evidence ?? '', /table mismatch/);
    },
    SOON,
  );
  const files = await bond.guest.must(['sh', '-c', 'grep -h ^NETWORK_FILE= /run/systemd/netif/links/*']);
  assert.match(files, /^(NETWORK_FILE=\S+80-clusteros-ethernet\.network\n){2}$/);
});

/** Of IPv4, without the mesh's. */
async function addressesOf({ guest }: Machine): Promise<string[]> {
  const text = await guest.must(['ip', '-4', '-oneline', 'address', 'show', 'scope', 'global']);
  return [...text.matchAll(/^\d+: (?!wg0)(\S+) +inet (\S+)/gm)].map(([, name, at]) => `${name} ${at}`).sort();
}
