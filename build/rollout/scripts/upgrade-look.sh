#!/bin/sh
# Prints what decides whether a machine gets the bundle, and whether it needs a newer agent first.

. ./fact.sh
fact image cat /etc/clusteros/image.json
fact status cat /run/clusteros/status.json
fact help node-agent --help
fact pinned ls /var/lib/clusteros/release.pub /etc/clusteros/release.pub
fact slots ls -d /run/clusteros/state
fact metal ls -d /usr/lib/clusteros/boot
