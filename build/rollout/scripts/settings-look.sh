#!/bin/sh
# Prints the status of an agent that has node-agent config, and nothing for an older one.

command -v node-agent >/dev/null || exit 127
node-agent --help | grep -q '^ *config ' || exit 0
exec node-agent status --json
