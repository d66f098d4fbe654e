# shellcheck shell=bash disable=SC2154 # names.sh comes first
# A PodDisruptionBudget sees only readiness, and a pod is ready before its shards are healed. The chart's budget has no
# maxUnavailable, so it allows no eviction. This loop adds that field only while every node is safe to stop.

# The test leaves a budget alone that a rollback has replaced.
#   set_budget MAX-UNAVAILABLE REASON
set_budget() {
  api apis/policy/v1 "poddisruptionbudgets/$NAME" --request PATCH --header 'Content-Type: application/json-patch+json' \
    --output /dev/null --data '[{"op": "test", "path": "/metadata/annotations/predastore~1guarded", "value": "true"},
      {"op": "add", "path": "/spec/maxUnavailable", "value": '"$1"'}]' || return 0
  [[ $2 == "${logged:-}" ]] || echo "$(date -u +%FT%TZ) $2"
  logged=$2
}

guard_once() {
  local node
  for node in $(ordinals); do
    may_stop "$node" && continue
    set_budget null "Evictions wait, because $pods-$node is not safe to stop; see 's3d status'"
    return
  done
  set_budget 1 'One pod may be evicted'
}

run_guard() {
  trap 'set_budget null "Evictions wait until the guard runs again"' EXIT
  trap 'exit 0' TERM
  while true; do
    guard_once
    sleep 3 &
    wait $!
  done
}
