/** The first process of the rig, in a network of its own: `run.ts` starts it. Prints the result of each event as a line. */
import { execFileSync } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { networkInterfaces } from 'node:os';
import { DEFAULT_SETTINGS } from '../../../agent/base/config/settings.ts';
import { clock } from '../../../agent/base/host.ts';
import { startLightCluster } from './cluster.ts';
import { undergo } from './events.ts';
import { FOLDER } from './machine.ts';
import { startMeter } from './meter.ts';
import type { Result, Scenario } from './run.ts';
import { prepareSlurm } from './stand-ins/slurm.ts';

const TELL_MS = 10_000;
/** After the limit, for the last figures. Starved nodes may take minutes to answer. */
const GRACE_MS = 20_000;

if (process.pid !== 1 || Object.keys(networkInterfaces()).some((name) => name !== 'lo'))
  throw new Error('refusing to change the network of this machine; run npm run bench:light');

const scenario: Scenario = JSON.parse(process.argv[2] ?? '');
const endMs = scenario.limitSeconds * 1_000;
// A process with the id 1 gets only the signals that it handles. The kernel ends all others with it.
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => process.exit(1));
// A container has this file system already, and no right to mount one.
if (!scenario.hasSlurm) execFileSync('mount', ['-t', 'tmpfs', 'light', '/run']);
mkdirSync(FOLDER);
// etcd checks the source of a peer against its certificate, which names 127.0.0.1. SLURM needs one more address.
const network = `link set lo up
route add local ${DEFAULT_SETTINGS.mesh.range} dev lo src 127.0.0.1
address add 10.98.0.1/32 dev lo
`;
execFileSync('ip', ['-batch', '-'], { input: network });
if (scenario.hasSlurm) prepareSlurm();

clock.afterIfRunning(endMs + GRACE_MS - clock.monotonicMs(), () => {
  process.stderr.write('the nodes no longer answer in time; run fewer whole ones\n');
  process.exit(1);
});

const cluster = await startLightCluster(scenario);
const meter = await startMeter(cluster);
for (const event of scenario.events) {
  const startMs = clock.monotonicMs();
  let toldMs = startMs;
  const lacking = await undergo(cluster, event, endMs, (still) => {
    if (clock.monotonicMs() - toldMs < TELL_MS) return;
    toldMs = clock.monotonicMs();
    process.stderr.write(
      `${event}, after ${Math.round((toldMs - startMs) / 1_000)} s: ${still.join('; ')}\n`,
    );
  });
  const result: Result = { event, lacking, ...(await meter()) };
  process.stdout.write(`${JSON.stringify(result)}\n`);
  if (lacking.length > 0) break;
}
await cluster.end();
process.exit();
