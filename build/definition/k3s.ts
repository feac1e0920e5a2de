/** k3s and its container images, which no package has: where they come from, and what they must be. Pure. */
import * as path from 'node:path';
import { K3S_FOLDER, K3S_RELEASE } from '../../image-layers/k3s/layer.ts';
import type { LayerFile } from '../../image-layers/layer.ts';
import { type Mistake, valueAt } from '../../settings/mistakes.ts';
import type { Definition } from './definition.ts';
import type { Architecture, LargeFile } from './plan.ts';

const RELEASES = 'https://github.com/k3s-io/k3s/releases/download';

/** The names that a release has for the two files. */
const ASSETS = {
  amd64: { binary: 'k3s', images: 'k3s-airgap-images-amd64.tar.zst' },
} as const satisfies Record<Architecture, object>;

/** The program, the images of its system, and those of the definition. */
export function k3sFiles(definition: Definition, arch: Architecture): LargeFile[] {
  const { k3s, images, origin } = definition;
  const { version } = k3s;
  const release = `${RELEASES}/${encodeURIComponent(version)}`;
  const pinned = (part: 'binary' | 'images') => {
    const own = k3s.sha256[part];
    return {
      source: k3s[part] ?? `${release}/${ASSETS[arch][part]}`,
      setting: `k3s.${part}`,
      expected:
        own === undefined
          ? { sha256: K3S_RELEASE.sha256[arch][part], setBy: `the release ${version}` }
          : { sha256: own, setBy: `k3s.sha256.${part} in ${origin}` },
    };
  };
  const [binary, system] = [pinned('binary'), pinned('images')];
  const purl = (name: string) => `${name}@${encodeURIComponent(version)}`;
  return [
    {
      path: `${K3S_FOLDER}/k3s`,
      mode: 0o755,
      ...binary,
      component: {
        name: 'k3s',
        version,
        license: 'Apache-2.0',
        purl: purl('pkg:golang/github.com/k3s-io/k3s'),
      },
    },
    {
      path: inImage(system.source),
      mode: 0o644,
      ...system,
      component: {
        name: 'k3s-airgap-images',
        version,
        license: 'NOASSERTION',
        purl: purl('pkg:generic/k3s-airgap-images'),
      },
    },
    ...images.map((source, index) => ({
      path: inImage(source),
      mode: 0o644,
      source,
      setting: `images[${index}]`,
    })),
  ];
}

/** Which release the program is, for the agent. */
export function k3sVersionFile({ k3s: { version } }: Definition): LayerFile {
  return { path: `${K3S_FOLDER}/version.json`, mode: 0o644, text: `${JSON.stringify({ version })}\n` };
}

/** What several settings of k3s get wrong together. */
export function k3sMistakes(document: unknown): Mistake[] {
  const mistakes: Mistake[] = [];
  const version = valueAt(document, ['k3s', 'version']);
  const isUnpinned = ['binary', 'images'].some(
    (part) => valueAt(document, ['k3s', 'sha256', part]) === undefined,
  );
  if (typeof version === 'string' && version !== K3S_RELEASE.version && isUnpinned) {
    const list = `${RELEASES}/${encodeURIComponent(version)}/sha256sum-amd64.txt`;
    mistakes.push({
      path: ['k3s', 'version'],
      text:
        `requires k3s.sha256.binary and k3s.sha256.images: copy them from the lines ${ASSETS.amd64.binary} ` +
        `and ${ASSETS.amd64.images} of ${list}`,
    });
  }
  const images = valueAt(document, ['images']);
  if (!Array.isArray(images) || images.length === 0) return mistakes;
  if (valueAt(document, ['layers', 'k3s']) !== true)
    mistakes.push({ path: ['images'], text: 'requires layers.k3s' });
  const taken = new Set([inImage(String(valueAt(document, ['k3s', 'images']) ?? ASSETS.amd64.images))]);
  for (const [index, source] of images.entries()) {
    const place = inImage(String(source));
    if (taken.has(place))
      mistakes.push({
        path: ['images', index],
        text: `duplicate file name ${path.basename(place)}`,
      });
    taken.add(place);
  }
  return mistakes;
}

/** k3s tells the compression of an archive by its name. */
function inImage(source: string): string {
  return `${K3S_FOLDER}/images/${path.basename(source)}`;
}
