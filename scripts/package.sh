#!/usr/bin/env bash
# Builds a package of this version in FOLDER, and prints its path.
#   scripts/package.sh tarball|deb|image|tool FOLDER
# tarball: the native s3d with its libraries, for any Linux with glibc. deb: the same with systemd units. image: an archive for "docker load".
# tool: a .NET tool, which uses the JIT. The others need clang or gcc; image also needs mmdebstrap, and deb needs dpkg-deb.
# PACKAGE_ARCH is x64 or arm64 (default: that of this machine; another needs clang and a cross-linker).
# PACKAGE_MSQUIC names a folder with libmsquic.so.2 and its LICENSE, as scripts/msquic.sh makes it. All packages but the tool then include it.
# PACKAGE_PROGRAM names a directory with a prebuilt s3d to package for a test: from scripts/native.sh, an unpacked tarball, or
# "dotnet publish --self-contained".
set -euo pipefail
# shellcheck source=scripts/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

DEPLOY=$ROOT/deploy
IMAGE_SUITE=trixie
# Shells and curl are for the commands and health checks of compose files. The jobs of the Helm chart also need jq.
IMAGE_PACKAGES='base-files,bash,ca-certificates,coreutils,curl,dash,grep,jq,libc6,libgcc-s1,libnuma1,libssl3t64,libstdc++6,sed,tzdata'
IMAGE_PACKAGES+=,libldap2
# Not root, and not a user that the host knows.
IMAGE_USER=10001
OCI=application/vnd.oci

usage() {
  echo "usage: scripts/package.sh tarball|deb|image|tool FOLDER" >&2
  exit 2
}

require() {
  command -v "$1" > /dev/null || die "$1 is not on the PATH; install it first"
}

# Builds in folders of its own, because a build with other properties would make the usual one start anew. The version is without the commit, so that package
# managers can compare it.
BUILDS=$ROOT/artifacts/packages
BUILD_FLAGS=(--artifacts-path "$BUILDS" -p:IncludeSourceRevisionInInformationalVersion=false -p:SatelliteResourceLanguages=en)

# Sets PROGRAM, a folder with s3d and its libraries.
publish() {
  PROGRAM=$WORK/program
  if [[ -n ${PACKAGE_PROGRAM:-} ]]; then
    cp -r "$PACKAGE_PROGRAM/." "$PROGRAM"
    rm -rf "${PROGRAM:?}"/{docs,image,SECURITY.md,predastore*.service,sysusers.conf,predastore.env,check-environment}
    [[ -f $PROGRAM/THIRD-PARTY.txt ]] || echo "This test package lacks the notices. Do not distribute it." > "$PROGRAM/THIRD-PARTY.txt"
  else
    NATIVE_ARCH=$ARCH NATIVE_DIR=$BUILDS/native-$ARCH "$ROOT/scripts/native.sh" "${BUILD_FLAGS[@]}" -p:StripSymbols=true > /dev/null
    cp -r "$BUILDS/native-$ARCH" "$PROGRAM"
    third_party > "$PROGRAM/THIRD-PARTY.txt"
  fi
  cp "$ROOT/LICENSE" "$PROGRAM/"
  [[ -n ${PACKAGE_MSQUIC:-} ]] || return 0
  install -m 0644 "$PACKAGE_MSQUIC/libmsquic.so.2" "$PROGRAM/"
  printf '\n\nlibmsquic\n\n' | cat - "$PACKAGE_MSQUIC/LICENSE" >> "$PROGRAM/THIRD-PARTY.txt"
}

# Names all packages in the program with their licences, as their authors state them.
third_party() {
  local folder=${NUGET_PACKAGES:-$HOME/.nuget/packages} id version spec
  echo "Predastore contains the following packages. The notices of the .NET runtime and of librdkafka are at the end."
  while IFS=/ read -r id version; do
    spec=$folder/${id,,}/$version/${id,,}.nuspec
    [[ -f $spec ]] || continue
    printf '\n%s %s\n' "$id" "$version"
    sed -nE 's/^ *<(license|copyright|projectUrl)( [^>]*)?>(.*)<.*/  \3/p' "$spec"
  done < <(sed -nE 's/^    "([^"]+\/[0-9][^"]*)": \{$/\1/p' "$BUILDS/obj/Predastore.Host/project.assets.json" | sort -u)
  for spec in "$folder/microsoft.netcore.app.runtime.nativeaot.linux-$ARCH"/*/THIRD-PARTY-NOTICES.TXT "$folder"/librdkafka.redist/*/LICENSES.txt; do
    printf '\n\n'
    cat "$spec"
  done
}

