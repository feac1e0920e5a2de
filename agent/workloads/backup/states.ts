/** The committed state of a role is a prefix of an append-only file, so it is copied while the role runs. */
import * as path from 'node:path';
import * as z from 'zod';
import { AgentError, expected } from '../../base/errors.ts';
import { appendLog, fileStream, files } from '../../base/host.ts';
import type { Paths } from '../../base/paths.ts';
import { roleName } from '../../base/records/records.ts';
import { nodesSeenIn } from '../../cluster/discovery/call-node.ts';
import { receiveFile, sendFile } from '../../cluster/discovery/file-transfer.ts';
import { ownCardOf } from '../../cluster/discovery/own-card.ts';
import { mayHoldSecrets } from '../../runtime/contract/placement.ts';
import type { ServiceContext } from '../../runtime/contract/service.ts';
import { damaged } from '../../runtime/replica/pack.ts';
import { type CommitRecord, readRecord } from '../../runtime/replica/record.ts';
import { openStore } from '../../runtime/replica/store.ts';
import { storesFolder } from '../../runtime/replica/stores.ts';
import { PARTS } from './manifest.ts';

const KIND = 'backup-state';
const TRANSFER = { kind: KIND, pieceMs: 30_000, mostBytes: 64 * 2 ** 30 };
const TRANSFER_MS = 1_800_000;
/** A compaction may drop the generation between the read of the record and the copy. */
const ATTEMPTS = 3;

export function serveStates(context: ServiceContext): void {
  context.channel.handle(KIND, async ({ id }, body, keep) => {
    const { role } = z.object({ role: roleName }).parse(body);
    if (keep === undefined || !mayHoldSecrets(context, id))
      throw new AgentError({
        code: 'backup.worker',
        exit: 'refused',
        message: 'only core nodes take backups',
      });
    keep(sendFile(await packsOf(context.paths, role)));
    return {};
  });
}

/** @returns the generation that the folder now has; undefined if the role has none yet. @throws AgentError `backup.no-state` */
export async function copyState(
  context: ServiceContext,
  role: string,
  folder: string,
): Promise<CommitRecord | undefined> {
  const file = path.join(folder, PARTS.state(role));
  const me = ownCardOf(context)?.id;
  const reasons = new Set<string>();
  for (let attempt = 0; attempt < ATTEMPTS; attempt += 1) {
    const { record } = await readRecord(context.etcd, role);
    if (record === undefined || record.at === '') return undefined;
    await files.needFolder(path.dirname(file), 0o700);
    for (const id of record.copies.toSorted((a, b) => Number(b === me) - Number(a === me))) {
      try {
        if (id === me) await fileStream.copyDurable(await packsOf(context.paths, role), file);
        else await fetchPacks(context, id, role, file);
        await verifyState(folder, role, record);
        return record;
      } catch (error) {
        expected(error, 'node.silent', 'replica.', 'file.unreadable');
        reasons.add((error as Error).message);
      }
    }
  }
  throw new AgentError({
    code: 'backup.no-state',
    exit: 'notDone',
    message: `cannot back up ${role}: no reachable node has its state`,
    evidence: [...reasons].join('\n'),
    fix: 'start the nodes that are down, then retry; see node-agent status',
  });
}

/** Reads every chunk, as the next holder will. @throws AgentError `replica.damaged` */
export async function verifyState(folder: string, role: string, { at, digest }: CommitRecord): Promise<void> {
  const store = await openStore(appendLog.openDisk(path.dirname(path.join(folder, PARTS.state(role)))));
  try {
    if (!store.generations().some((it) => it.at === at && it.digest === digest))
      throw damaged(`the committed generation of ${role} is missing`);
    for await (const _ of store.chunks(at, await store.tree(at)));
  } finally {
    await store.close();
  }
}

/** Of two files the newer one is still being written. */
async function packsOf(paths: Paths, role: string): Promise<string> {
  const folder = path.join(storesFolder(paths), role);
  const name = (await appendLog.openDisk(folder).names()).find((it) => it.endsWith('.packs'));
  if (name === undefined) throw damaged(`${folder} is empty`);
  return path.join(folder, name);
}

function fetchPacks(
  { channel, get }: ServiceContext,
  id: string,
  role: string,
  file: string,
): Promise<number> {
  const nodes = nodesSeenIn({ get });
  const request = { ...TRANSFER, body: { role }, signal: AbortSignal.timeout(TRANSFER_MS) };
  return receiveFile(channel, nodes, id, request, (_, pieces) => fileStream.writeStreamDurable(file, pieces));
}
