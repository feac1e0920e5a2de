#!/bin/sh
# workflow.sh PREFIX COUNT OPTION...: submits COUNT times a job of each kind, and each again as long as sbatch fails.
# Prints for each accepted job: ms since the epoch, tag, number, tasks, and the tag of the job that it waits for.
# Each try has a tag of its own: a controller that dies before its answer may have stored the job.
set -u
prefix=$1 count=$2
shift 2
common="--mem=10 $*"
job=/home/alice/job.sh
copy=/home/alice/$prefix.sh
seconds=0.2

# shellcheck disable=SC2086 # options
run() { sbatch --parsable --output=/dev/null --job-name="$tag" $common "$@"; }

file() { run "$@" $job "$tag" $seconds; }
# shellcheck disable=SC2016 # the job expands it
array() { run --array=1-3 "$@" --wrap="$job $tag"'_$SLURM_ARRAY_TASK_ID '$seconds; }
piped() { printf '#!/bin/sh\n%s %s %s\n' $job "$tag" $seconds | run "$@"; }
failing() { run "$@" --wrap="$job $tag $seconds; exit 3"; }
deleted() { cp $job "$copy" && run "$@" "$copy" "$tag" $seconds && rm "$copy"; }
# It witnesses itself only if it has both parts.
# shellcheck disable=SC2016,SC2086
parts() { run "$@" : $common --wrap='[ "$SLURM_HET_SIZE" = 2 ] && '"$job $tag $seconds"; }

# KIND TASKS [DEPENDENCY]: on the job before it.
submit() {
  kind=$1 tasks=$2 waits=${3:+--dependency=$3:$number} after=${3:+$tag} tries=0
  tag=$prefix$kind$round
  # shellcheck disable=SC2086 # it may be empty
  until number=$($kind $waits); do
    tries=$((tries + 1))
    tag=$prefix$kind$round-$tries
    sleep 0.2
  done
  echo "$(date +%s%3N) $tag $number $tasks $after"
  sleep 0.05
}

for round in $(seq "$count"); do
  submit file 0
  submit array 3 afterok
  submit piped 0 afterok
  submit failing 0
  submit deleted 0 afternotok
  submit parts 0 afterany
done
