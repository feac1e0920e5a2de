#!/bin/sh
# Each fact begins with a line that starts with the record separator; a missing program prints nothing.

fact() { name=$1; shift; printf '\036%s\n' "$name"; "$@" 2>/dev/null; }
