#!/bin/sh
# Removes the diversions of files that the package does not have.
# shellcheck disable=SC2043 # the placeholder is a list

LC_ALL=C dpkg-divert --list | LC_ALL=C sed -n 's/^diversion of \(.*\) to \1\.before-clusteros by clusteros-node$/\1/p' | while IFS= read -r file; do
  for kept in @SHARED@; do [ "$kept" != "$file" ] || continue 2; done
  dpkg-divert --quiet --package clusteros-node --rename --remove "$file"
done
