#!/bin/sh
# Prints the digest and status of the agent, and its chunks if it differs. Argument: the SHA-256 of the new agent.

. ./fact.sh
. ./agent-digest.sh
fact digest digest
fact status cat /run/clusteros/status.json /proc/uptime
[ "$(digest)" = "$1" ] || fact chunks $agent chunks $agent
