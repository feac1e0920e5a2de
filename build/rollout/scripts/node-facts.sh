#!/bin/sh
# The facts that matter on a machine that is a node already.

. ./fact.sh
fact arch uname -m
fact release cat /etc/os-release
fact init cat /proc/1/comm
fact agent sh -c 'command -v node-agent'
fact status sh -c 'cat /run/clusteros/status.json /proc/uptime || sudo -n cat /run/clusteros/status.json /proc/uptime'
