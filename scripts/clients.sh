#!/usr/bin/env bash
# Downloads the programs that the tests use, if this machine does not have them: S3 clients, proxies, nats-server, promtool, helm
# and Playwright. Those from conda-forge, such as MinIO and helm, need micromamba. They go into a folder outside the repository,
# and nothing is installed into the system. If a download fails, the script says so, and the tests that need the program are skipped.
#   scripts/clients.sh [NAME...]     default: all that the tests need, except garage and vault; lint.sh asks for its own
# PREDASTORE_CLIENTS is the folder (default ~/.cache/predastore/clients). CLIENT_SECONDS limits each download (default 180).
# A download that failed is tried again after a day, or at once with CLIENT_RETRY=1.
set -uo pipefail
# shellcheck source=scripts/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

SECONDS_EACH=${CLIENT_SECONDS:-180}
mkdir -p "$CLIENTS/bin" "$CLIENTS/work" "$CLIENTS/python"
export PATH=$PATH:$CLIENTS/python/bin:/usr/sbin PYTHONPATH=$CLIENTS/python

# Prints the package and the program for each download of the gate. The gate uses no other version, whatever is on the PATH.
pinned() {
  case $1 in
    actionlint) echo actionlint=1.7.12 actionlint ;;
    minio) echo minio-server=2025.01.20.14.49.07 minio ;;
    minio-mc) echo minio-client=2025.08.13.08.35.41 mc ;;
    shellcheck) echo shellcheck=0.11.0 shellcheck ;;
    *) return 1 ;;
  esac
}

have() {
  local pin
  if pin=$(pinned "$1"); then
    pin=${pin% *}
    grep -qsF "/conda/${pin/=/-}/" "$CLIENTS/bin/$1"
    return
  fi
  case $1 in
    boto3) python3 -c 'import boto3' 2> /dev/null ;;
    sdk-js) [[ -d $CLIENTS/js/node_modules/@aws-sdk/s3-request-presigner ]] ;;
    sdk-js-2) [[ -d $CLIENTS/js-2/node_modules/aws-sdk ]] ;;
    playwright) [[ -d $CLIENTS/console/node_modules/playwright-core && -d $CLIENTS/console/node_modules/oidc-provider ]] ;;
    *) command -v "$1" > /dev/null ;;
  esac
}

# Try once a day, so that a machine without a network does not wait in every run.
tried_today() {
  [[ ${CLIENT_RETRY:-} != 1 && -n $(find "$CLIENTS" -maxdepth 1 -name "tried-$1" -mmin -1440 2> /dev/null) ]]
}