# tar with the same bytes for the same files.
pack() {
  tar --sort=name --owner=0 --group=0 --numeric-owner --mtime="@$SOURCE_DATE_EPOCH" "$@"
}

tarball() {
  local name=predastore-$VERSION-linux-$ARCH
  publish
  cp -r "$DEPLOY"/{predastore*.service,debian/sysusers.conf,predastore.env,check-environment,image} "$ROOT/docs" "$ROOT/SECURITY.md" "$PROGRAM/"
  mv "$PROGRAM" "$WORK/$name"
  pack -C "$WORK" -c "$name" | gzip -n > "$WORK/$name.tar.gz"
  finish "$name.tar.gz"
}

deb() {
  require dpkg-deb
  local tree=$WORK/tree file=predastore_${VERSION}_$DEB_ARCH.deb doc
  doc=$tree/usr/share/doc/predastore
  publish
  mkdir -p "$tree"/{DEBIAN,etc/predastore,usr/bin,usr/lib/systemd/system,usr/lib/sysusers.d} "$doc"
  rm "$PROGRAM/LICENSE"
  mv "$PROGRAM/THIRD-PARTY.txt" "$doc/"
  cp -r "$ROOT/docs" "$ROOT/SECURITY.md" "$doc/"
  mv "$PROGRAM" "$tree/usr/lib/predastore"
  ln -s ../lib/predastore/s3d "$tree/usr/bin/s3d"
  cp "$DEPLOY"/{predastore.env,check-environment} "$tree/usr/lib/predastore/"
  cp "$DEPLOY"/predastore*.service "$tree/usr/lib/systemd/system/"
  cp "$DEPLOY/debian/sysusers.conf" "$tree/usr/lib/sysusers.d/predastore.conf"
  install -m 0755 "$DEPLOY"/debian/{postinst,prerm,postrm} "$tree/DEBIAN/"
  cat > "$doc/copyright" << 'END'
Format: https://www.debian.org/doc/packaging-manuals/copyright-format/1.0/
Comment: THIRD-PARTY.txt names the libraries that Predastore contains, with their licences.

Files: *
Copyright: Predastore authors
License: Apache-2.0
 The text is in /usr/share/common-licenses/Apache-2.0.
END
  # With a tilde, a release candidate sorts before its release.
  cat > "$tree/DEBIAN/control" << END
Package: predastore
Version: $(tr - '~' <<< "$VERSION")
Architecture: $DEB_ARCH
Maintainer: Predastore authors
Section: net
Priority: optional
Installed-Size: $(du -sk "$tree" | cut -f 1)
Depends: libc6 (>= 2.34), libgcc-s1, libssl3, libstdc++6, systemd | systemd-standalone-sysusers
Recommends: ca-certificates, libldap2 | libldap-2.5-0, libmsquic, libnuma1
Description: distributed object store that speaks the S3 API
 Predastore splits each object into erasure-coded, encrypted shards on the
 disks of several hosts, and replicates the metadata with Raft.
END
  find "$tree" -type d -exec chmod 0755 {} +
  find "$doc" "$tree/usr/lib/systemd" "$tree/usr/lib/sysusers.d" -type f -exec chmod 0644 {} +
  dpkg-deb --root-owner-group -Zxz --build "$tree" "$WORK/$file" > /dev/null
  finish "$file"
}

