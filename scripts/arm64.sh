#!/usr/bin/env bash
# Cross-compiles the arm64 tarball on an x64 machine, and tests it under qemu-user.
#   scripts/arm64.sh [smoke|crc|kernels|golden|clusters]...     without arguments it runs all
# smoke: smoke-test.sh. crc: the executable computes the CRCs of S3 with Arm's instructions. golden: it opens an older store.
# clusters: it opens the clusters of all releases, which needs an idle machine.
# kernels: the unit tests of the codec, the golden files and the golden logs, with the arm64 JIT.
# It needs these Debian packages: clang gcc-aarch64-linux-gnu libc6-dev-arm64-cross mmdebstrap qemu-user-static.
# ARM64_TARBALL names a tarball that is built already. QEMU_CPU names the CPU (default: cortex-a72, which has only Armv8.0).
set -euo pipefail
# shellcheck source=scripts/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

SYSROOT=$CLIENTS/sysroot-bookworm-arm64
OUT=$ROOT/artifacts/arm64
# Without a limit, the runtime reserves 256 GB of addresses, and QEMU keeps a record of every page.
EMULATOR=(env DOTNET_GCHeapHardLimit=0x40000000 qemu-aarch64-static -cpu "${QEMU_CPU:-cortex-a72}" -L "$SYSROOT")
SERVER=

download_sysroot() {
  [[ ! -d $SYSROOT ]] || return 0
  mmdebstrap --quiet --variant=extract --architectures=arm64 --include=libssl3,libstdc++6 bookworm "$WORK/sysroot.tar"
  # QEMU prefers any path that exists in the sysroot, so it must have no /tmp, /proc or /dev.
  mkdir -p "$SYSROOT.new"
  tar -C "$SYSROOT.new" -xf "$WORK/sysroot.tar" ./lib ./usr/lib
  mv "$SYSROOT.new" "$SYSROOT"
}

# Creates $WORK/s3d, which runs the executable of the tarball in the emulator.
unpack() {
  [[ ! -e $WORK/s3d ]] || return 0
  local file=${ARM64_TARBALL:-}
  [[ -n $file ]] || file=$(ObjCopyName=aarch64-linux-gnu-objcopy PACKAGE_ARCH=arm64 "$ROOT/scripts/package.sh" tarball "$OUT")
  mkdir "$WORK/program"
  tar -C "$WORK/program" --strip-components 1 -xf "$file"
  printf '#!/usr/bin/env bash\nexec %s %q "$@"\n' "${EMULATOR[*]@Q}" "$WORK/program/s3d" > "$WORK/s3d"
  chmod +x "$WORK/s3d"
}

test_smoke() {
  unpack
  "$ROOT/scripts/smoke-test.sh" "$WORK/s3d"
}

# QEMU logs each block of code when it first runs. The address range leaves out the libraries, which have CRC code of their own.
test_crc() {
  unpack
  local address=127.0.0.1:19000 name sum instruction
  local request=(curl --silent --fail --noproxy '*' --max-time 120 --aws-sigv4 aws:amz:us-east-1:s3 --user arm64:a-long-secret
    --header 'x-amz-content-sha256: UNSIGNED-PAYLOAD')
  QEMU_LOG=in_asm QEMU_DFILTER=0..0x10000000 QEMU_LOG_FILENAME=$WORK/code S3D_ROOT_USER=arm64 S3D_ROOT_PASSWORD=a-long-secret \
    S3D_BUCKETS=crc "$WORK/s3d" server "$WORK/data" --address "$address" --console-address off --quiet > /dev/null &
  SERVER=$!
  seq 200000 > "$WORK/object"
  "${request[@]}" --retry 120 --retry-delay 2 --retry-all-errors "http://$address/minio/health/ready" \
    || die "the server has not become ready"
  while read -r name sum instruction; do
    # Headers on disk use crc32cx too, so also rule out the fallback.
    ! grep -qw pmull2 "$WORK/code" || die "a 32-bit CRC was computed with PMULL"
    "${request[@]}" --header "x-amz-checksum-$name: $sum" --upload-file "$WORK/object" "http://$address/crc/$name" \
      || die "the server has refused a correct $name"
    grep -qw "$instruction" "$WORK/code" || die "$name was computed without the instruction $instruction"
  done << 'END'
crc32 sBgkhw== crc32x
crc32c sjUBhw== crc32cx
crc64nvme EsOMBjqYJGo= pmull2
END
  kill "$SERVER"
  wait "$SERVER"
  SERVER=
}

test_kernels() {
  compile publish "$ROOT/tests/emulated" -v quiet -r linux-arm64 --self-contained -o "$OUT/tests"
  # QEMU does not notice code that the JIT changes through a second mapping.
  local run=(env DOTNET_EnableWriteXorExecute=0 "${EMULATOR[@]}" "$OUT/tests/emulated")
  "${run[@]}" Predastore.Shards.Tests '\.Codec\.|[Gg]olden'
  "${run[@]}" Predastore.Actors.Tests 'Golden(Log|Repository)Specs'
}

test_golden() {
  unpack
  S3D_PROGRAM=$WORK/s3d run_specs Predastore.Cluster.Tests ServerSpecs.Store_of_level_three normal
  S3D_PROGRAM=$WORK/s3d run_specs Predastore.Cluster.Tests GoldenServerSpecs.Store_and_backups normal
}

# One cluster at a time. On a busy machine, emulated nodes exceed the timeout of their TLS handshakes.
test_clusters() {
  unpack
  local specs
  for specs in GoldenClusterSpecs.Cluster_of GoldenFormedClusterSpecs.Formed_cluster; do
    S3D_PROGRAM=$WORK/s3d run_specs Predastore.Cluster.Tests "$specs" normal
  done
}

[[ $# -gt 0 ]] || set -- smoke crc kernels golden clusters
for part in "$@"; do
  [[ $part =~ ^(smoke|crc|kernels|golden|clusters)$ ]] || die "'$part' is not a test; use smoke, crc, kernels, golden or clusters"
done
for tool in curl mmdebstrap qemu-aarch64-static; do
  command -v "$tool" > /dev/null || die "$tool is not on the PATH; the head of this script lists the packages it needs"
done
require_dotnet
WORK=$(mktemp -d)
trap '[[ -z $SERVER ]] || kill -KILL "$SERVER" || true; rm -rf "$WORK"' EXIT
with_lock "$SYSROOT.lock" download_sysroot
for part in "$@"; do
  "test_$part"
  echo "$part: passed"
done
