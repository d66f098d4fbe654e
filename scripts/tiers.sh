# shellcheck shell=bash
# Chooses tests by their trait Tier. Source this file; do not run it. docs/internals/testing.md says what belongs where.

# TierSpecs reads this line, and fails for a test with another tier, or with two. A Script test runs only in a script of its own.
TIERS=(Quick Gate Full Long Script)

# Prints the filter of "dotnet test" for some tiers. A cluster test without the trait is Full, and any other is Quick.
#   tier_filter PROJECT TIER...
tier_filter() {
  local default=Quick tier chosen=() others=()
  [[ $1 != *Cluster.Tests ]] || default=Full
  shift
  for tier in "${TIERS[@]}"; do
    if [[ " $* " == *" $tier "* ]]; then chosen+=("Tier=$tier"); else others+=("Tier!=$tier"); fi
  done
  if [[ " $* " == *" $default "* ]]; then
    (IFS='&' && echo "${others[*]}")
  else
    (IFS='|' && echo "${chosen[*]}")
  fi
}

# Prints the full names of the long tests of built projects, without their arguments.
#   long_tests CONFIGURATION PROJECT...
long_tests() {
  local project
  for project in "${@:2}"; do
    dotnet test "$project" -c "$1" --no-build --list-tests --filter "$(tier_filter "$project" Long)" || return
  done | sed -n 's/^ *\(Predastore\.[A-Za-z0-9_.]*\).*/\1/p' | sort -u
}

has_msquic() {
  local folder folders
  IFS=: read -ra folders <<< "${LD_LIBRARY_PATH:-}"
  for folder in ${folders[@]+"${folders[@]}"}; do
    compgen -G "$folder/libmsquic.so*" > /dev/null && return
  done
  [[ $(PATH=$PATH:/sbin ldconfig -p 2> /dev/null) == *libmsquic.so* ]]
}

# Prints the only reason for which a test may be skipped. Debian has no libmsquic, and some tests need it to be missing.
allowed_skip() {
  if has_msquic; then
    echo "the native library libmsquic is on this machine"
  else
    echo "the native library libmsquic is not on this machine"
  fi
}
