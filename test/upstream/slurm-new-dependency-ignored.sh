#!/usr/bin/env bash
# SLURM 24.11.5 (Debian 13): a job whose dependency has failed never starts, if it gets a new one while its
# partition is down.
#
# Guess:  after `scontrol update dependency=afterok:NEW` the job starts when NEW has succeeded.
# Seen:   so it does where the partition is up. Where it is down during the update, the job keeps the reason
#         DependencyNeverSatisfied, also after the partition is up and NEW has succeeded. After a hold and a release it starts.
# Why:    the scheduler does not test the dependencies of a job with that reason again (job_independent in job_mgr.c).
# Ours:   a job that waited for one that we submit again is held and released (agent/workloads/slurm/recovery/unlaunched.ts).
#
# Needs what two-slurm-nodes.sh says. Fails when the behaviour is another one.
set -euo pipefail
. "$(dirname "$0")/two-slurm-nodes.sh"
make_nodes

seen=$(on_two_nodes '
  job() { sbatch --parsable --output=/dev/null "$@"; }
  shown() { squeue --noheader --states=all --jobs="$1" --format="%T %r %E"; }
  # At most 80 s: longer than the intervals of both schedulers.
  await() { for _ in $(seq 400); do shown "$1" | grep -q "$2" && return; sleep 0.2; done; }
  for state in UP DOWN; do
    waiting=$(job --dependency="afterok:$(job --wrap=false)" --wrap=true)
    await "$waiting" DependencyNeverSatisfied
    new=$(job --hold --wrap=true)
    scontrol update partitionname=all state=$state
    scontrol update jobid="$waiting" dependency="afterok:$new"
    scontrol update partitionname=all state=UP
    scontrol release "$new"
    await "$new" COMPLETED
    await "$waiting" COMPLETED
    echo "updated while $state: $(shown "$waiting")"
  done
  scontrol hold "$waiting"
  scontrol release "$waiting"
  await "$waiting" COMPLETED
  echo "after a hold and a release: $(shown "$waiting")"')
printf '%s\n' "$seen"
if [ "$seen" != 'updated while UP: COMPLETED None (null)
updated while DOWN: PENDING DependencyNeverSatisfied afterok:6(unfulfilled)
after a hold and a release: COMPLETED None (null)' ]; then
  echo 'changed: the job stayed pending after an update while its partition was down, and ran after a hold and a release'
  exit 1
fi
echo 'as found: a new dependency revives a job only while its partition is up'
