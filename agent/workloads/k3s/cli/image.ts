import { createHash } from 'node:crypto';
import * as path from 'node:path';
import { AgentError } from '../../../base/errors.ts';
import { fileStream, files, programs } from '../../../base/host.ts';
import { table } from '../../../base/terminal/table.ts';
import { type Context, call, type Options, printResult, tell } from '../../../interface/cli/context.ts';
import { K3S } from '../config.ts';
import { type Archive, archiveName, fileOf, imagesFolder } from '../images/archives.ts';
import { listImages, loadImages, removeImages } from '../images/operations.ts';
import { verified } from '../images/transfer.ts';

/** Images of many GiB on a slow disk. */
const IMPORT_MS = 30 * 60_000;

/**
 * k3s on this node reads the archive first, so that a wrong one is given to nobody.
 *
 * @throws AgentError `image.name`, `image.no-pods`, `image.wrong`, and what the agent refuses
 */
export async function imageLoad(
  context: Context,
  options: Options,
  [given = '']: readonly string[],
): Promise<void> {
  const file = path.resolve(given);
  const { data: name, error } = archiveName.safeParse(path.basename(file));
  if (name === undefined) throw wrongName(path.basename(file), error?.issues[0]?.message);
  const folder = imagesFolder(context.paths);
  if ((await files.look(folder)) === undefined) throw noPods();
  const archive = await digestOf(file);
  await importHere(file, name);
  const copy = path.join(folder, fileOf(name, archive));
  if ((await files.look(copy)) === undefined) {
    await fileStream.writeStreamDurable(copy, verified(fileStream.piecesOf(file), archive, name));
  }
  tell(context, options, await call(context, loadImages, { name, ...archive }));
}

export async function imageList(context: Context, options: Options): Promise<void> {
  const document = await call(context, listImages);
  printResult(context, options, document, ({ archives }) =>
    archives.length === 0
      ? 'no image archives; to add one, run node-agent image load FILE'
      : table(
          ['NAME', 'BYTES', 'SHA-256'],
          archives.map(({ name, bytes, sha256 }) => [name, String(bytes), sha256]),
        ).join('\n'),
  );
}

export async function imageRemove(context: Context, options: Options, [name = '']: readonly string[]) {
  tell(context, options, await call(context, removeImages, { name }));
}

async function digestOf(file: string): Promise<Archive> {
  const hash = createHash('sha256');
  let bytes = 0;
  for await (const piece of fileStream.piecesOf(file)) {
    hash.update(piece);
    bytes += piece.length;
  }
  return { sha256: hash.digest('hex'), bytes };
}

async function importHere(file: string, name: string): Promise<void> {
  const argv = [K3S, 'ctr', 'images', 'import', file] as const;
  const { code, stderr } = await programs.run(argv, { timeoutMs: IMPORT_MS });
  if (code === 0) return;
  throw new AgentError({
    code: 'image.wrong',
    exit: 'refused',
    message: `k3s cannot import ${name}`,
    evidence: stderr.trim().slice(-500),
    fix: 'create the archive with docker save, not docker export',
  });
}

function wrongName(name: string, why = 'expected a file'): AgentError {
  return new AgentError({ code: 'image.name', exit: 'usage', message: `${name}: ${why}` });
}

function noPods(): AgentError {
  return new AgentError({
    code: 'image.no-pods',
    exit: 'refused',
    message: 'this node runs no pods',
    fix: 'run this on a node where node-agent status shows k3s-server or k3s-agent',
  });
}