# An OCI layout in an archive, with the manifest that older versions of Docker read. The first layer is a small Debian.
image() {
  require mmdebstrap
  local layout=$WORK/image file=predastore-$VERSION-image-$ARCH.tar base program layers user root
  mkdir -p "$layout/blobs/sha256" "$WORK/tree"/{data,usr/lib,usr/bin,etc/predastore,var/lib/predastore}
  base_layer
  publish
  mv "$PROGRAM" "$WORK/tree/usr/lib/predastore"
  ln -s ../lib/predastore/s3d "$WORK/tree/usr/bin/s3d"
  install "$DEPLOY"/image/* "$WORK/tree/usr/bin/"
  ln -s docker-entrypoint.sh "$WORK/tree/usr/bin/minio"
  find "$WORK/tree" -type d -exec chmod 0755 {} +
  # Every user id may make its store there. The store itself is a private folder.
  chmod 0777 "$WORK/tree/data"
  pack -C "$WORK/tree" -cf "$WORK/program.tar" data usr
  # A new volume takes the owner of the folder that it covers.
  pack -C "$WORK/tree" --owner="$IMAGE_USER" --group="$IMAGE_USER" -rf "$WORK/program.tar" etc/predastore var/lib/predastore
  base=$(digest "$WORK/base.tar") program=$(digest "$WORK/program.tar")
  gzip -n "$WORK/base.tar" "$WORK/program.tar"
  layers="$(blob image.layer.v1.tar+gzip "$WORK/base.tar.gz"), $(blob image.layer.v1.tar+gzip "$WORK/program.tar.gz")"
  user=$(image_config "$IMAGE_USER:$IMAGE_USER" /var/lib/predastore '"/data": {}, "/var/lib/predastore": {}')
  # For volumes that belong to root, as MinIO's image needs them.
  root=$(image_config 0:0 / '"/data": {}')
  cat > "$layout/index.json" << END
{"schemaVersion": 2, "manifests": [$(tagged "$user" "$VERSION"), $(tagged "$user" latest),
 $(tagged "$root" "$VERSION-root"), $(tagged "$root" root)]}
END
  echo '{"imageLayoutVersion": "1.0.0"}' > "$layout/oci-layout"
  cat > "$layout/manifest.json" << END
[{"Config": $(path_of "$user"), "RepoTags": ["predastore:$VERSION", "predastore:latest"], "Layers": [$(path_of "$layers")]},
 {"Config": $(path_of "$root"), "RepoTags": ["predastore:$VERSION-root", "predastore:root"], "Layers": [$(path_of "$layers")]}]
END
  pack -C "$layout" -cf "$WORK/$file" oci-layout index.json manifest.json blobs
  finish "$file"
}

# Prints the descriptor of a configuration.
#   image_config USER HOME VOLUMES
image_config() {
  cat > "$WORK/config" << END
{"architecture": "$DEB_ARCH", "os": "linux", "created": "$(date -u -d "@$SOURCE_DATE_EPOCH" +%FT%TZ)",
 "config": {"User": "$1", "WorkingDir": "$2", "Entrypoint": ["docker-entrypoint.sh"], "Cmd": ["server", "/data"],
  "Env": ["PATH=/usr/bin", "HOME=$2", "ENCRYPTION_KEY_FILE=/etc/predastore/master.key", "S3D_ENDPOINT_FILE=/dev/shm/s3d-endpoint"],
  "Healthcheck": {"Test": ["CMD", "mc", "ready", "local"], "Interval": 5000000000, "Timeout": 5000000000, "StartPeriod": 3600000000000},
  "ExposedPorts": {"9000/tcp": {}, "9001/tcp": {}, "8443/tcp": {}, "8444/tcp": {}, "6660/tcp": {}, "9991/tcp": {}, "9991/udp": {}, "9464/tcp": {}},
  "Volumes": {$3},
  "Labels": {"org.opencontainers.image.title": "Predastore", "org.opencontainers.image.version": "$VERSION",
   "org.opencontainers.image.revision": "$REVISION", "org.opencontainers.image.licenses": "Apache-2.0"}},
 "rootfs": {"type": "layers", "diff_ids": ["sha256:$base", "sha256:$program"]}}
END
  blob image.config.v1+json "$WORK/config"
}

# The list of packages is for programs that look for known holes.
base_layer() {
  # shellcheck disable=SC2016 # $1 is that of the hook
  mmdebstrap --quiet --variant=extract --architectures="$DEB_ARCH" --include="$IMAGE_PACKAGES" \
    --dpkgopt='path-exclude=/usr/share/man/*' --dpkgopt='path-exclude=/usr/share/locale/*' \
    --extract-hook='mkdir -p "$1/var/lib/dpkg/status.d"
      for deb in "$1"/var/cache/apt/archives/*.deb; do dpkg-deb --field "$deb" > "$1/var/lib/dpkg/status.d/$(dpkg-deb --field "$deb" Package)"; done
      cat "$1"/usr/share/ca-certificates/mozilla/*.crt > "$1/etc/ssl/certs/ca-certificates.crt"
      echo "hosts: files dns" > "$1/etc/nsswitch.conf"
      printf "root:x:0:0::/root:/sbin/nologin\npredastore:x:'"$IMAGE_USER:$IMAGE_USER"'::/var/lib/predastore:/sbin/nologin\n" > "$1/etc/passwd"
      printf "root:x:0:\npredastore:x:'"$IMAGE_USER"':\n" > "$1/etc/group"' \
    "$IMAGE_SUITE" "$WORK/system.tar" >&2
  mkdir "$WORK/system"
  # Without what came from this machine. Without -p, only root keeps the mode that lets everybody write to /tmp.
  tar -C "$WORK/system" -xpf "$WORK/system.tar" --exclude=./dev/\* --exclude=./etc/{apt,fstab,hostname,resolv.conf} --exclude=./var/{cache,lib/apt,log}/\*
  pack -C "$WORK/system" -cf "$WORK/base.tar" .
}

# Moves a file into the layout, and prints its descriptor.
blob() {
  local hash size
  hash=$(digest "$2") size=$(stat -c %s "$2")
  mv "$2" "$WORK/image/blobs/sha256/$hash"
  echo "{\"mediaType\": \"$OCI.$1\", \"digest\": \"sha256:$hash\", \"size\": $size}"
}

# The descriptor of the manifest of a configuration, with a tag: for tools that read OCI layouts, and for Docker.
tagged() {
  local manifest
  echo "{\"schemaVersion\": 2, \"mediaType\": \"$OCI.image.manifest.v1+json\", \"config\": $1, \"layers\": [$layers]}" > "$WORK/manifest"
  manifest=$(blob image.manifest.v1+json "$WORK/manifest")
  echo "${manifest%\}}, \"annotations\": {\"org.opencontainers.image.ref.name\": \"$2\", \"io.containerd.image.name\": \"docker.io/library/predastore:$2\"}}"
}

# The paths of the files that descriptors name, as JSON strings.
path_of() {
  grep -o 'sha256:[0-9a-f]*' <<< "$1" | sed 's#sha256:\(.*\)#"blobs/sha256/\1"#' | paste -sd ,
}

tool() {
  compile pack "$ROOT/Predastore.Host" -c Release -v quiet "${BUILD_FLAGS[@]}" -p:PackAsTool=true -o "$WORK/tool" >&2
  finish "tool/predastore.$VERSION.nupkg"
}

digest() {
  sha256sum "$1" | cut -d ' ' -f 1
}

# Moves a finished package to its place, so that an interrupted build leaves no half of one.
finish() {
  mv -f "$WORK/$1" "$FOLDER/.new"
  mv -f "$FOLDER/.new" "$FOLDER/${1##*/}"
  echo "$FOLDER/${1##*/}"
}

