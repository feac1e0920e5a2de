#!/bin/sh
# Makes the verified image in the idle slot a root of this disk.
. ./disk.sh

slot=$(partition $idle)
tune2fs -U random "$slot"
mount -t ext4 "$slot" $work/slot
resize2fs "$slot"
# The first would renew the ids of the disk, and the second would spend the only try on a restart.
rm -f $work/slot/etc/clusteros/image-ids $work/slot/etc/clusteros/new-root
# The slots of a disk keep their size.
cp /etc/repart.d/*.conf $work/slot/etc/repart.d/
umount $work/slot
