/** A running node gets another agent: only the chunks that its own lacks are sent. */

import * as path from 'node:path';
import { promisify } from 'node:util';
import { gzip } from 'node:zlib';
import { expected } from '../../../agent/base/errors.ts';
import { digestOf } from '../../cache/file-digest.ts';
import { type Cache, keyOf } from '../../cache.ts';
import { freshIn } from '../../docker/agents.ts';
import { OperatorError } from '../../errors.ts';
import { files } from '../../host.ts';
import type { Detail } from '../../progress.ts';
import { sayingsIn } from '../facts.ts';
import { lastLines } from '../failure.ts';
import type { Machine } from '../machine.ts';
import type { RemoteResult, SentFile, Ssh } from '../ssh.ts';
import { notANode } from '../status.ts';
import { untilReady } from '../until-ready.ts';
import { differenceOf, type Piece } from './difference.ts';
import { type Proof, warningIn } from './proof.ts';
import { comparing, replacing, verifying } from './scripts.ts';
import { createTrial, ON_TRIAL, type Trial } from './trial.ts';

interface Patch {
  readonly pieces: readonly Piece[];
  readonly file: SentFile;
}

export interface NewAgent {
  readonly sha256: string;
  /** Made once for all nodes that list the same chunks. */
  readonly patchFor: (listed: string) => Promise<Patch>;
  readonly trial: Trial;
  /** For the installed agent to verify. An adoption has none: it installs whole packages. */
  readonly proof?: Proof;
}

export interface Updated {
  readonly outcome: 'updated' | 'unchanged';
  readonly sentBytes: number;
  readonly warning?: string | undefined;
}

const COMPARE_LIMIT_MS = 120_000;
/** gzip(1) is on every machine. */
const NAME = 'chunks.gz';

export function newAgent(
  { file, sha256 }: Readonly<Record<'file' | 'sha256', string>>,
  cache: Cache,
): NewAgent {
  const make = async (listed: string): Promise<Patch> => {
    const { pieces, missing } = differenceOf(await files.readBytes(file), listed);
    const key = keyOf({ sha256, pieces });
    const write = async (work: string) =>
      files.writeScratch(path.join(work, NAME), await promisify(gzip)(missing, { level: 9 }));
    const place = path.join(
      (await cache.lookup('host', key)) ?? (await cache.store('host', key, write)),
      NAME,
    );
    return { pieces, file: { path: place, ...(await digestOf(place)) } };
  };
  const patches = new Map<string, Promise<Patch>>();
  return {
    sha256,
    trial: createTrial(),
    patchFor(listed) {
      const patch = patches.get(listed) ?? make(listed);
      patches.set(listed, patch);
      return patch;
    },
  };
}

/** A node that was ready is ready again when this returns. @throws OperatorError `agent.*`, `release.*`, `node.*`, `ssh.*`, `disk.full` */
export async function updateAgent(
  ssh: Ssh,
  machine: Machine,
  { sha256, patchFor, trial, proof }: NewAgent,
  report: (detail: Detail) => void,
): Promise<Updated> {
  return ssh.inOneLogin(machine, async ({ run, send }) => {
    const compared = await run(machine, comparing(sha256), { asRoot: true, timeoutMs: COMPARE_LIMIT_MS });
    const said = sayingsIn(compared.stdout);
    if (said('digest') === '') throw notANode();
    const verify = async (step: 'check' | 'record'): Promise<string | undefined> =>
      proof &&
      warningIn(
        await run(machine, verifying(sha256, proof, step), { asRoot: true, timeoutMs: COMPARE_LIMIT_MS }),
      );
    // The node runs this agent, so an older signature of the same bytes is no fault.
    const record = async (): Promise<string | undefined> =>
      proof?.signature && verify('record').catch((error) => expected(error, 'release.older'));
    if (said('digest') === sha256) return { outcome: 'unchanged', sentBytes: 0, warning: await record() };
    // The digest is verified here; agent-replace.sh runs no file with another one.
    const warning = await verify('check');
    const { pieces, file } = await patchFor(said('chunks'));
    const isReady = freshIn(said('status'))?.state === 'ready';
    await send(machine, file, report);
    report(ON_TRIAL);
    await trial({ name: machine.name, isReady }, async () => {
      report('restarting the agent');
      const result = await run(machine, replacing(file.sha256, sha256, pieces), { asRoot: true });
      if (result.exitCode !== 0) throw notStarted(result);
      // By a new login: the agent makes the firewall, and may have locked SSH out.
      if (isReady) await untilReady(ssh, machine, report);
    });
    // Only now: after a failed trial the previous agent must still be accepted.
    const unrecorded = await record();
    return { outcome: 'updated', sentBytes: file.bytes, warning: warning ?? unrecorded };
  });
}

function notStarted({ stdout, stderr }: RemoteResult): OperatorError {
  return new OperatorError({
    code: 'agent.failed',
    exit: 'command',
    message: 'the new agent could not be started; the node keeps its old one',
    evidence: lastLines(`${stdout}\n${stderr}`),
    fix: 'fix the error above, then rerun the command',
  });
}
