#!/bin/sh
# Makes Debian 13 resemble Ubuntu 24.04. See ../test-profiles.ts.

echo 'link_in_boot = yes' >/etc/kernel-img.conf
rm -f /vmlinuz /vmlinuz.old /initrd.img /initrd.img.old
for kernel in /boot/vmlinuz-*; do linux-update-symlinks install "${kernel#/boot/vmlinuz-}" "$kernel"; done

systemctl disable ssh.service
systemctl enable ssh.socket

echo '%admin ALL=(ALL) ALL' >>/etc/sudoers

cat >/etc/cloud/cloud.cfg.d/90_dpkg.cfg <<'END'
datasource_list: [NoCloud, ConfigDrive, OVF, None]
END
cat >/etc/cloud/cloud.cfg.d/00_ubuntu.cfg <<'END'
system_info:
  network:
    renderers: [netplan, eni, sysconfig]
    activators: [netplan, eni, network-manager, networkd]
END
