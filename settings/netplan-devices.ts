/** The interfaces of a network-config of version 2, whatever state it is in: nothing here trusts its types. Pure. */
import { valueAt } from './mistakes.ts';

export const DEVICE_KINDS = [
  ...['ethernets', 'bonds', 'vlans', 'bridges', 'wifis'],
  ...['tunnels', 'vrfs', 'dummy-devices', 'virtual-ethernets'],
] as const;

export type Keys = Readonly<Record<string, unknown>>;

export interface Device {
  readonly kind: string;
  readonly id: string;
  /** From the top of the document, with `network` if it has that key. */
  readonly path: readonly PropertyKey[];
  readonly keys: Keys;
}

/** Empty for what is no map. */
export function mapOf(value: unknown): Keys {
  return typeof value === 'object' && value !== null && !Array.isArray(value) ? (value as Keys) : {};
}

/** Empty for what is no list. */
export function listOf(value: unknown): readonly unknown[] {
  return Array.isArray(value) ? value : [];
}

/** netplan's files begin with `network:`, and cloud-init's may. */
export function topOf(config: unknown): readonly string[] {
  return valueAt(config, ['network']) === undefined ? [] : ['network'];
}

export function devicesOf(config: unknown): Device[] {
  const top = topOf(config);
  return DEVICE_KINDS.flatMap((kind) =>
    Object.entries(mapOf(valueAt(config, [...top, kind]))).map(([id, keys]) => ({
      kind,
      id,
      path: [...top, kind, id],
      keys: mapOf(keys),
    })),
  );
}

/** The fixed addresses of an interface, with their prefixes. One with options is the key of a map. */
export function addressesOf({ keys }: Pick<Device, 'keys'>): string[] {
  return listOf(keys.addresses).map((it) =>
    typeof it === 'string' ? it : (Object.keys(mapOf(it))[0] ?? ''),
  );
}

/** Whether a seed's network gives an interface an address of its own. Those of name servers do not count. */
export function hasFixedAddress(network: unknown): boolean {
  return devicesOf(network).some((device) => addressesOf(device).length > 0);
}
