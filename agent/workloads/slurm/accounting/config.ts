/** What slurmdbd is configured with, and its clients: slurmdbd.conf(5), slurm.conf(5). Pure. */

import { PORTS, PRIVATE_DATA } from '../config.ts';

export const ACCOUNTING = 'slurm-accounting';
export const ACCOUNTING_ADDRESS = 4;
export const ACCOUNTING_PROGRAM = '/usr/sbin/slurmdbd';

/**
 * SLURM's number for the cluster, from 2 to 4095; there is one in this database. By default each side draws a random
 * number, and slurmctld does not start if the two differ.
 */
export const CLUSTER_NUMBER = 2;

export function renderSlurmdbdConf(it: {
  readonly hostName: string;
  readonly address: string;
  readonly isPrivate?: boolean;
}): string {
  return `# Written by node-agent.
DbdHost=${it.hostName}
DbdAddr=${it.address}
DbdPort=${PORTS.accounting}
SlurmUser=slurm
AuthType=auth/munge
PidFile=/run/slurmdbd/slurmdbd.pid
StorageType=accounting_storage/mysql
StorageHost=localhost
StorageUser=slurm
${it.isPrivate ? `${PRIVATE_DATA}\n` : ''}`;
}

/** The lines by which slurmctld and every command finds it. */
export function accountingLines(address: string): readonly string[] {
  return [
    'AccountingStorageType=accounting_storage/slurmdbd',
    `AccountingStorageHost=${address}`,
    `AccountingStoragePort=${PORTS.accounting}`,
    // It says which jobs were submitted again after a crash, and how those ended that the crash had queued again.
    'AccountingStoreFlags=job_comment',
  ];
}

/** For the commands of the holder itself, before slurmctld knows of it. */
export function renderClientConf(cluster: string, address: string): string {
  return [
    '# Written by node-agent.',
    `ClusterName=${cluster}`,
    `SlurmctldHost=localhost`,
    'SlurmUser=slurm',
    'AuthType=auth/munge',
    ...accountingLines(address),
    '',
  ].join('\n');
}
