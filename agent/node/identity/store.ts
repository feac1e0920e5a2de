import { randomBytes } from 'node:crypto';
import * as path from 'node:path';
import { AgentError } from '../../base/errors.ts';
import { clock, files, processes } from '../../base/host.ts';
import { type Identity, identityFromSeed, parseIdentity, serializeIdentity } from './identity.ts';

const LIMIT = 16 * 1024;

export function identityFile(state: string): string {
  return path.join(state, 'identity.json');
}

/**
 * The identity that the state folder holds, or undefined when it holds none.
 *
 * @throws AgentError when there is one that cannot be trusted, `state.newer`
 */
export async function loadIdentity(state: string): Promise<Identity | undefined> {
  await refuseNewerState(state);
  const file = identityFile(state);
  const found = await files.readLimited(file, LIMIT);
  if (found === undefined) return undefined;
  return parseIdentity(found.bytes, {
    path: file,
    mode: found.mode,
    uid: found.uid,
    ownUid: processes.self().uid,
  });
}

/**
 * The identity of this node, made now if there is none. Two processes that do this at once end up with the
 * same one: the file is created or lost, never replaced, and what counts is what stands on the disk.
 *
 * @throws AgentError when there is one that cannot be trusted, or the folder cannot be written
 */
export async function ensureIdentity(state: string): Promise<{ identity: Identity; created: boolean }> {
  const present = await loadIdentity(state);
  if (present !== undefined) return { identity: present, created: false };
  await files.writeDurable(formatFile(state), `${STATE_FORMAT}\n`, 0o600);
  const fresh = identityFromSeed(randomBytes(32), clock.wallClock());
  const created = await files.createDurable(identityFile(state), serializeIdentity(fresh), 0o600);
  const identity = await loadIdentity(state);
  if (identity === undefined)
    throw new Error(`${identityFile(state)} disappeared right after it was created`);
  return { identity, created };
}

/** Make the state folder ready: there, private, and without what a crash left half-written. */
export async function prepareState(state: string): Promise<string[]> {
  await files.makeFolder(state, 0o700);
  return files.removeLeftovers(state);
}

/** Of all files in the state folder together: a later agent that writes any of them differently raises it. Absent: 1. */
const STATE_FORMAT = 1;

function formatFile(state: string): string {
  return path.join(state, 'format');
}

/** An older agent that went on with newer files could lose what it does not know. */
async function refuseNewerState(state: string): Promise<void> {
  const found = await files.readLimited(formatFile(state), LIMIT);
  if (found === undefined || Number(found.bytes.toString('utf8')) <= STATE_FORMAT) return;
  throw new AgentError({
    code: 'state.newer',
    exit: 'refused',
    message: `${state} was written for a newer Cluster-OS; nothing there was changed`,
    fix: 'start this machine with the newer image; or, to join as a new node: node-agent reset --yes',
  });
}
