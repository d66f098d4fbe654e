#!/usr/bin/env bash
# Makes and breaks the drives of one hardware test, inside its private mount namespace. Drive N is mounted at ROOT/dN.
#   drives.sh ROOT ext4|xfs|btrfs hold COUNT     mounts the drives, and releases them when its input ends
#   drives.sh ROOT ext4|xfs begin|end N FAULT
#   drives.sh ROOT ext4|xfs replace N            puts an empty drive in its place
# DRIVE_SIZE is the size of a new drive.
set -euo pipefail
root=$1 type=$2 action=$3 number=$4 fault=${5:-}
PATH=$PATH:/usr/sbin:/sbin
drive=$root/d$number

# The loop device detaches itself when the file system is unmounted and its last file is closed.
attach() {
  local options=loop,errors=remount-ro,noinit_itable
  case $type in
    xfs) options=loop,nouuid ;;
    btrfs) options=loop ;;
  esac
  mount -t "$type" -o "$options" "$root/images/$1" "$root/d$1"
}

create() {
  local image=$root/images/$1
  mkdir -p "$root/d$1"
  rm -f "$image"
  truncate -s "$DRIVE_SIZE" "$image"
  # Few inodes, so that using them up is quick.
  case $type in
    ext4) mkfs.ext4 -q -m 0 -N 2048 -E lazy_journal_init "$image" ;;
    xfs) mkfs.xfs -q -i size=2048,maxpct=1 "$image" ;;
    btrfs) mkfs.btrfs -q "$image" > /dev/null ;;
  esac
  attach "$1"
}

# Prints the number of the loop device. Freezing or filling a bare mount point would hit the machine's own file system.
loop_of() {
  local device
  device=$(findmnt -n -o SOURCE --mountpoint "$1") && [[ $device == /dev/loop* ]] && echo "${device#/dev/loop}"
}

release() {
  dd if=/dev/zero of="$root/images/faults" bs=1M count=1 conv=notrunc status=none
  for drive in "$root"/d[0-9]*; do
    loop_of "$drive" || continue
    fsfreeze --unfreeze "$drive" || true
    umount --lazy "$drive" || true
  done
}

# Sets the fault bits of baddrive.c.
inject() {
  printf '%b' "\\0$(printf %o "$1")" | dd of="$root/images/faults" bs=1 seek="$loop" conv=notrunc status=none
}

# The drive returns as another device, because open files keep the dead file system on the old one.
reconnect() {
  cp --sparse=always "$root/images/$number" "$root/images/copy"
  mv "$root/images/copy" "$root/images/$number"
  umount --lazy "$drive"
  attach "$number"
}

use_up_space() {
  local size=0 step
  for ((step = 1 << 29; step >= 4096; step /= 2)); do
    while fallocate -o "$size" -l "$step" "$drive/ballast/space" 2> /dev/null; do
      size=$((size + step))
    done
  done
  ((size > 0))
}

use_up_inodes() {
  local count=0
  while true 2> /dev/null > "$drive/ballast/$count"; do
    count=$((count + 1))
  done
  ((count > 0))
}

if [[ $action == hold ]]; then
  # A file system that stays frozen keeps its processes and its device until the machine restarts.
  trap '' INT TERM HUP PIPE
  mkdir "$root/images"
  mount -t tmpfs images "$root/images"
  truncate -s 1M "$root/images/faults"
  trap 'release > /dev/null 2>&1' EXIT
  for ((n = 1; n <= number; n++)); do
    create "$n"
  done
  echo mounted
  cat
  exit
fi

loop=$(loop_of "$drive") || { echo "$drive is not a mounted test drive" >&2 && exit 1; }
case $action:$fault:$type in
  replace:*) umount --lazy "$drive"; create "$number" ;;
  begin:ReadErrors:*) inject 1 ;;
  begin:WriteErrors:*) inject 2 ;;
  begin:SyncErrors:*) inject 4 ;;
  # A remount is refused while files are open for writing. Only ext4 makes itself read-only after an error.
  begin:ReadOnly:ext4) echo 'hardware test' > "/sys/fs/ext4/loop$loop/trigger_fs_error" ;;
  begin:ReadOnly:xfs) inject 8 ;;
  # The journal is not flushed, so what was not synced is lost.
  begin:Shutdown:*) xfs_io -x -c shutdown "$drive" ;;
  # A frozen file system still serves reads.
  begin:Hang:*) fsfreeze --freeze "$drive"; inject 16 ;;
  begin:NoSpace:*) mkdir "$drive/ballast"; use_up_space ;;
  begin:NoInodes:*) mkdir "$drive/ballast"; use_up_inodes ;;
  end:ReadOnly:ext4 | end:Shutdown:*) reconnect ;;
  end:ReadOnly:xfs | end:*Errors:*) inject 0 ;;
  end:Hang:*) fsfreeze --unfreeze "$drive"; inject 0 ;;
  # Without the sync, a shutdown of the file system a moment later would bring the files back.
  end:NoSpace:* | end:NoInodes:*) rm -r "$drive/ballast" && sync "$drive" ;;
  *) echo "unknown action or fault: $action $fault" >&2 && exit 2 ;;
esac
