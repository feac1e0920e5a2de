#!/bin/sh
# Keeps the root on trial.
. ./disk.sh

mount_esp
select_slots "$own" ''
systemctl stop clusteros-trial.service