# Unpacks a Debian package, and the packages with the Python modules that it needs. Installs nothing.
#   from_debian PATH-OF-THE-PROGRAM PACKAGE...
from_debian() {
  local program=$1 name=${1##*/} package to=$CLIENTS/debian/${1##*/}
  shift
  have apt-get && have dpkg-deb || return 1
  rm -rf "$to" && mkdir -p "$to" && cd "$to" || return 1
  if ! timeout "$SECONDS_EACH" apt-get download "$@"; then
    # Only root may update the package lists.
    [[ $(id -u) == 0 ]] && timeout "$SECONDS_EACH" apt-get update && timeout "$SECONDS_EACH" apt-get download "$@" || return 1
  fi
  for package in *.deb; do
    dpkg-deb -x "$package" . && rm -f "$package" || return 1
  done
  printf '#!/bin/sh\nPYTHONPATH="%s" exec "%s" "$@"\n' "$to/usr/lib/python3/dist-packages" "$to$program" > "$CLIENTS/bin/$name"
  chmod 755 "$CLIENTS/bin/$name"
}

# As from_debian, with the libraries that the package needs and this machine lacks.
#   with_libraries PATH-OF-THE-PROGRAM PACKAGE
with_libraries() {
  local missing name=${1##*/}
  from_debian "$@" || return 1
  mapfile -t missing < <(apt-get install --simulate --no-install-recommends "$2" | awk '/^Inst lib/ { print $2 }')
  from_debian "$@" "${missing[@]}" || return 1
  sed -i "2s|^|LD_LIBRARY_PATH=\"$CLIENTS/debian/$name/usr/lib/$(uname -m)-linux-gnu\" |" "$CLIENTS/bin/$name"
}

from_python() {
  timeout "$SECONDS_EACH" python3 -m pip install --quiet --target "$CLIENTS/python" "$@"
}

#   from_conda PACKAGE[=VERSION] PROGRAM NAME [FLAG...]
from_conda() {
  local to=$CLIENTS/conda/${1/=/-}
  timeout "$SECONDS_EACH" micromamba create --yes --quiet --prefix "$to" --override-channels -c conda-forge "$1" "${@:4}" \
    && printf '#!/bin/sh\nexec "%s" "$@"\n' "$to/bin/$2" > "$CLIENTS/bin/$3" && chmod 755 "$CLIENTS/bin/$3"
}

#   from_npm FOLDER PACKAGE...
from_npm() {
  timeout "$SECONDS_EACH" npm install --loglevel error --no-audit --no-fund --prefix "$CLIENTS/$1" "${@:2}"
}

download() {
  local pin
  if pin=$(pinned "$1"); then
    # They need only the system's C library, and the versions of their dependencies would float.
    from_conda "${pin% *}" "${pin#* }" "$1" --no-deps
    return
  fi
  case $1 in
    aws) from_python awscli ;;
    boto3) from_python boto3 ;;
    rclone | restic) from_debian "/usr/bin/$1" "$1" ;;
    s3cmd) from_debian /usr/bin/s3cmd s3cmd python3-dateutil python3-six || from_python s3cmd ;;
    nats-server) from_debian /usr/sbin/nats-server nats-server ;;
    promtool) from_debian /usr/bin/promtool promtool || from_debian /usr/bin/promtool prometheus ;;
    sdk-js) from_npm js @aws-sdk/client-s3 @aws-sdk/lib-storage @aws-sdk/s3-request-presigner ;;
    sdk-js-2) from_npm js-2 --ignore-scripts aws-sdk@2 ;;
    delta-python) from_conda deltalake python delta-python ;;
    # Debian's nginx is old enough to speak HTTP/1.0 to the server by default.
    nginx) from_debian /usr/sbin/nginx nginx ;;
    haproxy) with_libraries /usr/sbin/haproxy haproxy ;;
    slapd) from_debian /usr/sbin/slapd slapd ;;
    caddy | traefik | mailpit) from_conda "$1" "$1" "$1" ;;
    playwright) from_npm console playwright-core@1.64.1 axe-core@4 oidc-provider@8.8.1 ;;
    minio-2024) from_conda minio-server=2024.02.06 minio minio-2024 ;;
    minio-2023) from_conda minio-server=2023.08.23 minio minio-2023 ;;
    minio-python) from_conda minio=7.2.20 python minio-python ;;
    s5cmd) from_conda s5cmd s5cmd s5cmd ;;
    garage) from_conda garage garage garage ;;
    vault) from_conda vault vault vault ;;
    weed) from_conda seaweedfs weed weed ;;
    helm) from_conda kubernetes-helm helm helm ;;
    *) die "there is no way to download '$1'" ;;
  esac
}

(($# > 0)) || set -- aws boto3 rclone restic s3cmd sdk-js nats-server promtool playwright minio minio-2024 minio-mc s5cmd weed helm \
  sdk-js-2 delta-python nginx haproxy caddy traefik minio-python slapd mailpit minio-2023
for name in "$@"; do
  have "$name" && continue
  if ! tried_today "$name"; then
    : > "$CLIENTS/tried-$name"
    (download "$name") > "$CLIENTS/work/$name.log" 2>&1 < /dev/null
  fi
  if have "$name"; then
    rm -f "$CLIENTS/tried-$name"
  else
    echo "clients.sh: could not download $name; see $CLIENTS/work/$name.log"
  fi
done
exit 0
