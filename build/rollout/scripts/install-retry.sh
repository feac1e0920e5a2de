#!/bin/sh
# Restarts an installer that has failed. Input: install.yaml.

set -eu
. ./lock.sh
systemctl --quiet is-failed clusteros-installer.service || exit 0
cat >/run/clusteros/seed/clusteros/install.yaml
systemctl start clusteros-installer.service
