#!/bin/sh
# Stores the standard input, whole or not at all. The lines are joined by semicolons and pass a login shell in single
# quotes: write one command on each, without comments or single quotes.

set -eu
umask 077
mkdir -p /var/cache/clusteros
cd /var/cache/clusteros
part=@SHA256@.part
exec 9>>$part
flock -n 9 || exit 75
echo receiving
if [ -e @SHA256@ ]; then rm $part; exit 0; fi
cat >$part && sync -d $part || { rm -f $part; exit 1; }
echo "@SHA256@  $part" | sha256sum --check --status || { rm -f $part; exit 74; }
mv $part @SHA256@
sync -f .
