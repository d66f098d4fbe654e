# shellcheck shell=bash disable=SC2154 # kubernetes.sh sets "pod", and names.sh "pods"
# Replaces the pods that are out of date. A pod that serves is deleted only when its node is safe to stop.

#   wait_for TEXT COMMAND...
wait_for() {
  local end=$((SECONDS + WAIT_SECONDS))
  echo "Waiting until $1"
  until "${@:2}" 2> /tmp/reason; do
    ((SECONDS < end)) || fail "waited $WAIT_SECONDS s until $1. $(< /tmp/reason) See 's3d status', and upgrade again."
    sleep 2
  done
}

# Argo CD and kubectl may start this job before they have changed the StatefulSet.
read_revision() {
  revision=$(api apis/apps/v1 "statefulsets/$pods" | jq -er --arg values "$VALUES_CHECKSUM" 'select(
    .metadata.annotations["predastore/values"] == $values and .status.observedGeneration == .metadata.generation)
    | .status.updateRevision')
}

is_new() {
  # shellcheck disable=SC2016 # a variable of jq
  pod_has --arg revision "$revision" '.metadata.labels["controller-revision-hash"] == $revision'
}

# With the UID, a pod that has been replaced meanwhile stays.
replace() {
  echo "Replacing $pods-$1"
  api api/v1 "pods/$pods-$1" --request DELETE --header 'Content-Type: application/json' --output /dev/null \
    --data "$(jq '{preconditions: {uid: .metadata.uid}}' <<< "$pod")"
}

# Such a pod serves nothing, and the update may be what repairs it.
is_broken() {
  pod_has 'all(.status.containerStatuses[]? | select(.name == "s3d"); .started | not)
    or any(.status.conditions[]?; .type == "Ready" and .status == "False" and now - (.lastTransitionTime | fromdate) > 120)'
}

replace_broken() {
  local node
  for node in $(ordinals); do
    if read_pod "$node" && ! is_new && ! pod_has .metadata.deletionTimestamp && is_broken; then replace "$node"; fi
  done
}

# Kubernetes itself replaces the pod of a single node.
replace_if_safe() {
  read_pod "$1" || return
  [[ ! $IS_CLUSTER ]] || is_new || pod_has .metadata.deletionTimestamp || { may_stop "$1" && replace "$1"; } \
    || { replace_broken && false; }
}

# Sets "failure" if waiting longer is useless.
is_ready_or_failing() {
  local container restarts
  read_pod "$1" && is_new && ! pod_has .metadata.deletionTimestamp || return
  container=$(jq -e '.status.containerStatuses[]? | select(.name == "s3d")' <<< "$pod") || return
  [[ $(jq .ready <<< "$container") != true ]] || return 0
  restarts=$(jq .restartCount <<< "$container")
  if ((restarts >= ${first_restarts:=$restarts} + 3)); then
    failure=$(jq -r '.state.terminated // .lastState.terminated | "\(.reason): \(.message // "")"' <<< "$container")
  fi
  jq -r '.state.waiting.message // empty' <<< "$container" >&2
  [[ $failure ]]
}

wait_until_ready() {
  local failure='' first_restarts=''
  wait_for "$pods-$1 is ready" is_ready_or_failing "$1"
  [[ ! $failure ]] || fail "$pods-$1 keeps crashing, so the update has stopped. $failure"
}

update_pods() {
  local node
  wait_for 'Kubernetes has read the change' read_revision
  replace_broken 2> /dev/null || true
  for node in $(ordinals | tac); do
    wait_for "$pods-$node exists" read_pod "$node"
    is_new && continue
    wait_for "$pods-$node may stop" replace_if_safe "$node"
    wait_until_ready "$node"
  done
  for node in $(ordinals); do wait_until_ready "$node"; done
}
