/**
 * The state of a role on three nodes while 1,000 files of 4 KiB change at 200 a second: how long a change is on one
 * machine only, and the processor time of all three nodes, beside rsync that keeps two copies of the same folder.
 *
 *   npm run bench:state [-- SECONDS]
 *
 * The nodes are one process and speak over loopback, by the real channel, to a real etcd and real disks.
 */
import { spawn, spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { loadavg } from 'node:os';
import * as path from 'node:path';
import type { TestContext } from 'node:test';
import { appendLog, clock, memory } from '../agent/base/host.ts';
import { KEYS } from '../agent/base/records/keys.ts';
import type { ChannelSelf } from '../agent/cluster/discovery/channel/types.ts';
import { identityOf, keyOf, RANGE, signedOf, startPeer } from '../agent/cluster/discovery/testing/peers.ts';
import type { View } from '../agent/cluster/engine/controller.ts';
import { startRig } from '../agent/cluster/etcd/testing/rig.ts';
import { createFolderSource } from '../agent/runtime/replica/folder-source.ts';
import { startHolder } from '../agent/runtime/replica/holder.ts';
import { connectTo, serveCopies } from '../agent/runtime/replica/peers.ts';
import { restore } from '../agent/runtime/replica/restore.ts';
import { roleFolder } from '../agent/runtime/replica/role-folder.ts';
import { openStore } from '../agent/runtime/replica/store.ts';
import { seconds, table, verdict } from './figures.ts';

const [FILES, PER_SECOND] = [1_000, 200];
const SECONDS = Number(process.argv[2] ?? 20);
const QUIET_SAMPLES = 20;
const AIMS = { quietMs: 250, lateMs: 1_000, ratio: 1.3 };
/** Interval of rsync's loop: the same maximum delay as our aim. */
const RSYNC_EACH_S = 1;
const ROLE = 'page';
const say = (text: string) => process.stdout.write(`${text}\n`);

const endings: (() => unknown)[] = [];
const t = { after: (end: () => unknown) => endings.push(end), diagnostic: say } as unknown as TestContext;
const folder = mkdtempSync('/var/tmp/bench-state.');
endings.push(() => rmSync(folder, { recursive: true, force: true }));

// As the agent runs: its code is not compiled further.
memory.keepSmall();
try {
  const ours = await measureOurs();
  const theirs = measureRsync();
  const { quiet, lags, cpuSeconds, etcdSeconds, generations } = ours;
  const at = (share: number, of: readonly number[] = lags) =>
    of[Math.min(of.length - 1, Math.floor(of.length * share))] ?? Number.NaN;
  say(
    `${FILES} files of 4 KiB, ${PER_SECOND} changes a second for ${SECONDS} s; load ${loadavg()[0]?.toFixed(1)}`,
  );
  say(`${lags.length} changes in ${generations} generations\n`);
  say(
    table([
      ['', 'p50 s', 'p99 s', 'worst s', 'processor s'],
      ['one script, nothing else', seconds(at(0.5, quiet)), '', seconds(at(1, quiet)), ''],
      ['state on three nodes', seconds(at(0.5)), seconds(at(0.99)), seconds(at(1)), cpuSeconds.toFixed(2)],
      ...(theirs === undefined
        ? []
        : [
            [`rsync to two copies, each ${RSYNC_EACH_S} s`, '', '', '', theirs.loop.toFixed(2)],
            ['rsync to two copies, once at the end', '', '', '', theirs.once.toFixed(2)],
          ]),
      ['etcd, one member', '', '', '', etcdSeconds.toFixed(2)],
    ]),
  );
  say(
    `one script p50 ${seconds(at(0.5, quiet))} s (aim ${seconds(AIMS.quietMs)}: ${verdict(at(0.5, quiet) <= AIMS.quietMs)})`,
  );
  say(`p99 ${seconds(at(0.99))} s (aim ${seconds(AIMS.lateMs)}: ${verdict(at(0.99) <= AIMS.lateMs)})`);
  if (theirs === undefined) say('rsync is not there: apt-get install rsync');
  else {
    const ratio = cpuSeconds / theirs.loop;
    say(`processor time ${ratio.toFixed(2)} of rsync's (aim ${AIMS.ratio}: ${verdict(ratio <= AIMS.ratio)})`);
  }
} finally {
  for (const end of endings.toReversed()) await end();
}

async function measureOurs() {
  const rig = await startRig(t, 1);
  const client = rig.client();
  const peers = await Promise.all([1, 2, 3].map(startNode));
  const [holder, ...others] = peers.map(({ id }) => id) as [string, string, string];
  const key = KEYS.role(ROLE);
  const { revision: epoch } = await client.put(
    key,
    JSON.stringify({ id: holder, since: new Date().toISOString() }),
  );
  const resources = {
    registry: { holders: [{ role: ROLE, id: holder, fence: epoch }] },
    cards: peers.map(({ id, port }) => ({ card: { id, ports: { peer: port } }, address: '127.0.0.1' })),
  };
  const get = ((name: string) => resources[name as keyof typeof resources]) as View['get'];
  const stores = await Promise.all(
    peers.map(({ id }) => openStore(appendLog.openDisk(path.join(folder, id.slice(0, 8))))),
  );
  for (const [index, { channel }] of peers.entries()) {
    serveCopies({ channel, get, client, storeOf: async () => stores[index] as (typeof stores)[number] });
  }
  const place = path.join(folder, 'state');
  const channel = peers[0]?.channel as (typeof peers)[0]['channel'];
  const store = stores[0] as (typeof stores)[0];
  const connect = (id: string) => connectTo(channel, get, id, ROLE, epoch);
  const shared = { role: ROLE, me: holder, epoch, client, store, connect };
  const begin = await restore({
    ...shared,
    folder: roleFolder({ folder: place, noteFile: path.join(folder, 'held') }),
    others: () => others,
    nameOf: (id) => id,
    log: { info: () => {}, warning: () => {} },
    signal: new AbortController().signal,
  });
  const source = createFolderSource({ folder: place, nowMs: clock.monotonicMs, wallMs: Date.now });
  /** When the changes of the generation under way were written. */
  let taken: number[] = [];
  const lags: number[] = [];
  let generations = 0;
  const keeping = startHolder({
    ...shared,
    begin,
    source: {
      ...source,
      take: (tree, keep, isFinal) => {
        taken = [];
        const counted: typeof keep = (digest, bytes) => {
          taken.push(bytes.readDoubleLE(0));
          return keep(digest, bytes);
        };
        return source.take(tree, counted, isFinal);
      },
    },
    client: {
      range: client.range,
      async txn(transaction) {
        const answer = await client.txn(transaction);
        const nowMs = performance.timeOrigin + performance.now();
        if (taken.length > 0) generations += 1;
        lags.push(...taken.splice(0).map((writtenMs) => nowMs - writtenMs));
        return answer;
      },
    },
    choose: () => others,
    facts: async () => ({}),
    time: { nowMs: clock.monotonicMs, pause: clock.pause },
    isoNow: () => new Date().toISOString(),
  });
  while (keeping.state().record.at === '') await clock.pause(50);
  const quiet: number[] = [];
  for (let sample = 0; sample < QUIET_SAMPLES; sample += 1) {
    await clock.pause(200);
    const { generation } = keeping.state().record;
    const script = Buffer.alloc(100);
    script.writeDoubleLE(performance.timeOrigin + performance.now(), 0);
    mkdirSync(path.join(place, `job.${sample}`));
    writeFileSync(path.join(place, `job.${sample}`, 'script'), script);
    while (keeping.state().record.generation === generation || keeping.state().lagMs > 0)
      await clock.pause(5);
    quiet.push(...lags.splice(0));
  }
  generations = 0;
  const etcdPid = Number(spawnSync('pgrep', ['-n', '-x', 'etcd'], { encoding: 'utf8' }).stdout);
  const [cpu, etcdBefore] = [process.cpuUsage(), cpuOf(etcdPid)];
  await write(place);
  while (keeping.state().lagMs > 0) await clock.pause(20);
  const { user, system } = process.cpuUsage(cpu);
  const etcdSeconds = cpuOf(etcdPid) - etcdBefore;
  await keeping.end();
  return {
    quiet: quiet.toSorted((a, b) => a - b),
    lags: lags.toSorted((a, b) => a - b),
    cpuSeconds: (user + system) / 1e6,
    etcdSeconds,
    generations,
  };
}

/** With an identity that is made once, as the agent has it. */
function startNode(byte: number) {
  const self: ChannelSelf = {
    ...{ identity: identityOf(byte), card: signedOf(byte), keys: [keyOf(1)], tokens: [] },
    ...{ evicted: new Set<string>(), range: RANGE },
  };
  return startPeer(t, byte, { deps: { self: () => self } });
}

/** Processor time of rsync alone, in seconds. */
function measureRsync(): { loop: number; once: number } | undefined {
  if (spawnSync('rsync', ['--version']).status !== 0) return undefined;
  const place = path.join(folder, 'rsync');
  mkdirSync(place);
  const copy = (name: string) =>
    ['one', 'two'].map((to) => `rsync -a --fsync '${place}/' '${folder}/${name}-${to}/'`).join('; ');
  void write(place);
  const loop = shellCpu(
    `end=$(($(date +%s) + ${SECONDS})); while [ $(date +%s) -lt $end ]; do ${copy('loop')}; sleep ${RSYNC_EACH_S}; done`,
  );
  return { loop, once: shellCpu(copy('once')) };
}

/** What the children of a shell took: bash prints it for itself, then for them. */
function shellCpu(script: string): number {
  const { stdout } = spawnSync('bash', ['-c', `${script}; times`], { encoding: 'utf8' });
  const [, children = ''] = stdout.trim().split('\n').slice(-2);
  const parts = [...children.matchAll(/(\d+)m([\d.]+)s/g)];
  return parts.reduce((sum, [, minutes, rest]) => sum + Number(minutes) * 60 + Number(rest), 0);
}

function write(place: string): Promise<void> {
  const program = path.join(import.meta.dirname, 'state-writer.ts');
  const words = [program, place, FILES, PER_SECOND, SECONDS].map(String);
  const child = spawn(process.execPath, words, { stdio: 'inherit' });
  return new Promise((resolve) => child.once('close', () => resolve()));
}

/** Seconds of processor time of a process; fields 14 and 15 of proc_pid_stat(5), in ticks of 10 ms. */
function cpuOf(pid: number): number {
  const fields = readFileSync(`/proc/${pid}/stat`, 'utf8')
    .replace(/^.*\) /, '')
    .split(' ');
  return (Number(fields[11]) + Number(fields[12])) / 100;
}
