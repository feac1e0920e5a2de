import * as path from 'node:path';
import { expected } from '../../../base/errors.ts';
import { clock, files, network, programs } from '../../../base/host.ts';
import type { Role, RoleContext } from '../../../runtime/contract/workload.ts';
import { answers } from '../answers.ts';
import { clusterNameOf } from '../cluster-name.ts';
import { PORTS, PRIVACY } from '../config.ts';
import { configFolder, slurm } from '../programs.ts';
import {
  ACCOUNTING,
  ACCOUNTING_ADDRESS,
  ACCOUNTING_PROGRAM,
  CLUSTER_NUMBER,
  renderClientConf,
  renderSlurmdbdConf,
} from './config.ts';
import { closeStaleRecords } from './stale-records.ts';

/** There while the database reads its dump and its logs, and for a minute more; see image-layers/accounting/. */
const STARTING = '/run/mysqld/starting';
const DATABASE_UNIT = 'role-slurm-database';
const LOOK_MS = 10_000;
const RECORDS_MS = 20_000;

/**
 * The accounting of SLURM: slurmdbd with its own MariaDB. Other nodes have a dump of the database and the logs of
 * later changes, so that the next holder continues with the changes of the last second. Without it jobs continue, and
 * slurmctld sends the missed records later.
 */
export const slurmAccounting: Role = {
  name: ACCOUNTING,
  placement: 'holder',
  program: ACCOUNTING_PROGRAM,
  ports: () => [
    { port: PORTS.accounting, protocol: 'tcp', audience: 'mesh', summary: 'job accounting (slurmdbd)' },
  ],
  serviceAddress: ACCOUNTING_ADDRESS,
  requires: 'munge',
  state: { folder: ACCOUNTING, ignored: ['#binlog_cache_files'] },
  async prepare(context) {
    const { paths, address = '' } = context;
    const folder = configFolder(paths);
    await files.needFolder(folder, 0o750);
    const isPrivate = files.markOf(PRIVACY) !== undefined;
    const server = renderSlurmdbdConf({ hostName: network.hostname(), address, isPrivate });
    await files.writeVolatile(path.join(folder, 'slurmdbd.conf'), server, 0o640);
    await files.writeVolatile(clientFile(context), renderClientConf(clusterNameOf(context), address), 0o640);
  },
  units: ({ fence }) => [
    { name: DATABASE_UNIT, argv: ['/usr/lib/clusteros/slurm-database'], configDigest: fence },
    { name: `role-${ACCOUNTING}`, argv: [ACCOUNTING_PROGRAM, '-D'], configDigest: fence },
  ],
  otherUnits: [DATABASE_UNIT],
  async tend(context, signal) {
    while (!signal.aborted) {
      const isReady = await register(context, signal).catch((error) => expected(error, 'program.'));
      if (isReady === true) break;
      await clock.pause(LOOK_MS, signal);
    }
    // slurmctld turns to it only after this report.
    if (!signal.aborted) await context.report({ summary: 'recording all jobs' });
    while (!signal.aborted) {
      await closeStaleRecords(clusterNameOf(context), signal).catch((error) => expected(error, 'program.'));
      await clock.pause(RECORDS_MS, signal);
    }
  },
  async health({ address = '' }) {
    const answer = await answers('slurmdbd', address, PORTS.accounting);
    return answer === true || (await files.look(STARTING)) !== undefined || answer;
  },
  stopMs: 10_000,
};

/** Have the database know the cluster, by the number that slurmctld has for it. @returns whether slurmctld may use it */
async function register(context: RoleContext, signal: AbortSignal): Promise<boolean> {
  const cluster = clusterNameOf(context);
  const ask = (...argv: string[]) =>
    slurm(['sacctmgr', '--immediate', '--noheader', '--parsable2', ...argv], {
      config: clientFile(context),
      signal,
    });
  const known = await ask('show', 'cluster', cluster, 'format=cluster');
  if (known === undefined) return false;
  if (known.trim() === '' && (await ask('add', 'cluster', cluster)) === undefined) return false;
  const number = `UPDATE slurm_acct_db.cluster_table SET id = ${CLUSTER_NUMBER} WHERE id <> ${CLUSTER_NUMBER}`;
  const { code, stderr } = await programs.run(['mariadb', '--no-defaults', `--execute=${number}`], {
    signal,
  });
  // Before 24.11 clusters had no number.
  return code === 0 || stderr.includes('Unknown column');
}

function clientFile({ paths }: Pick<RoleContext, 'paths'>): string {
  return path.join(configFolder(paths), 'accounting.conf');
}
