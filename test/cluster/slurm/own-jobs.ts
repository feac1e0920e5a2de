/** Who runs sbatch when jobs are submitted again after a crash. */
import assert from 'node:assert/strict';
import type { LostJob } from '../../../agent/workloads/slurm/recovery/record.ts';
import type { Machine } from '../machines.ts';
import { eventually } from '../waits.ts';
import { drained } from './ledger.ts';

const SEEN = '/var/tmp/own-jobs';
/** Alice's while she submits, and then root's alone. */
const PRIVATE = '/run/lock/own-jobs.private';
const STATE = '/var/lib/clusteros/slurm';
const REPORT = `#!/bin/sh
echo "$(id -u):$(id -g) $(umask) $SLURM_SUBMIT_DIR $PATH $WORDS $1 $(srun id -u)" >${SEEN}.$SLURM_JOB_NAME`;

/** slurmctld cannot save its queue while a folder has the name of the next file: the jobs are in no saved state. */
const SUBMIT_AND_CRASH = `set -eu
cd /usr/share
umask 027
as() { id=$1; shift; setpriv --reuid=$id --regid=$id --clear-groups env PATH=/usr/bin:/opt WORDS='a $b' "$@"; }
own="--mem=10 --output=/dev/null --hold --nodelist=$(hostname)"
until mkdir ${STATE}/job_state.new; do :; done
as 20001 sbatch $own --job-name=alice ${SEEN}.sh 'c d'
as 65534 sbatch $own --job-name=nobody ${SEEN}.sh 'c d'
printf '#!/bin/sh\\n#SBATCH --bbf=${PRIVATE}\\n' | as 20001 sbatch $own --job-name=reader
chmod 600 ${PRIVATE}
systemctl kill --signal=STOP clusteros-role-slurm-controller
rmdir ${STATE}/job_state.new
systemctl kill --signal=KILL clusteros-role-slurm-controller`;

/** @param holder of the controller, which this kills */
export async function assertSubmittedAsUsers(holder: Machine, all: readonly Machine[]): Promise<void> {
  for (const it of all) await it.writeFile(PRIVATE, '#secret\n', it === holder ? 0o644 : 0o600);
  await holder.writeFile(`${SEEN}.sh`, REPORT, 0o644);
  await holder.must(['sh', '-c', SUBMIT_AND_CRASH], { timeoutMs: 120_000 });
  const lost = await eventually(
    'the three jobs are listed',
    async () => {
      const { jobs } = JSON.parse(await holder.must(['node-agent', 'slurm', 'lost', '--json']));
      const ours = (jobs as LostJob[]).filter(({ name = '' }) => /^(alice|nobody|reader)$/.test(name));
      assert.equal(ours.length, 3);
      return ours;
    },
    { deadlineMs: 300_000, everyMs: 1_000 },
  );
  assert.match(lost.find(({ name }) => name === 'reader')?.reason ?? 'submitted', /Invalid --bbf/);
  await holder.must(['scontrol', 'release', lost.flatMap(({ now }) => now ?? []).join()]);
  await drained(holder);
  for (const [name, id] of Object.entries({ alice: 20001, nobody: 65534 })) {
    assert.equal(
      await holder.readText(`${SEEN}.${name}`),
      `${id}:${id} 0027 /usr/share /usr/bin:/opt a $b c d ${id}\n`,
    );
  }
}
