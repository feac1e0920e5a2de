/**
 * A witness of jobs: what sbatch said yes to, and what nodes saw of each job. A job writes its begin and its end to a
 * file on the node that runs it, so that no word of SLURM's is needed to tell what became of it.
 */
import assert from 'node:assert/strict';
import type { Machine } from '../machines.ts';
import { eventuallyHolds } from '../waits.ts';

const FOLDER = '/var/tmp/ledger';
/** Every job of the ledger: `job.sh TAG SECONDS`. */
const JOB = `#!/bin/sh
mkdir -p ${FOLDER}
echo "begin $SLURM_JOB_ID $(date +%s%3N)" >>${FOLDER}/$1
sleep "$2"
echo "end $SLURM_JOB_ID $(date +%s%3N)" >>${FOLDER}/$1
`;
const SCRIPT = '/home/alice/job.sh';
export const USER = [
  'setpriv',
  '--reuid=20001',
  '--regid=20001',
  '--clear-groups',
  'env',
  'HOME=/home/alice',
] as const;

export interface Accepted {
  readonly tag: string;
  /** Its number. */
  readonly job: string;
  /** ms since the epoch: when sbatch had ended. */
  readonly atMs: number;
}

interface Submitted {
  readonly accepted: readonly Accepted[];
  readonly refusals: readonly string[];
}

interface Seen {
  readonly begins: readonly string[];
  readonly ends: readonly string[];
  /** Of all of them, in ms since the epoch. */
  readonly timesMs: readonly number[];
}

/** One user with one number on every node, as long as there are no accounts of the cluster. */
export async function preparePeople(machines: readonly Machine[]): Promise<void> {
  for (const machine of machines) {
    const has = await machine.exec(['id', 'alice']);
    if (has.code !== 0) await machine.must(['useradd', '--uid', '20001', '--create-home', 'alice']);
    await machine.must(['install', '-d', '--owner=alice', FOLDER]);
    await machine.writeFile(SCRIPT, JOB, 0o755);
  }
}

interface Burst {
  /** Of the tags. */
  readonly prefix: string;
  readonly count: number;
  readonly seconds: number;
  /** Between two submissions. */
  readonly pauseSeconds?: number;
  readonly options?: readonly string[];
}

/**
 * Submit one job after the other, each again as long as sbatch fails. Each try has a tag of its own: a controller that
 * dies before its answer may have stored the job.
 *
 * @returns those that were accepted, and what sbatch said when it refused
 */
export function submit(from: Machine, burst: Burst): Promise<Submitted> {
  const submitted = submitAll(from, burst);
  // It is thrown where it is awaited, often after steps that say better what went wrong.
  submitted.catch(() => {});
  return submitted;
}

async function submitAll(from: Machine, burst: Burst): Promise<Submitted> {
  const { prefix, count, seconds, pauseSeconds = 0, options = [] } = burst;
  const loop = `i=0
while [ $i -lt ${count} ]; do
  i=$((i + 1))
  tag=${prefix}$i tries=0
  until job=$(sbatch --parsable --mem=10 --output=/dev/null --job-name=$tag "$@" ${SCRIPT} $tag ${seconds}); do
    tries=$((tries + 1))
    tag=${prefix}$i-$tries
    date +%s%3N >&2
    sleep 0.2
  done
  echo "$(date +%s%3N) $tag $job"
  sleep ${pauseSeconds}
done`;
  const { stdout, stderr } = await from.exec([...USER, 'sh', '-c', loop, 'sh', ...options], {
    timeoutMs: 360_000,
  });
  const accepted = stdout
    .split('\n')
    .filter(Boolean)
    .map((line) => {
      const [atMs = '', tag = '', job = ''] = line.split(' ');
      return { tag, job, atMs: Number(atMs) };
    });
  return { accepted, refusals: stderr.split('\n').filter(Boolean) };
}

/** What all nodes that are on have seen of each job, by tag. */
export async function readLedger(machines: readonly Machine[]): Promise<ReadonlyMap<string, Seen>> {
  const found = new Map<string, { begins: string[]; ends: string[]; timesMs: number[] }>();
  for (const machine of machines.filter(({ on }) => on)) {
    const text = await machine.must(['sh', '-c', `grep -H . ${FOLDER}/* 2>/dev/null || true`]);
    for (const [, tag = '', what, job = '', atMs] of text.matchAll(
      /^\S*\/([^/:]+):(begin|end) (\d+) (\d+)$/gm,
    )) {
      const seen = found.get(tag) ?? { begins: [], ends: [], timesMs: [] };
      seen.timesMs.push(Number(atMs));
      found.set(tag, seen);
      (what === 'begin' ? seen.begins : seen.ends).push(job);
    }
  }
  return found;
}

/** Five minutes are what a slow disk and two busy processors may take. */
const ENDED = { deadlineMs: 300_000, everyMs: 500 };

/** Wait until the queue is empty. @param member where `squeue` runs @param except lines of jobs that stay */
export async function drained(member: Machine, except?: RegExp): Promise<void> {
  const isEmpty = async () => {
    // After a crash the queue can be empty before its jobs are submitted again. The partitions open after that.
    assert.match(await member.must(['sinfo', '--noheader', '--partition=all', '--format=%a']), /^up/);
    assert.deepEqual((await queueOn(member)).filter((line) => !except?.test(line)).slice(0, 5), []);
  };
  await eventuallyHolds('all jobs have ended', isEmpty, ENDED);
}

/**
 * Wait until the queue is empty, and see that each of these jobs ran once.
 *
 * @param member where `squeue` runs
 */
export async function eachRanOnce(
  machines: readonly Machine[],
  accepted: readonly Accepted[],
  member: Machine,
): Promise<void> {
  await drained(member);
  const ledger = await readLedger(machines);
  const wrong = accepted.filter(({ tag }) => {
    const { begins = [], ends = [] } = ledger.get(tag) ?? {};
    return begins.length !== 1 || ends.length !== 1;
  });
  assert.deepEqual(wrong, [], 'each ran once');
}

/** Active jobs as squeue shows them, a line each. */
export async function queueOn(machine: Machine): Promise<readonly string[]> {
  const shown = await machine.must(['squeue', '--all', '--noheader', '--format=%i %j %T %r'], {
    timeoutMs: 60_000,
  });
  return shown.split('\n').filter(Boolean);
}
