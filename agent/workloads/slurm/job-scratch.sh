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

# A folder that the user chose stays. That of the job which submitted this one goes with that job.
case ${TMPDIR:-/tmp} in /tmp | "$scratch"/*) ;; *) exit 0 ;; esac
case ${TMPDIR:-} in "$own"/*) [ ! -d "$TMPDIR" ] || exit 0 ;; esac
# Another user may have taken the name; an older image has no scratch space.
# shellcheck disable=SC3067 # dash has -O
mkdir -m 0700 "$own" 2>/dev/null || { [ ! -L "$own" ] && [ -O "$own" ]; } || own=$(mktemp -d "$own.XXXXXX" 2>/dev/null) || own=/tmp
echo "export TMPDIR=$own"
