#!/bin/sh
# Which system answers. `installer` is empty on all but the installer. Needs fact.sh.

fact boot cat /proc/sys/kernel/random/boot_id
if [ -d /etc/clusteros/kexec ]; then
  fact mark sed -n 's/^# rollout install: //p' /run/clusteros/seed/meta-data
  fact installer sh -c 'systemctl --quiet is-failed clusteros-installer.service && echo failed || echo running'
  fact log tail -n 12 /etc/clusteros/kexec/log
else
  fact mark sed -n 's/^# rollout install: //p' /var/lib/clusteros/seed/meta-data /var/lib/clusteros/taken-over
fi
