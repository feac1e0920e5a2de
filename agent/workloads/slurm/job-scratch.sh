#!/bin/sh
# Written by node-agent. As TaskProlog it gives a job its own TMPDIR on a disk; as Epilog it removes that.
# It never fails: that would end the task, or drain the node.
PATH=/usr/bin:/bin
scratch=/var/spool/slurmd/scratch
own=$scratch/${SLURM_JOB_ID:-0}

if [ "${SLURM_SCRIPT_CONTEXT:-}" = epilog_slurmd ]; then
  for folder in "$own" "$own".*; do
    [ ! -L "$folder" ] && [ -d "$folder" ] && ! rmdir "$folder" 2>/dev/null || continue
    setpriv --reuid="$SLURM_JOB_UID" --regid="$SLURM_JOB_GID" --clear-groups \
      find "$folder" -xdev -type d ! -perm -u=rwx -exec chmod u+rwx {} \;
    setpriv --reuid="$SLURM_JOB_UID" --regid="$SLURM_JOB_GID" --clear-groups rm -rf --one-file-system "$folder"
  done
  exit 0
fi

# Which task this number is: the next controller may know only the array, and would run the task again.
[ -z "${SLURM_ARRAY_TASK_ID:-}" ] || [ "${SLURM_PROCID:-0}" != 0 ] ||
  logger --tag clusteros-task "$SLURM_JOB_ID ${SLURM_ARRAY_JOB_ID:-}_$SLURM_ARRAY_TASK_ID" 2>/dev/null

# A folder that the user chose stays. That of the job which submitted this one goes with that job.
case ${TMPDIR:-/tmp} in /tmp | "$scratch"/*) ;; *) exit 0 ;; esac
case ${TMPDIR:-} in "$own"/*) [ ! -d "$TMPDIR" ] || exit 0 ;; esac
# Another user may have taken the name; an older image has no scratch space.
# shellcheck disable=SC3067 # dash has -O
mkdir -m 0700 "$own" 2>/dev/null || { [ ! -L "$own" ] && [ -O "$own" ]; } || own=$(mktemp -d "$own.XXXXXX" 2>/dev/null) || own=/tmp
echo "export TMPDIR=$own"
