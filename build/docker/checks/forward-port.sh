#!/bin/sh
# forward-port.sh NAMESPACE POD PORT COMMAND...: runs COMMAND with the URL of a forwarded port.
# The local port is any free one: kubectl says which.

set -eu
out=$(mktemp)
kubectl port-forward --namespace "$1" "$2" ":$3" >"$out" &
trap 'kill $!; rm "$out"' EXIT
for _ in $(seq 100); do
  port=$(sed -n 's/.* 127.0.0.1:\([0-9]*\) .*/\1/p' "$out")
  [ -z "$port" ] || break
  sleep 0.2
done
shift 3
"$@" "http://127.0.0.1:$port"
