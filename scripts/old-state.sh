# shellcheck shell=bash
# Builds the program of an older state of this repository. Sourced, never run.

# Version 0.6.0. The full tier upgrades from it.
# shellcheck disable=SC2034 # used by the scripts that source this
LAST_RELEASE=cd35557b4a0daa45a8a5fb237e790fd987e94100
# Version 0.5.0. It applies metadata on one thread, and "bench.sh apply" compares today's stages with that.
# shellcheck disable=SC2034 # used by the scripts that source this
LEVEL_5_RELEASE=2b855c0bcd4b32a8e2fbfce64acbaabff7532141
# Version 0.4.0. Users may skip versions, so long tests check what only an upgrade from below feature level 5 does.
# shellcheck disable=SC2034 # used by the scripts that source this
LEVEL_4_RELEASE=ccff4c1797f9946de28a86ff094cf8ddceb60e1f

# True if this clone has commit $1. A clone without history fetches that one commit, if it can.
has_commit() {
  git -C "$ROOT" cat-file -e "$1^{commit}" 2> /dev/null && return
  [[ $(git -C "$ROOT" rev-parse --is-shallow-repository 2> /dev/null) == true ]] \
    && GIT_TERMINAL_PROMPT=0 timeout 120 git -C "$ROOT" fetch --quiet --depth 1 origin "$1" 2> /dev/null
}

# Sets the variables that use_old_state sets, and builds nothing.
name_old_state() {
  OLD_COMMIT=$(git -C "$ROOT" rev-parse --verify --quiet "$1^{commit}") \
    || die "there is no commit '$1' in this clone; name another one, or fetch all history with: git fetch --unshallow"
  OLD_FOLDER=$ROOT/artifacts/upgrade/${OLD_COMMIT:0:12}${2:+-$2}
  # shellcheck disable=SC2034 # used by the scripts that source this
  OLD_SOURCE=$OLD_FOLDER/source OLD_PROGRAM=$CLIENTS/releases/${OLD_FOLDER##*/}/s3d.dll
}

# Sets OLD_SOURCE and OLD_PROGRAM to the sources and the s3d.dll of commit $1. All clones share the program, so it is built once.
# With "quick" as $2 the program is not compiled ahead of time: that halves the build, and nodes start more slowly.
use_old_state() {
  check_out_old_state "$@"
  with_lock "${OLD_PROGRAM%/*}.lock" build_old_state "$@"
}

# As use_old_state, without the build.
check_out_old_state() {
  name_old_state "$@"
  mkdir -p "$OLD_FOLDER"
  git -C "$ROOT" worktree prune
  [[ -e $OLD_SOURCE/.git ]] || git -C "$ROOT" worktree add --quiet --force --detach "$OLD_SOURCE" "$OLD_COMMIT"
  # A release may ask for an older .NET than this machine has. So today's SDK builds it, with warnings that the release did not
  # know, and today's runtime may run it.
  cp "$ROOT/global.json" "$OLD_SOURCE"
  printf '%s\n' -p:RollForward=Major -p:TreatWarningsAsErrors=false > "$OLD_SOURCE/Directory.Build.rsp"
}

build_old_state() {
  local log=$OLD_FOLDER/build.log program=${OLD_PROGRAM%/*} flags=("${PRECOMPILED[@]}")
  [[ ! -e $program/built ]] || return 0
  [[ ${2:-} != quick ]] || flags=(-p:RunAnalyzers=false -maxCpuCount:1)
  echo "building s3d of $1"
  if ! compile publish "$OLD_SOURCE/Predastore.Host" -c Release -o "$program" -v quiet "${flags[@]}" > "$log" 2>&1; then
    grep -E 'error|warn' "$log" | sort -u | head -n 20 >&2
    die "the build of $1 failed; all of it is in $log"
  fi
  touch "$program/built"
}
