#!/bin/sh
# Shows a seed to a running agent. Input: a line `NAME BASE64` for each file.

set -eu
umask 077
command -v node-agent >/dev/null || exit 127
run=/run/clusteros
seed=$run/seed
status=$run/status.json
mark() { stat -c '%i %z' "$status" 2>/dev/null || true; }
# MARK COMPLAINT: waits a minute for a status with another mark.
await_status() {
  left=120
  while [ "$(mark)" = "$1" ]; do
    left=$((left - 1))
    [ "$left" -gt 0 ] || { echo "$2" >&2; exit 1; }
    sleep 0.5
  done
}
# A machine that has just started lets us in before its agent is up.
await_status '' 'node-agent does not run: see systemctl status node-agent'
# Another rollout may be giving it another seed.
exec 9>"$run/rollout.lock"
flock -w 60 9 || { echo 'another rollout is at work on this machine' >&2; exit 1; }
if mountpoint -q "$seed"; then
  mount -t tmpfs -o mode=0700,nosuid,nodev,noexec,size=4m clusteros-rollout "$seed"
  trap 'umount "$seed"' EXIT
else
  mkdir -p "$seed"
  trap 'rm -rf "$seed"' EXIT
fi
mkdir "$seed/clusteros"
# Secrets never stand in arguments: read and printf are the shell's own.
names=
while read -r name content; do
  printf %s "$content" | base64 -d >"$seed/clusteros/$name"
  names="$names|$name"
done
# The agent writes its status in each pass. The pass that is under way may have looked before the files were there.
for pass in 1 2; do
  await_status "$(mark)" 'node-agent did not look at the seed within a minute'
done
cat "$status" /proc/uptime
# For a caller that sees only how this ends.
reason='.*"outcome":"(refused|ignored)","reason":"([^"]*).*'
refused=$(tr '{' '\n' <"$status" | sed -nE 's/^"item":"('"${names#|}"')"'"$reason"'/\1: \3/p')
[ -z "$refused" ] || { printf '%s\n' "$refused" >&2; exit 1; }
