#!/usr/bin/env bash
# Wipes two of five disks under load, and measures how fast they are rebuilt.
#   scripts/heal.sh [OBJECTS [MEAN_KIB [SECONDS]]]    default: 10000 objects of 512 KiB on average (5 GiB), at most 1800 s
# The test fails if the rebuild of an idle cluster is slower than half of a reference. With only a few MiB it always fails, because fixed waits
# then take longer than the copying.
set -euo pipefail
# shellcheck source=scripts/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

export PREDASTORE_SPEED_GOALS=1
PREDASTORE_HEAL_OBJECTS=${1:-10000} PREDASTORE_HEAL_KIB=${2:-512} PREDASTORE_HEAL_SECONDS=${3:-1800} run_specs Predastore.Cluster.Tests DiskHealSpecs
