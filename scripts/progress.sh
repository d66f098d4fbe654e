# shellcheck shell=bash
# Shows the progress of scripts/test.sh. Source this file; do not run it.

# Prints the names of test projects without their common parts: "Shards, Http".
short_names() {
  printf '%s\n' "${@##*/}" | sed 's/^Predastore\.//; s/\.Tests$//' | paste -sd , - | sed 's/,/, /g'
}

# Prints what runs now, from the files in the results directory $1: finished tests of each project, or else built projects.
print_progress() {
  local output parts=()
  for output in "$1"/*.running; do
    [[ -e $output ]] || continue
    parts+=("$(short_names "${output%.running}") $(grep -acsE '^ *(Passed|Failed|Skipped) ' "$output" || true)")
  done
  if ((${#parts[@]} > 0)); then
    echo "tests finished: $(printf '%s, ' "${parts[@]}" | sed 's/, $//')"
  elif [[ -e $1/build.log ]] && ! grep -qs 'Time Elapsed' "$1/build.log"; then
    echo "projects built: $(grep -c ' -> ' "$1/build.log" || true)"
  else
    echo "waiting for a download, another build or another run"
  fi
}

# Prints a line at each interval until stop_progress, or until the calling script is gone.
#   start_progress RESULTS-DIRECTORY SECONDS
start_progress() {
  (
    next=$2
    while kill -0 $$ 2> /dev/null; do
      # Without the output, a sleep that outlives the script keeps no pipe open.
      sleep 1 > /dev/null 2>&1
      ((SECONDS >= next)) || continue
      echo "  [$SECONDS s] $(print_progress "$1")"
      next=$((SECONDS + $2))
    done
  ) &
  PROGRESS_PID=$!
  # "wait" must not wait for it.
  disown
}

stop_progress() {
  [[ -z ${PROGRESS_PID:-} ]] || kill "$PROGRESS_PID" 2> /dev/null || true
  PROGRESS_PID=
}
