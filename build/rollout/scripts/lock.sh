#!/bin/sh
# The start of a script that replaces software: one at a time on a machine. It holds descriptor 9.

exec 9>/run/clusteros-rollout.lock
flock -w 60 9 || { echo 'another rollout is at work on this machine' >&2; exit 1; }
