#!/bin/sh
# Prints what an adoption would change. Arguments: packages, files, rival units, and `fresh` if apt may fetch its lists.

export DEBIAN_FRONTEND=noninteractive LC_ALL=C.UTF-8
. ./fact.sh
packages=$1 files=$2 units=$3 fresh=$4
absent=
for package in $packages; do
  [ "$(dpkg-query --show --showformat '${db:Status-Status}' "$package" 2>/dev/null)" = installed ] || absent="$absent $package"
done
# Cut off in the middle: apt does nothing else before that is finished, and what it would change was said before.
case $(dpkg-query --show --showformat '${db:Status-Status}' clusteros-node 2>/dev/null) in '' | installed) ;; *) absent= ;; esac
simulate() { [ -z "$absent" ] || apt-get --yes --quiet --no-install-recommends -o DPkg::Lock::Timeout=300 -o Dpkg::Use-Pty=0 -o Dpkg::Options::=--force-confold --simulate install $absent 2>&1; }
# The lists of a machine may be from another month.
if [ "$fresh" = fresh ] && ! simulate >/dev/null; then apt-get --yes --quiet --no-install-recommends -o DPkg::Lock::Timeout=300 -o Dpkg::Use-Pty=0 -o Dpkg::Options::=--force-confold update >/dev/null 2>&1; fi
fact apt simulate
present() {
  printf '%s\n' "$files" | while IFS= read -r file; do
    [ -e "$file" ] || [ -L "$file" ] || continue
    grep -qxF "$file" /var/lib/dpkg/info/clusteros-node.list || printf '%s\n' "$file"
  done
}
fact present present
fact busy systemctl is-active $units
fact keys sshd -T
fact ports ss --no-header --listening --tcp --udp --numeric
fact firewalls systemctl is-active ufw.service firewalld.service
