#!/bin/sh
# Has the installed agent verify another one. Arguments: the installed agent, and those of its release verify-agent.
# Exits with 69 if it is too old or too broken for that.

agent=$1
shift
"$agent" release verify-agent --help 2>/dev/null | grep -q -e --record || exit 69
exec "$agent" release verify-agent --json "$@"
