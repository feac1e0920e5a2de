#!/bin/sh
# Reading 150 MB takes longer than all the rest of a rollout with nothing to do: it is done once for each boot.

agent=/usr/local/bin/node-agent
digest() {
  stamp=$(stat -c '%i %s %y' $agent) && known=/run/clusteros/agent.sha256 || return 0
  { read -r sum was <$known; } 2>/dev/null && [ "$was" = "$stamp" ] || {
    sum=$(sha256sum $agent | cut -c -64)
    echo "$sum $stamp" >$known || :
  }
  echo "$sum"
}
