#!/bin/sh
# await-place.sh MEMBERS SECONDS: waits until the node has its place, and prints its id, mesh address and cluster.
# The status of the agent is one line of JSON, in which text has its quotes escaped.

set -eu
members=$1 left=$2
command -v node-agent >/dev/null || { echo 'this machine is not a node: it has no node-agent' >&2; exit 1; }
part() { sed -nE 's/.*'"$1"'.*/\1/p' /run/clusteros/status.json; }
while :; do
  id=$(part '"status":\{[^{]*"id":"([^"]+)"')
  address=$(part '"mesh":\{"ready":true[^}]*"address":"([^"]+)"')
  cluster=$(part '"status":\{"state":"ready".*"cluster":\{[^}]*"uuid":"([^"]+)"')
  alive=$(part '"gossip":\{[^}]*"alive":([0-9]+)')
  if [ -n "$id" ] && [ -n "$address" ]; then
    [ "$members" -gt 0 ] || break
    [ -z "$cluster" ] || [ "$alive" -lt "$members" ] || break
  fi
  left=$((left - 1))
  [ "$left" -gt 0 ] || { node-agent status >&2; exit 1; }
  sleep 1
done
printf '%s\n' "$id" "$address" "$cluster"
