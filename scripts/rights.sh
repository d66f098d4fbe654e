#!/usr/bin/env bash
# Draws callers, policies and requests, and checks that the server, its rows, "access explain" and the literal rules agree.
#   scripts/rights.sh [DRAWS [SEED]]    default: 100000 draws from seed 1. Each seed gives 500 draws.
set -euo pipefail
# shellcheck source=scripts/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

[[ ${1:-1} =~ ^[0-9]+$ && ${2:-1} =~ ^[0-9]+$ ]] || die "DRAWS and SEED must be numbers: scripts/rights.sh [DRAWS [SEED]]"
RIGHTS_DRAWS=${1:-100000} RIGHTS_SEED=${2:-1} run_specs Predastore.Http.Tests DrawnRightsSpecs
