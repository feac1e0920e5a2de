#!/bin/sh
# Assigns an address for each input line: ADDRESS INTERFACE END. See service-address.ts.

while read -r address interface end; do
  said=$(
    exec 2>&1
    read -r stat < /proc/self/stat
    set -- ${stat##*) }
    seconds=$(((end - ${20}) / 100))
    [ "$seconds" -gt 0 ] || exit 0
    # IPv6 would wait a second for other owners, and take a preferred address as the source of our own connections.
    case $address in *:*) set -- 0 nodad noprefixroute ;; *) set -- "$seconds" ;; esac
    exec ip address replace "$address" dev "$interface" valid_lft "$seconds" preferred_lft "$@"
  )
  printf '%s\n%s\n.\n' "$?" "$said"
done