[[ $# == 2 && $1 =~ ^(tarball|deb|image|tool)$ ]] || usage
require_dotnet
case ${PACKAGE_ARCH:-$(uname -m)} in
  x64 | x86_64) ARCH=x64 DEB_ARCH=amd64 ;;
  arm64 | aarch64) ARCH=arm64 DEB_ARCH=arm64 ;;
  *) die "PACKAGE_ARCH must be x64 or arm64" ;;
esac
[[ -z ${PACKAGE_MSQUIC:-} || (-f $PACKAGE_MSQUIC/libmsquic.so.2 && -f $PACKAGE_MSQUIC/LICENSE) ]] \
  || die "PACKAGE_MSQUIC must name a folder with libmsquic.so.2 and LICENSE"
[[ -z ${PACKAGE_PROGRAM:-} || -x $PACKAGE_PROGRAM/s3d ]] || die "PACKAGE_PROGRAM must name a directory with the executable s3d"
[[ -z ${PACKAGE_PROGRAM:-} || $1 != tool ]] || die "the tool is always built from source; unset PACKAGE_PROGRAM"
mkdir -p "$2"
FOLDER=$(cd "$2" && pwd)
VERSION=$(dotnet msbuild "$ROOT/Predastore.Host" -getProperty:Version)
# A source archive has no commit.
REVISION=
if [[ -e $ROOT/.git ]] && command -v git > /dev/null; then
  REVISION=$(git -C "$ROOT" rev-parse HEAD) || die "Git cannot read $ROOT, and the package needs the commit and its date"
  SOURCE_DATE_EPOCH=${SOURCE_DATE_EPOCH:-$(git -C "$ROOT" log -1 --format=%ct)}
fi
# dpkg-deb reads it too.
export SOURCE_DATE_EPOCH=${SOURCE_DATE_EPOCH:-$(date +%s)}
umask 022
WORK=$(mktemp -d)
trap 'rm -rf "$WORK"' EXIT
"$1"
