#!/usr/bin/env bash
# Installs Microsoft's package libmsquic, and copies the library and its licence into DIRECTORY, for PACKAGE_MSQUIC.
#   MSQUIC_FEED=URL scripts/msquic.sh DIRECTORY
# URL is the root of Microsoft's Linux package repository. The script adds it to the sources of apt, so run it as root in a
# container of Debian or Ubuntu.
set -euo pipefail
# shellcheck source=scripts/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

download() {
  curl --fail --silent --show-error --location --max-time 120 --retry 3 --output "$1" "$2"
}

[[ $# == 1 ]] || die "usage: MSQUIC_FEED=URL scripts/msquic.sh DIRECTORY"
[[ ${MSQUIC_FEED:-} == https://* ]] || die "set MSQUIC_FEED to the https URL of Microsoft's Linux package repository"
mkdir -p "$1"
# shellcheck source=/dev/null
system=$(source /etc/os-release && echo "$ID/$VERSION_ID")
download "$1/feed.deb" "${MSQUIC_FEED%/}/config/$system/packages-microsoft-prod.deb"
dpkg --install "$1/feed.deb"
rm "$1/feed.deb"
timeout 300 apt-get update
timeout 300 apt-get install -y --no-install-recommends libmsquic
cp --dereference "$(dpkg --listfiles libmsquic | grep '/libmsquic\.so\.2$')" "$1/"
# The package has no licence file.
version=$(dpkg-query --show libmsquic | cut -f 2)
download "$1/LICENSE" "https://github.com/microsoft/msquic/raw/v${version%%[~-]*}/LICENSE"
