#!/usr/bin/env bash
# Checks new files with dotnet format, the limit of 130 columns, ShellCheck, ESLint, tsc --checkJs and actionlint.
#   scripts/lint.sh            check; the exit code is 0 only if no check finds anything
#   scripts/lint.sh --fix      let dotnet format and ESLint mend what they can, then check
#   scripts/lint.sh --history  also compare the list of older files with that of each earlier commit
#   scripts/lint.sh --moved    update the list of older files after some were moved or deleted
# A file is new unless scripts/lint/older-files.txt lists it. The build's analyzers check the style rules of C# in all files.
set -euo pipefail
# shellcheck source=scripts/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"
cd "$ROOT"

OLDER=scripts/lint/older-files.txt
COLUMNS_MAX=130

# All files of the work tree that git does not ignore, committed or not.
all_files() {
  comm -23 <(git -c core.quotePath=false ls-files --cached --others --exclude-standard | sort -u) \
    <(git -c core.quotePath=false ls-files --deleted | sort -u)
}

stale_files() {
  all_files | comm -13 - <(sort "$OLDER")
}

unlisted_files() {
  all_files | comm -23 - <(sort "$OLDER")
}

# Gives each stale line the path that git says the file has now, or else that of the only unlisted file with its name.
follow_moves() {
  local since renames unlisted old new
  since=$(git log -1 --format=%H -- "$OLDER")
  renames=$(git diff -M -l0 --name-status --diff-filter=R "${since:-HEAD}")
  unlisted=$(unlisted_files)
  {
    all_files | comm -12 - <(sort "$OLDER")
    for old in $(stale_files); do
      new=$(awk -F '\t' -v old="$old" '$2 == old { print $3 }' <<< "$renames")
      [[ -n $new ]] || new=$(awk -F / -v name="${old##*/}" '$NF == name { n++; path = $0 } END { if (n == 1) print path }' \
        <<< "$unlisted")
      echo "$old: ${new:-deleted}" >&2
      [[ -z $new ]] || echo "$new"
    done
  } | LC_ALL=C sort -u > "$WORK/older"
  cp "$WORK/older" "$OLDER"
}

# Installs ESLint and TypeScript into a folder that is named after the lock file, and sets NODE_TOOLS to it.
use_node_tools() {
  NODE_TOOLS=$CLIENTS/lint-$(cksum < scripts/lint/package-lock.json | cut -d ' ' -f 1)
  with_lock "$NODE_TOOLS.lock" install_node_tools
}

install_node_tools() {
  mkdir -p "$NODE_TOOLS"
  cp scripts/lint/package.json scripts/lint/package-lock.json scripts/lint/eslint.config.js "$NODE_TOOLS"
  [[ -e $NODE_TOOLS/installed ]] && return
  command -v npm > /dev/null || die "npm is not on the PATH; install Node.js 26"
  timeout 300 npm ci --loglevel error --no-audit --no-fund --ignore-scripts --prefix "$NODE_TOOLS" && : > "$NODE_TOOLS/installed"
}

check_list() {
  ! stale_files | sed "s|\$| is in $OLDER, but does not exist. Run scripts/lint.sh --moved.|" | grep .
}

# The list may only shrink: a line more than in any earlier commit would exempt a new file.
check_list_length() {
  local commit lines now
  now=$(wc -l < "$OLDER")
  for commit in $(git log --format=%h -- "$OLDER"); do
    lines=$(git show "$commit:$OLDER" | wc -l)
    ((now > lines)) || continue
    echo "$OLDER has $now lines, but had $lines in $commit. Remove the new files from it, and fix what lint finds in them."
    return 1
  done
}

check_actionlint() {
  get_clients actionlint shellcheck
  "$CLIENTS/bin/actionlint" -oneline -shellcheck "$CLIENTS/bin/shellcheck" -pyflakes '' "$@"
}

check_columns() {
  ! LC_ALL=C.UTF-8 grep -HnE "^.{$((COLUMNS_MAX + 1))}" "$@" \
    | awk -F : -v max="$COLUMNS_MAX" '{ print $1 ":" $2 ": the line is longer than " max " columns" }' | grep .
}

# With --folder it loads no project, which would take longer than a build.
check_format() {
  require_dotnet
  ((FIX == 0)) || dotnet format whitespace . --folder --include "$@"
  dotnet format whitespace . --folder --verify-no-changes --include "$@"
}

check_shellcheck() {
  get_clients shellcheck
  "$CLIENTS/bin/shellcheck" --external-sources --format gcc "$@"
}

check_eslint() {
  local flags=(--config)
  use_node_tools || return
  ((FIX == 0)) || flags=(--fix --config)
  "$NODE_TOOLS/node_modules/.bin/eslint" --max-warnings 0 "${flags[@]}" "$NODE_TOOLS/eslint.config.js" "$@"
}

# It also reads the older files that new ones import. What it finds in those does not count.
check_tsc() {
  use_node_tools || return
  "$NODE_TOOLS/node_modules/.bin/tsc" --noEmit --allowJs --checkJs --strict --skipLibCheck --pretty false --target esnext \
    --module esnext --moduleResolution bundler "$@" > "$WORK/tsc" 2>&1 && return
  ! awk -F '(' 'NR == FNR { older[$0]; next } !/^ / { counts = !($1 in older) } counts' "$OLDER" "$WORK/tsc" | grep . \
    && grep -q 'error TS' "$WORK/tsc"
}

# Runs a check on the files that standard input names, and prints what it finds.
#   check NAME FUNCTION
check() {
  local files=() file
  while read -r file; do files+=("$file"); done
  ((${#files[@]} > 0)) || return 0
  ("$2" "${files[@]}") > "$WORK/found" 2>&1 && return
  sed "s|$ROOT/||; /^\$/d; s|^|$1: |" "$WORK/found"
  echo "$1" >> "$WORK/failed"
}

new_files() {
  grep -E "$1" "$WORK/new" || true
}

new_shell_scripts() {
  local file
  new_files '\.sh$'
  new_files '(^|/)[^./]+$' | while read -r file; do
    if head -n 1 "$file" | grep -qE '^#!.*[/ ](ba)?sh$'; then echo "$file"; fi
  done
}

git rev-parse --git-dir > /dev/null || die "it asks git for the files; run it in a clone"
WORK=$(mktemp -d)
trap 'rm -rf "$WORK"' EXIT
FIX=0
case $* in
  '' | --history) ;;
  --fix) FIX=1 ;;
  --moved)
    follow_moves
    exit
    ;;
  *)
    sed -n '2,7s/^# \{0,1\}//p' scripts/lint.sh >&2
    exit 2
    ;;
esac

unlisted_files > "$WORK/new"
echo "$OLDER" | check list check_list
[[ $* != --history ]] || echo "$OLDER" | check 'list length' check_list_length
new_files '\.cs$' | check 'dotnet format' check_format
new_shell_scripts | check ShellCheck check_shellcheck
new_files '^\.github/workflows/' | check actionlint check_actionlint
new_files '\.m?js$' | check ESLint check_eslint
new_files '^Predastore\..*\.m?js$' | check tsc check_tsc
{ new_files '\.(cs|m?js|css|py|awk|proto|c|h)$' && new_shell_scripts; } | check columns check_columns
[[ ! -e $WORK/failed ]] || die "these checks failed: $(paste -sd , "$WORK/failed" | sed 's/,/, /g')"
echo "lint found nothing"
