/** A network-config of version 2 as a node's netplan can apply it. Doing it twice changes nothing. Pure. */
import { valueAt } from './mistakes.ts';
import { DEVICE_KINDS, devicesOf, type Keys, listOf, mapOf, topOf } from './netplan-devices.ts';

/** wg0 is the usual name of a tunnel, and the mesh has it. */
const RENAMED: ReadonlyMap<unknown, string> = new Map([['wg0', 'wg0-seed']]);

/** Without the key `network`, and for systemd-networkd. What it does not know stays as it is, for netplan to judge. */
export function translated(config: unknown): Keys {
  const hasDevices = devicesOf(config).length > 0;
  const entries = Object.entries(forNetworkd(valueAt(config, topOf(config)))).flatMap(([key, value]) => {
    if (!DEVICE_KINDS.some((kind) => kind === key)) return key === 'version' ? [] : [[key, value]];
    const devices = Object.entries(mapOf(value)).map(([id, keys]) => [renamed(id), device(keys)]);
    return hasDevices && devices.length === 0 ? [] : [[key, Object.fromEntries(devices)]];
  });
  return { version: 2, ...Object.fromEntries(entries) };
}

function renamed(id: unknown): unknown {
  return RENAMED.get(id) ?? id;
}

/** NetworkManager's own keys only name a connection. */
function forNetworkd(value: unknown): Keys {
  const { networkmanager: _names, ...keys } = mapOf(value);
  return keys.renderer === 'NetworkManager' ? { ...keys, renderer: 'networkd' } : keys;
}

function device(value: unknown): Keys {
  const keys = { ...forNetworkd(value) };
  if (keys.link !== undefined) keys.link = renamed(keys.link);
  if (Array.isArray(keys.interfaces)) keys.interfaces = listOf(keys.interfaces).map(renamed);
  if (keys['access-points'] !== undefined) {
    const points = Object.entries(mapOf(keys['access-points']));
    keys['access-points'] = Object.fromEntries(points.map(([name, point]) => [name, forNetworkd(point)]));
  }
  // netplan wants the same overrides for both; cloud-init took different ones.
  const both = { ...mapOf(keys['dhcp6-overrides']), ...mapOf(keys['dhcp4-overrides']) };
  if (keys.dhcp4 === true && keys.dhcp6 === true && Object.keys(both).length > 0)
    return { ...keys, 'dhcp4-overrides': both, 'dhcp6-overrides': both };
  return keys;
}
