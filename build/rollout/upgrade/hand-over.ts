/** Gives one node what it lacks of a bundle: the other end of `node-agent upgrade receive`. */
import { hash } from 'node:crypto';
import * as path from 'node:path';
import type { Done } from '../../../agent/cluster/engine/done.ts';
import type { Check } from '../../../agent/workloads/upgrade/check.ts';
import type { Pace } from '../../../agent/workloads/upgrade/pace.ts';
import { humanSize } from '../../definition/size.ts';
import { OperatorError, type Problem } from '../../errors.ts';
import { files, thisMachine } from '../../host.ts';
import type { Detail } from '../../progress.ts';
import { lastLines } from '../failure.ts';
import type { Machine } from '../machine.ts';
import { SENT } from '../remote-program.ts';
import type { SentFile, Ssh } from '../ssh.ts';
import { type Bundle, parcelsOf } from './bundle.ts';

export interface HandOver {
  readonly ssh: Ssh;
  readonly machine: Machine;
  readonly bundle: Bundle;
  readonly pace: Pace;
}
type Report = (detail: Detail) => void;

/** All throw OperatorError: `ssh.*`, and the node's own. */
export async function checkOnNode(to: HandOver, report: Report): Promise<Check> {
  await to.ssh.send(to.machine, to.bundle.index, report);
  report('asking all nodes');
  return receive(to, 'check', to.bundle.index);
}

/** After {@link checkOnNode}. What has arrived is not sent again. @returns the bytes sent */
export async function sendChanges(to: HandOver, report: Report): Promise<number> {
  report('comparing it with the running image');
  const wanted = new Set(await receive<string[]>(to, 'missing'));
  const folder = await files.makeWorkFolder(thisMachine.tmpdir(), 'clusteros-upgrade');
  let sent = 0;
  try {
    for await (const bytes of parcelsOf(to.bundle.file, wanted)) {
      const parcel = {
        path: path.join(folder, 'parcel'),
        sha256: hash('sha256', bytes),
        bytes: bytes.length,
      };
      await files.writeScratch(parcel.path, bytes);
      await to.ssh.send(to.machine, parcel, () => {});
      await receive(to, 'chunks', parcel);
      sent += bytes.length;
      report(`${humanSize(sent)} of changes sent`);
    }
  } finally {
    await files.remove(folder);
  }
  return sent;
}

export function startOnNode(to: HandOver): Promise<Done> {
  return receive(to, 'start');
}

export function pinKey(ssh: Ssh, machine: Machine, key: string): Promise<unknown> {
  return askAgent(ssh, machine, '', ['release', 'trust', key]);
}

async function receive<T>(
  { ssh, machine, bundle, pace }: HandOver,
  step: string,
  sent?: SentFile,
): Promise<T> {
  const file = sent === undefined ? '' : `${SENT}/${sent.sha256}`;
  const request = JSON.stringify({ bundle: bundle.index.sha256, signed: bundle.signed, pace, file });
  return (await askAgent<{ result: T }>(ssh, machine, file, ['upgrade', 'receive', step, request])).result;
}

/** @param used a file that is removed afterwards */
async function askAgent<T>(ssh: Ssh, machine: Machine, used: string, words: readonly string[]): Promise<T> {
  const script = `used=$1; shift; trap 'rm -f "$used"' EXIT; node-agent "$@" --json`;
  const program = { script, args: [used, ...words], whenAlone: 'end' } as const;
  const { exitCode, stdout, stderr } = await ssh.run(machine, program, { asRoot: true });
  if (exitCode === 0) return JSON.parse(stdout) as T;
  const error: Problem = stdout.startsWith('{"error":')
    ? JSON.parse(stdout).error
    : { code: 'node.silent', message: `node-agent exited with ${exitCode}`, evidence: lastLines(stderr) };
  const exit = error.code.startsWith('release.')
    ? 'untrusted'
    : error.code === 'disk.full'
      ? 'storage'
      : 'command';
  throw new OperatorError({ ...error, message: `${machine.name}: ${error.message}`, exit });
}
