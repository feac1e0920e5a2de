#!/bin/sh
# Runs a program to its end. The program never writes to the connection itself: without one that fails, and `set -e`
# would end it halfway.

trap '' HUP PIPE
relay() { cat 2>/dev/null || cat >/dev/null; }
exec 4>&1
code=$({ { { @CALL@ 4>&- 5>&- 6>&-; echo $? >&6; } 2>&1 >&5 | relay >&2; } 5>&1 | relay >&4; } 6>&1)
[ -n "$code" ] || kill $$
