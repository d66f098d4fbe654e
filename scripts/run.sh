#!/usr/bin/env bash
# Builds s3d if its sources have changed, and runs it with the given arguments.
#   scripts/run.sh server ./data
# It is faster than "dotnet run", because it tunes the compiler for one short build, and it shows its progress.
set -euo pipefail
# shellcheck source=scripts/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

STAMP=$ROOT/artifacts/run.stamp
PROGRAM=$ROOT/Predastore.Host/bin/Release/net11.0/s3d

build() {
  echo "Building s3d (4 projects). The first build takes about a minute on two cores."
  # The nullable analysis only produces warnings, which editors and CI report.
  compile build "$ROOT/Predastore.Host" -c Release -v minimal -tl:off -p:Features=run-nullable-analysis=never < /dev/null \
    | sed -uE '/Determining projects|Restored |up-to-date for restore| 0 (Warning|Error)|^$/d; s/ -> .*/ is built/' \
    || die "the build failed; see the errors above"
}

require_dotnet
# Standard output belongs to s3d, so that its JSON can be piped.
with_lock "$ROOT/artifacts/build.lock" build_if_stale "$PROGRAM" "$STAMP" build >&2
# Like "dotnet run", find the runtime of an SDK that is not in a standard location.
DOTNET_ROOT=${DOTNET_ROOT:-$(dirname "$(readlink -f "$(command -v dotnet)")")} exec "$PROGRAM" "$@"
