/** A seed's network-config, of either version, as a file for netplan. Pure; its mistakes repeat no value. */
import { checkDocument } from '../../../settings/check.ts';
import { describeMistake, type PlacedMistake, valueAt } from '../../../settings/mistakes.ts';
import { isUnsupported, netplanSchema, saidOfNetplan } from '../../../settings/netplan.ts';
import { devicesOf, type Keys, mapOf, topOf } from '../../../settings/netplan-devices.ts';
import { translated } from '../../../settings/netplan-translation.ts';
import { fromVersion1, version1Mistakes } from '../../../settings/network-config-v1.ts';
import { readYaml, type YamlDocument } from '../../../settings/yaml.ts';

interface Reading {
  /** What stands below `network:`; undefined when it is refused. Of other mistakes netplan is the judge. */
  readonly netplan: Keys | undefined;
  /** Each with the file's name, line and column. */
  readonly mistakes: readonly string[];
}

const NOTHING = { version: 2 };

export function readNetworkConfig(bytes: Uint8Array): Reading {
  // As cloud-init reads it: with merge keys.
  const document = readYaml(bytes, { version: '1.1' });
  if (document.value === undefined) return reading(undefined, document.mistakes);
  const top = topOf(document.value);
  const body = mapOf(valueAt(document.value, top));
  if (body.config === 'disabled' || isDefault(document.value)) return reading(NOTHING, document.mistakes);
  if (String(body.version) === '1') return version1(document, [...top, 'config']);
  const checked = checkDocument(document, netplanSchema(), { showFound: false, say: saidOfNetplan });
  if (checked.mistakes === undefined) return reading(checked.settings, []);
  const isRefused =
    checked.mistakes.some(isUnsupported) ||
    String(body.version ?? 2) !== '2' ||
    // All that it says would be lost in the translation.
    devicesOf(document.value).length === 0;
  return reading(isRefused ? undefined : translated(document.value), checked.mistakes);
}

/** What seeds say that leave it to DHCP. */
function isDefault(value: unknown): boolean {
  return JSON.stringify(value) === '{"version":2,"ethernets":{}}';
}

function version1(document: YamlDocument, path: readonly string[]): Reading {
  // 52:54:00:12:34:56 is a number in YAML 1.1.
  const config = valueAt(document.value, path);
  const entries = Array.isArray(config)
    ? config.map((entry, index) => {
        const written = document.writtenAt([...path, index, 'mac_address']);
        return typeof mapOf(entry).mac_address === 'number' ? { ...entry, mac_address: written } : entry;
      })
    : undefined;
  const mistakes = version1Mistakes(config, path).map((it) => ({ ...it, place: document.placeOf(it.path) }));
  return reading(entries && fromVersion1(entries), [...document.mistakes, ...mistakes]);
}

function reading(netplan: Keys | undefined, mistakes: readonly PlacedMistake[]): Reading {
  return { netplan, mistakes: mistakes.map((mistake) => describeMistake('network-config', mistake)) };
}
