#!/bin/sh
# Prints what fit.ts reads.
. ./disk.sh
. ./local-files.sh

slot=$(partition $idle)
case $([ -z "$slot" ] || blkid -p -o value -s PART_ENTRY_NAME "$slot") in
root-[ab]) echo "slot $(blockdev --getsize64 "$slot")" ;;
esac
if [ -d /usr/lib/clusteros/boot ]; then echo variant metal; else echo variant virtual; fi
stat -c 'epoch %Y' /etc/clusteros/image.json
dpkg-query --show --showformat='${db:Status-Status} ${Package} ${Version}\n' | sed -n 's/^installed/package/p'
k3s=/usr/lib/clusteros/k3s/version.json
[ ! -e $k3s ] || echo "package k3s $(cut -d '"' -f 4 $k3s)"
echo var/lib/dpkg/info | local_files / | tr '\0' '\n' | sed -n 's,.*/\(.*\.list\)$,changed \1,p'

kept=$(mktemp)
trap 'rm "$kept"' EXIT
kept_files / >"$kept"
# Without what the system writes again, and what carry.sh merges.
made='userdb/.*|alternatives/.*|repart\.d/.*|(passwd|g?shadow|group|sub[ug]id)-?|\..*|ld\.so\.cache'
made="$made|mtab|vconsole.conf|default/locale|exports.d/(clusteros|\\.).*|pam.d/common-.*"
printf '%s\n' etc opt srv usr/local var/spool/cron | local_files / | comm -z -23 - "$kept" | tr '\n\0' '?\n' |
  sed -E "\\,^(etc/($made)|usr/local/bin/node-agent)\$,d; s,^,lost /,"
