#!/bin/sh
# In the place of systemd-run, in a container, which has no disk: the idle slot is a file, and a switch of slots exchanges
# image.json. With /etc/bad-image, the node comes back with its old one.
real=/usr/bin/systemd-run.real
case $* in
*'upgrade: inspect'*) script='echo slot 99999999; echo variant metal' ;;
*'upgrade: prepare the boot loader'*) script='truncate --size=64M /slot; echo /slot' ;;
*'upgrade: prepare the new root'*) script='sed "s/\"build\":\"[^\"]*/\"build\":\"b/" image.json >idle.json' ;;
*'upgrade: switch slots'*)
  script='[ -e /etc/bad-image ] || { mv image.json was; mv idle.json image.json; mv was idle.json; }; systemctl --no-block reboot'
  ;;
*'upgrade: keep'*) script=: ;;
*) exec $real "$@" ;;
esac
echo "cd /etc/clusteros; $script" | $real --quiet --pipe --wait --collect sh -es
