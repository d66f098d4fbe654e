#!/usr/bin/env bash
# Tests the web console with Playwright in Chromium, against a real cluster. Needs Linux, node, npm and python3, and chromium on the PATH.
#   scripts/console.sh tour     use every function, check each page with axe, and take screenshots (desktop, dark, phone)
#   scripts/console.sh rewind   the same for rewind, backups and the safety page; also needs the AWS CLI
#   scripts/console.sh roles    the same for administrators, teams and directory users; also needs slapd
#   scripts/console.sh problems the same for a failed disk, acknowledgements and alert targets
#   scripts/console.sh takeover the same for the takeover of MinIO's drives; also needs minio
#   scripts/console.sh large    upload and download 5,000 files and 5 GiB, scroll through a million keys, and watch the memory of the tab
# Screenshots go to $CONSOLE_SHOTS (default artifacts/console). CONSOLE_FILES, CONSOLE_MEBIBYTES and CONSOLE_KEYS change the sizes of the large run.
set -euo pipefail
# shellcheck source=scripts/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

case ${1:-} in
  tour) filter=ConsoleTourSpecs.Tour ;;
  rewind) filter=RewindTourSpecs ;;
  roles) filter=RoleTourSpecs ;;
  problems) filter=ProblemTourSpecs ;;
  takeover) filter=TakeoverTourSpecs ;;
  large) filter=ConsoleTourSpecs.Large ;;
  *)
    sed -n '2,9s/^# \{0,1\}//p' "${BASH_SOURCE[0]}" >&2
    exit 2
    ;;
esac

export CHAOS_LONG=1 CONSOLE_SHOTS=${CONSOLE_SHOTS:-$ROOT/artifacts/console}
CLIENT_RETRY=1 get_clients playwright
run_specs Predastore.Cluster.Tests "$filter"
