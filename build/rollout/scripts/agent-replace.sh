#!/bin/sh
# Replaces the agent, also a broken one. Arguments: the SHA-256 of the chunks that were sent, and of the new agent.
# Input: a line `old|new OFFSET LENGTH` for each piece.

set -eu
. ./lock.sh
. ./agent-digest.sh
sent=/var/cache/clusteros/$1 wanted=$2
trap 'rm -f $agent.new $agent.old "$sent" "$sent.plain"; rmdir /var/cache/clusteros 2>/dev/null || :' EXIT
# Another rollout had the lock first.
[ "$(digest)" != "$wanted" ] || exit 0
gzip -dc <"$sent" >"$sent.plain"
while read -r from offset length; do
  [ "$from" = old ] && file=$agent || file=$sent.plain
  dd if="$file" bs=1M iflag=skip_bytes,count_bytes skip="$offset" count="$length" status=none
done >$agent.new
echo "$wanted  $agent.new" | sha256sum --check --quiet
chmod 755 $agent.new
$agent.new version >/dev/null
sync -d $agent.new
ln -f $agent $agent.old
mv $agent.new $agent
sync -f "${agent%/*}"
# The unit has started when the agent says so. What the old one wrote must not be taken for the state of the new one.
restart() {
  systemctl restart node-agent.service 9>&- && rm -f /run/clusteros/status.json
}
restart 2>/dev/null || {
  journalctl --unit node-agent.service --lines 6 --output cat >&2 || :
  mv $agent.old $agent
  sync -f "${agent%/*}"
  restart
  exit 1
}
digest >/dev/null
