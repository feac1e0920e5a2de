/** What looks at the agent of a node, and what replaces it. The second needs no agent that works. Pure. */

import { AGENT_PATH } from '../../../image-layers/agent/layer.ts';
import { PRINT_STATUS } from '../../docker/agents.ts';
import { FACT } from '../facts.ts';
import { ONE_CHANGE, type RemoteProgram, SENT } from '../remote-program.ts';
import type { Piece } from './difference.ts';

/** Reading 150 MB takes longer than all the rest of a rollout with nothing to do: it is done once for each boot. */
const DIGEST = `
agent=${AGENT_PATH}
digest() {
  stamp=$(stat -c '%i %s %y' $agent) && known=/run/clusteros/agent.sha256 || return 0
  { read -r sum was <$known; } 2>/dev/null && [ "$was" = "$stamp" ] || {
    sum=$(sha256sum $agent | cut -c -64)
    echo "$sum $stamp" >$known || :
  }
  echo "$sum"
}`;

/** For a script with `fact`, as root. */
export const AGENT_FACT = `${DIGEST}\nfact digest digest`;

const COMPARE = `
${FACT}
${AGENT_FACT}
fact status ${PRINT_STATUS.join(' ')}
[ "$(digest)" = "$1" ] || fact chunks $agent chunks $agent
`;

/** @param sha256 of the new agent */
export function comparing(sha256: string): RemoteProgram {
  return { script: COMPARE, args: [sha256], whenAlone: 'end' };
}

const REPLACE = `
set -eu
${ONE_CHANGE}
${DIGEST}
sent=${SENT}/$1 wanted=$2
trap 'rm -f $agent.new $agent.old "$sent" "$sent.plain"; rmdir ${SENT} 2>/dev/null || :' EXIT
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
sync -f "\${agent%/*}"
# The unit has started when the agent says so. What the old one wrote must not be taken for the state of the new one.
restart() {
  systemctl restart node-agent.service 9>&- && rm -f /run/clusteros/status.json
}
restart 2>/dev/null || {
  journalctl --unit node-agent.service --lines 6 --output cat >&2 || :
  mv $agent.old $agent
  sync -f "\${agent%/*}"
  restart
  exit 1
}
digest >/dev/null
`;

/** @param sent digest of the missing chunks, as they were sent; @param sha256 of the new agent */
export function replacing(sent: string, sha256: string, pieces: readonly Piece[]): RemoteProgram {
  const input = pieces.map(({ from, offset, length }) => `${from} ${offset} ${length}`).join('\n');
  return { script: REPLACE, args: [sent, sha256], input, whenAlone: 'finish' };
}
