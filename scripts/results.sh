# shellcheck shell=bash
# Reads and prints the results of tests. Source this file; do not run it.
# A result is one row with tabs between its columns:
#   passed|failed|skipped   project   seconds   name   message, with the byte 0x1F between its lines   file and line

# Whoever sees only the last 60 lines of a run must see every failure. A few lines follow the list.
FAILURE_LINES_MAX=54

# Prints a row for a failure that is no test's, with standard input as its message.
#   failure_row PROJECT NAME
failure_row() {
  printf 'failed\t%s\t0\t%s\t%s\t\n' "$1" "$2" "$(head -n 40 | tr '\t\n' ' \037')"
}

# Prints the rows of a project's run. A run that broke off has failed, whatever its tests did until then.
# So has one without tests, and one whose exit code no test explains: the cleanup of a fixture has no row.
#   project_rows PROJECT TRX-FILE LOG-FILE EXIT-CODE
project_rows() {
  local rows broke_off='test run (was )?(aborted|canceled)|test host process crashed|running when the crash occurred'
  if [[ ! -s $2 ]]; then
    tail -n 8 "$3" | failure_row "$1" "$1 wrote no results"
    return
  fi
  rows=$(awk -v project="$1" -f "$(dirname "${BASH_SOURCE[0]}")/trx.awk" "$2")
  [[ -z $rows ]] || printf '%s\n' "$rows"
  if grep -qiE "$broke_off" "$3"; then
    # The tests that were running come first: one of them is the cause.
    {
      sed -n '/running when the crash occurred/,/^ *$/p' "$3"
      grep -iE -A 3 -m 1 "$broke_off" "$3"
    } | failure_row "$1" "$1 broke off"
  elif [[ -z $rows ]]; then
    tail -n 8 "$3" | failure_row "$1" "$1 ran no test"
  elif (($4 != 0)) && ! grep -q '^failed' <<< "$rows"; then
    { grep -A 8 -m 1 'Cleanup Failure' "$3" || tail -n 8 "$3"; } | failure_row "$1" "$1 failed outside its tests"
  fi
}

# Prints a failure for each test that the file $1 names and that is not among the rows on standard input.
missing_tests() {
  awk -F '\t' -v OFS='\t' -v list="$1" '
    { sub(/\(.*/, "", $4); seen[$4] }
    END {
      while ((getline name < list) > 0) {
        sub(/^Predastore\./, "", name)
        if (!(name in seen)) print "failed", "test.sh", 0, name, "It was chosen, and has not run.", ""
      }
    }'
}

# Prints a row for each seed in the output of whole-store.sh. A run that broke off has failed, too.
#   whole_store_rows EXIT-CODE LOG-FILE
whole_store_rows() {
  awk -v OFS='\t' '
    function row(result, message) { print result, "whole-store", 0, name, message, "" }
    /^(ok|FAILED) +seed / { name = $0; sub(/^[^ ]+ +/, "whole-store ", name) }
    /^ok +seed / { row("passed", "") }
    /^FAILED seed / { getline; gsub(/\t/, " "); row("failed", $0) }' "$2"
  if ! grep -qE '^[0-9]+ passed' "$2" || { (($1 != 0)) && ! grep -q '^FAILED seed' "$2"; }; then
    tail -n 20 "$2" | failure_row whole-store "the whole-store test broke off"
  fi
}

# Prints "P passed, F failed, S skipped" of the rows on standard input.
count_rows() {
  awk -F '\t' '{ n[$1]++ } END { printf "%d passed, %d failed, %d skipped\n", n["passed"], n["failed"], n["skipped"] }'
}

# Prints every failure among the rows on standard input. The more there are, the fewer lines each one gets.
print_failures() {
  awk -F '\t' -v room="$FAILURE_LINES_MAX" '
    $1 == "failed" { n++; name[n] = substr($4, 1, 250) ($6 == "" ? "" : " (" $6 ")"); message[n] = $5 }
    END {
      if (n == 0) exit
      print "--- what failed"
      each = int(room / n) - 1
      in_a_line = int((n + room - 1) / room)
      for (i = 1; i <= n; i++) {
        if (each < 1) {
          gsub(/[\037 ]+/, " ", message[i])
          printf "FAILED %s: %s%s", name[i], substr(message[i], 1, 200), (i % in_a_line && i < n ? " | " : "\n")
          continue
        }
        print "FAILED " name[i]
        lines = split(message[i], line, "\037")
        shown = 0
        for (j = 1; j <= lines && shown < each && shown < 12; j++) {
          if (line[j] ~ /[^ ]/) { print "    " substr(line[j], 1, 300); shown++ }
        }
      }
    }'
}

# Copies the rows on standard input, and turns each skip into a failure, unless it has the reason $1.
judge_skips() {
  awk -F '\t' -v OFS='\t' -v allowed="$1" '
    $1 == "skipped" && (allowed == "" || $5 != allowed) {
      $1 = "failed"
      $5 = "It was skipped: " $5 "\037Install what it needs, or move it to a tier that has it."
    }
    { print }'
}

# Prints a table of the rows on standard input, with one line for each class of tests.
print_table() {
  printf '%-64s %6s %6s %7s %7s\n' class passed failed skipped seconds
  awk -F '\t' '
    {
      class = $4
      sub(/\(.*/, "", class)
      if (class !~ / /) sub(/\.[^.]*$/, "", class)
      n[class, $1]++
      seconds[class] += $3
    }
    END {
      for (c in seconds) printf "%-64s %6d %6d %7d %7.0f\n", c, n[c, "passed"], n[c, "failed"], n[c, "skipped"], seconds[c]
    }' | sort
}

# Prints the ten classes of tests that took longest, among the rows on standard input.
print_slowest() {
  echo "--- slowest classes"
  print_table | sed 1d | awk '{ print $NF, $1 }' | sort -rn | awk 'NR <= 10 { printf "%5d s  %s\n", $1, $2 }'
}
