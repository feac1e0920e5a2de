/** The packages of a running node, or of a built artifact. */
import * as path from 'node:path';
import { z } from 'zod';
import { BASE_NAMES } from '../../image-layers/layer.ts';
import { readText } from '../../settings/text.ts';
import { parsed } from '../docker/agents.ts';
import { OperatorError } from '../errors.ts';
import { COMMAND, files } from '../host.ts';
import { releaseIn, sayingsIn } from '../rollout/facts.ts';
import type { Machine } from '../rollout/machine.ts';
import { script } from '../rollout/script.ts';
import type { Ssh } from '../rollout/ssh.ts';
import { notANode } from '../rollout/status.ts';
import { manifestsAmong } from '../trust/checksums.ts';
import { viewManifest } from '../trust/manifest-view.ts';
import { folderOf } from '../trust/verify.ts';

/** deb-control(5). These words go into apt's files and arguments. */
const packageSchema = z.object({
  name: z.string().regex(/^[a-z0-9][a-z0-9+.-]*$/),
  version: z.string().regex(/^\w[\w.+:~-]*$/),
  architecture: z.string().regex(/^[a-z0-9-]+$/),
});
const systemSchema = z.object({
  name: z.string(),
  base: z.enum(BASE_NAMES),
  /** It keeps its own system, and takes no image. */
  adopted: z.boolean(),
  packages: z.array(packageSchema).min(1).max(20_000),
});

export type Package = z.infer<typeof packageSchema>;
export type System = z.infer<typeof systemSchema>;

const ANSWER_LIMIT_MS = 60_000;
const LARGEST_MANIFEST = 16 * 1024 * 1024;

/** @throws OperatorError `ssh.*`, `node.*`, `outdated.system` */
export async function systemOfNode(ssh: Ssh, machine: Machine): Promise<System> {
  const { stdout } = await ssh.run(
    machine,
    { script: script('packages.sh'), whenAlone: 'end' },
    { timeoutMs: ANSWER_LIMIT_MS },
  );
  const said = sayingsIn(stdout);
  if (said('image') === '') throw notANode();
  const { ID, VERSION_ID } = releaseIn(said('release'));
  const packages = said('packages')
    .split('\n')
    .flatMap((line) => {
      const [state, name, version, architecture] = line.split(' ');
      return state === 'config-files' || state === 'not-installed' ? [] : [{ name, version, architecture }];
    });
  const adopted = z.object({ adopted: z.literal(true) }).safeParse(parsed(said('image'))).success;
  return checked(machine.name, { base: `${ID}-${VERSION_ID}`, adopted, packages });
}

/** @param named an artifact, its folder, a release or a manifest @throws OperatorError `verify.missing`, `outdated.*` */
export async function systemsOfArtifact(named: string): Promise<System[]> {
  const { folder, file } = await folderOf(named);
  const isManifest = file !== undefined && /\.json$/i.test(file);
  const systems: System[] = [];
  for (const name of isManifest ? [file] : manifestsAmong(await files.listFolder(folder))) {
    const place = path.join(folder, name);
    const status = await files.statOrUndefined(place);
    if (!status?.isFile() || status.size > LARGEST_MANIFEST)
      throw noManifest(`${place} is not a manifest: expected a file of at most 16 MiB`);
    const { text, reason } = readText(await files.readBytes(place));
    const view = text === undefined ? `${reason}` : viewManifest(text);
    if (typeof view === 'string') throw noManifest(`${place} is not a manifest: ${view}`);
    if (file !== undefined && !isManifest && !view.artifacts.some((each) => each.file === file)) continue;
    systems.push(
      checked(view.artifacts[0]?.file ?? name, {
        base: view.base.name,
        adopted: false,
        packages: view.packages,
      }),
    );
  }
  if (systems.length === 0) throw noManifest(`no manifest found for ${named}`);
  return systems;
}

function checked(name: string, found: object): System {
  const system = systemSchema.safeParse({ name, ...found });
  if (system.success) return system.data;
  const [issue] = system.error.issues;
  throw new OperatorError({
    code: 'outdated.system',
    message: `cannot compare ${name} with the archive`,
    evidence: `${issue?.path.join('.')}: ${issue?.message}`,
    fix: `choose a node or an unchanged artifact of ${BASE_NAMES.join(', ')}`,
  });
}

function noManifest(message: string): OperatorError {
  return new OperatorError({
    code: 'outdated.manifest',
    message,
    fix: `pass an artifact of ${COMMAND} image, its folder, or its manifest.json; for an inventory, use --inventory`,
  });
}
