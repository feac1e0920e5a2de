#!/bin/sh
# Runs a program, and stops it when the connection ends. The connection is descriptor 3: nothing is ever sent on it, so a
# read returns when it ends. The program's process group exists a moment later than the program.
# shellcheck disable=SC2034 # remote-program.ts reports $code

@CALL@ &
work=$!
{
read -r _ <&3
kill -s TERM -- "-$work" || kill -s TERM "$work"
sleep 5
kill -s KILL -- "-$work"
} >/dev/null 2>&1 &
guard=$!
wait "$work"
code=$?
kill "$guard"
