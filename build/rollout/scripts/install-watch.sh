#!/bin/sh
# Prints how far an installation is.

. ./fact.sh
. ./install-stage.sh
fact status cat /run/clusteros/status.json /proc/uptime
