#!/usr/bin/env bash
# Feeds the parsers of requests, of backups, of MinIO's drives, and of what other sites and stores send with made-up input.
# The test suite runs the same code for a moment, always with the same inputs.
#   scripts/fuzz.sh [SECONDS-EACH] [TARGET]     e.g. scripts/fuzz.sh 600 Chunked_body
# TARGET is the start of a name. For example, Volume_ selects all formats on MinIO's drives.
# PREDASTORE_FUZZ_INPUTS=1000000 gives each target that many inputs, however long they take.
# A failure prints its seed. CsCheck_Seed=SEED scripts/fuzz.sh runs that seed again.
set -euo pipefail
# shellcheck source=scripts/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

each=${1:-60}
[[ $each =~ ^[0-9]+$ && $each -gt 0 ]] || die "usage: scripts/fuzz.sh [SECONDS-EACH] [TARGET]"
[[ -z ${PREDASTORE_FUZZ_INPUTS:-} ]] || each=0
require_dotnet
for project in Http Actors Host; do
  PREDASTORE_EXPLORE=1 PREDASTORE_FUZZ_SECONDS=$each dotnet test "$ROOT/tests/Predastore.$project.Tests" -c Release \
    --filter "FullyQualifiedName~Fuzz.FuzzSpecs.${2:-}" --logger "console;verbosity=detailed"
done
