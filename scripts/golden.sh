#!/usr/bin/env bash
# Keeps what a release stores as test data, so that every later state proves that it reads the same: once for each release.
#   scripts/golden.sh COMMIT
# Makes tests/Predastore.Cluster.Tests/golden/COMMIT.tar.br, the folders of a small cluster that the program of COMMIT filled, and
# tests/Predastore.Actors.Tests/golden/COMMIT/*.log.gz, committed metadata commands with the hash of the rows that this program made of them.
# From 0.4.0 on, it also makes golden/formed/COMMIT.tar.br, a cluster without a cluster file, and its formed.log.gz.
# From 0.5.0 on, it also makes golden/server/COMMIT.tar.br, a single server with its backups, and the lists of commands, status
# fields and admin actions in tests/Predastore.Host.Tests/golden.
# S3D_PROGRAM may name the executable of COMMIT, which saves its build.
set -euo pipefail
# shellcheck source=scripts/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"
# shellcheck source=scripts/old-state.sh
source "$ROOT/scripts/old-state.sh"

if [[ $# -ne 1 || $1 == -* ]]; then
  sed -n '3s/^# *//p' "${BASH_SOURCE[0]}" >&2
  exit 2
fi
require_dotnet
if [[ -n ${S3D_PROGRAM:-} ]]; then
  check_out_old_state "$1"
  OLD_PROGRAM=$S3D_PROGRAM
  [[ $(s3d --version) == *"+$OLD_COMMIT" ]] || die "$S3D_PROGRAM is not the program of $1; name that one, or unset S3D_PROGRAM"
else
  use_old_state "$1"
fi
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
mkdir "$work/logs"
actors=tests/Predastore.Actors.Tests
folders=$ROOT/tests/Predastore.Cluster.Tests/golden/$1.tar.br
mkdir -p "$(dirname "$folders")"

S3D_PROGRAM=$OLD_PROGRAM GOLDEN_CLUSTER=$folders GOLDEN_REPLICA=$work/replica \
  run_specs Predastore.Cluster.Tests GoldenClusterSpecs.Folders_of_a_release normal

# The commands are applied by the code of COMMIT. A state from before there were golden logs gets the files that write them.
if [[ ! -d $OLD_SOURCE/$actors/Golden ]]; then
  mkdir "$OLD_SOURCE/$actors/Golden"
  cp "$ROOT/$actors/Golden/"{EveryCommand,GoldenLog,GoldenLogWriter}.cs "$OLD_SOURCE/$actors/Golden/"
fi
if [[ -d $OLD_SOURCE/tests/Predastore.Cluster.Tests/Formation ]]; then
  S3D_PROGRAM=$OLD_PROGRAM GOLDEN_CLUSTER=${folders%/*}/formed/$1.tar.br GOLDEN_REPLICA=$work/formed \
    run_specs Predastore.Cluster.Tests GoldenFormedClusterSpecs.Directories_of_a_release normal
  ROOT=$OLD_SOURCE GOLDEN_LOGS=$work/logs GOLDEN_REPLICA=$work/formed \
    run_specs Predastore.Actors.Tests GoldenLogWriter.Journal_of_a_replica normal
  mv "$work/logs/cluster.log.gz" "$work/logs/formed.log.gz"
fi
if [[ -e $OLD_SOURCE/tests/Predastore.Cluster.Tests/Upgrades/GoldenLevelFive.cs ]]; then
  mkdir -p "${folders%/*}/server"
  S3D_PROGRAM=$OLD_PROGRAM GOLDEN_CLUSTER=${folders%/*}/server/$1.tar.br \
    run_specs Predastore.Cluster.Tests GoldenServerSpecs.Store_of_a_release normal
  lists=tests/Predastore.Host.Tests/Commands/InterfaceLists.cs
  [[ -e $OLD_SOURCE/$lists ]] || cp "$ROOT/$lists" "$OLD_SOURCE/$lists"
  GOLDEN_LISTS=$ROOT/tests/Predastore.Host.Tests/golden ROOT=$OLD_SOURCE run_specs Predastore.Host.Tests InterfaceLists normal
fi
(
  ROOT=$OLD_SOURCE
  GOLDEN_LOGS=$work/logs GOLDEN_REPLICA=$work/replica run_specs Predastore.Actors.Tests GoldenLogWriter normal
)
rm -rf "${ROOT:?}/$actors/golden/$1"
mkdir -p "$ROOT/$actors/golden"
# A log that has not changed since an earlier release is kept only once.
for earlier in "$ROOT/$actors"/golden/*/*.log.gz; do
  if cmp -s "$earlier" "$work/logs/${earlier##*/}"; then rm "$work/logs/${earlier##*/}"; fi
done
cp -R "$work/logs" "$ROOT/$actors/golden/$1"
ls -l "$folders" "$ROOT/$actors/golden/$1"
