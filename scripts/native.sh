#!/usr/bin/env bash
# Compiles s3d with Native AOT, unless that was done since the sources changed, and prints the path of the executable.
#   scripts/native.sh [FLAG...]     the flags go to dotnet publish
# It needs clang or gcc, and takes minutes. NATIVE_ARCH is x64 or arm64 (default: that of this machine), and NATIVE_DIR is the
# output directory (default: artifacts/native).
set -euo pipefail
# shellcheck source=scripts/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

OUT=${NATIVE_DIR:-$ROOT/artifacts/native}
ARCH=${NATIVE_ARCH:-$(uname -m | sed 's/x86_64/x64/; s/aarch64/arm64/')}

publish() {
  compile publish "$@" -c Release -v quiet -r "linux-$ARCH"
}

build() {
  local level kafka published=$OUT.published new=$OUT.new
  echo "compiling s3d to native code; this takes several minutes"
  rm -rf "$published" "$new"
  publish "$ROOT/Predastore.Host" -p:NativeBuild=true -o "$published" "$@"
  install -D "$published/s3d" "$new/s3d"
  # The packages have several builds of each library. Take those that need only glibc.
  kafka=$published/centos8-librdkafka.so
  [[ -e $kafka ]] || kafka=$published/librdkafka.so
  install -m 0644 "$kafka" "$new/librdkafka.so"
  install -m 0644 "$published/librocksdb.so" "$new/"
  if [[ $ARCH == x64 ]]; then
    for level in x86-64-v3 x86-64-v4; do
      publish "$ROOT/native/kernels" -p:IlcInstructionSet=$level -o "$published/$level" "$@"
      install -D -m 0644 "$published/$level/libs3d-kernels.so" "$new/glibc-hwcaps/$level/libs3d-kernels.so"
    done
  fi
  # This replaces the files, and does not overwrite them, because nodes may still run from them.
  mkdir -p "$OUT"
  cp -r --remove-destination "$new/." "$OUT"
  rm -rf "$published" "$new"
}

require_dotnet
[[ $(uname) == Linux ]] || die "the native build needs Linux; on other systems, use scripts/run.sh"
command -v clang > /dev/null || command -v gcc > /dev/null || die "the native build needs a linker; install clang or gcc"
with_lock "$OUT.lock" build_if_stale "$OUT/s3d" "$OUT.stamp" build "$@" >&2
echo "$OUT/s3d"
