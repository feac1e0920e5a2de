#!/bin/sh
# Hardware, firmware and network. Needs fact.sh.

fact hostname uname -n
fact memory cat /proc/meminfo
fact processors nproc
fact machine cat /etc/machine-id /proc/sys/kernel/random/boot_id
fact container systemd-detect-virt --container
fact uefi ls -d /sys/firmware/efi
fact secureboot sh -c 'od -An -t u1 -j 4 -N 1 /sys/firmware/efi/efivars/SecureBoot-*'
fact lockdown cat /sys/kernel/security/lockdown
fact kexec cat /proc/sys/kernel/kexec_load_disabled
fact perl sh -c 'command -v perl'
fact disks lsblk --json --bytes --paths --output NAME,TYPE,SIZE,RO,RM,MODEL,SERIAL,FSTYPE,LABEL,MOUNTPOINT
fact free df -P -k /var
fact addresses ip -4 -o address show
fact routes ip -4 route show
fact root sh -c '[ "$(id -u)" = 0 ] || sudo -n true && echo yes'
fact time date +%s
