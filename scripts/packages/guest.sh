# shellcheck shell=bash
# The part of test-packages.sh that runs service.sh in a QEMU guest. The guest has no network device, and unlike a container it
# needs no cgroups of this machine.

GUEST_SECONDS=${GUEST_SECONDS:-1800}
GUEST_SYSTEM=$CLIENTS/guest-bookworm.tar

# Debian's cloud kernel has NVMe and ext4 built in, so it boots without modules or an initramfs.
download_guest() {
  [[ ! -f $GUEST_SYSTEM ]] || return 0
  # shellcheck disable=SC2016 # $1 is that of the hook
  unshare --mount mmdebstrap --quiet --variant=apt --architectures=amd64 --format=tar \
    --include=curl,dbus,libssl3,libstdc++6,systemd,systemd-sysv \
    --customize-hook='set -e; export APT_CONFIG=$MMDEBSTRAP_APT_CONFIG; cd "$1/tmp"
      apt-get download "$(apt-cache depends linux-image-cloud-amd64 | sed -n "s/.*Depends: //p")"
      dpkg-deb --fsys-tarfile linux-image-*.deb | tar -C "$1" -x ./boot' bookworm "$GUEST_SYSTEM.new"
  mv "$GUEST_SYSTEM.new" "$GUEST_SYSTEM"
}

test_service() {
  require_tools mmdebstrap mke2fs qemu-system-x86_64
  local file guest=$WORK/guest accelerator=tcg
  local boot='root=/dev/nvme0n1 rootwait rw console=ttyS0 quiet panic=-1 mitigations=off no_timer_check'
  file=$(package deb 'predastore_*_amd64.deb')
  with_lock "$GUEST_SYSTEM.lock" download_guest
  mkdir "$guest"
  tar -C "$guest" --numeric-owner -xpf "$GUEST_SYSTEM"
  echo '127.0.0.1 localhost guest' > "$guest/etc/hosts"
  echo guest > "$guest/etc/hostname"
  : > "$guest/etc/resolv.conf"
  cp "$ROOT/scripts/packages/service.sh" "$guest/root/"
  uncompress_deb "$file" "$guest/root/new.deb"
  uncompress_deb "${OLD_DEB:-$guest/root/new.deb}" "$guest/root/old.deb"
  cat > "$guest/etc/systemd/system/check.service" << END
[Unit]
Wants=dbus.service
SuccessAction=poweroff-immediate
FailureAction=poweroff-immediate
[Service]
Environment=READY_SECONDS=$READY_SECONDS
ExecStart=/root/service.sh /root/new.deb /root/old.deb
StandardOutput=tty
END
  mke2fs -q -t ext4 -d "$guest" "$WORK/guest.img" 20G > /dev/null
  [[ ! -w /dev/kvm ]] || accelerator=kvm
  timeout --foreground "$GUEST_SECONDS" qemu-system-x86_64 -accel "$accelerator" -cpu Westmere -m 3G -nodefaults -nic none \
    -display none -serial stdio -no-reboot -drive "file=$WORK/guest.img,format=raw,if=none,id=root,cache=unsafe" \
    -device nvme,drive=root,serial=root -kernel "$guest"/boot/vmlinuz-* \
    -append "$boot systemd.unit=check.service" \
    < /dev/null | tee "$WORK/guest.log" || die "the guest did not start, or did not finish within $GUEST_SECONDS s"
  grep -q 'service.sh: passed' "$WORK/guest.log" || die "the test in the guest failed"
}

# An emulated CPU would spend most of the test in xz.
uncompress_deb() {
  dpkg-deb --raw-extract "$1" "$WORK/unpacked"
  dpkg-deb -Znone --build "$WORK/unpacked" "$2" > /dev/null
  rm -r "$WORK/unpacked"
}
