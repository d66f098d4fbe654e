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
  elif [[ -e $1/whole-store.log ]]; then
    echo "seeds of the whole-store test finished: $(grep -cE '^[[:alpha:]]+ +seed [0-9]' "$1/whole-store.log" || true)"
  elif [[ -e $1/build.log ]] && ! grep -qs 'Time Elapsed' "$1/build.log"; then
    echo "projects built: $(grep -c ' -> ' "$1/build.log" || true)"
  elif [[ -e $1/native.log ]] && ! grep -q '^native build' "$1/phases"; then
    echo "compiling s3d to native code"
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

# Prints the row of a phase that ends now: name, start and duration in seconds, with tabs between them.
#   phase_row NAME START
phase_row() {
  printf '%s\t%d\t%d\n' "$1" "$2" $((SECONDS - $2))
}

# Runs a command, and adds its row to the file that PHASES names, even if it fails.
#   timed NAME COMMAND...
timed() (
  timed_name=$1 timed_from=$SECONDS
  trap 'phase_row "$timed_name" "$timed_from" >> "$PHASES"' EXIT
  "${@:2}"
)

# Prints a table of the phases on standard input. They overlap, so it also says when each one began.
#   print_phases 'NAME=SECONDS,...'    the budgets of some phases, or nothing
print_phases() {
  { sort -s -t $'\t' -k 2,2n && phase_row all 0; } | awk -F '\t' -v budgets="$1" '
    function clock(seconds) { return sprintf("%3d:%02d", seconds / 60, seconds % 60) }
    BEGIN {
      n = split(budgets, word, /[=,]/)
      for (i = 1; i < n; i += 2) budget[word[i]] = word[i + 1] + 0
      printf "%-36s %6s %6s%s\n", "--- phases (minutes:seconds)", "began", "took", n ? " budget" : ""
    }
    {
      beside = $1 in budget ? " " clock(budget[$1]) ($3 > budget[$1] ? "  over its budget" : "") : ""
      printf "%-36s %s %s%s\n", $1, clock($2), clock($3), beside
    }'
}
