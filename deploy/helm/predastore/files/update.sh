#!/bin/sh
# Replaces the pods of the StatefulSet $NAME that are out of date. A pod is deleted only when its node is safe to stop.
# NODES is their number. WAIT_SECONDS limits each wait.
set -eu

account=/var/run/secrets/kubernetes.io/serviceaccount
namespace=$(cat $account/namespace)
pods=api/v1/namespaces/$namespace/pods
host=$KUBERNETES_SERVICE_HOST
case $host in *:*) host="[$host]" ;; esac

# Kubernetes prints JSON for curl with one field per line.
api() {
  path=$1
  shift
  curl --silent --show-error --fail --max-time 30 --cacert $account/ca.crt \
    --header "Authorization: Bearer $(cat $account/token)" "$@" "https://$host:$KUBERNETES_SERVICE_PORT/$path"
}

member() {
  sed -n "s/^ *\"$1\": \"\{0,1\}\([^\",]*\).*/\1/p" | head -n 1
}

#   wait_for TEXT COMMAND...
wait_for() {
  echo "Waiting until $1"
  what=$1 end=$(($(date +%s) + WAIT_SECONDS))
  shift
  until "$@"; do
    if [ "$(date +%s)" -ge "$end" ]; then
      echo "The update has stopped: it waited $WAIT_SECONDS s until $what. See 's3d status', then upgrade again." >&2
      exit 1
    fi
    sleep 2
  done
}

read_revision() {
  state=$(api "apis/apps/v1/namespaces/$namespace/statefulsets/$NAME") || return
  revision=$(echo "$state" | member updateRevision)
  [ -n "$revision" ] && [ "$(echo "$state" | member observedGeneration)" = "$(echo "$state" | member generation)" ]
}

read_pod() {
  pod=$(api "$pods/$NAME-$1" 2> /dev/null)
}

is_new() {
  [ "$(echo "$pod" | member controller-revision-hash)" = "$revision" ]
}

is_new_and_ready() {
  read_pod "$1" && is_new && [ "$(echo "$pod" | member ready)" = true ]
}

# The request carries no secret, and the response only lets this job continue.
may_stop() {
  curl --silent --fail --insecure --max-time 10 --output /dev/null "https://$NAME-$1.$NAME-nodes:8443/_/health/stoppable"
}

replace() {
  echo "Replacing $NAME-$1"
  api "$pods/$NAME-$1" --request DELETE --output /dev/null
}

wait_for 'Kubernetes has read the change' read_revision
# A node that is not running serves nothing, and the update may be what fixes it.
for node in $(seq "$NODES"); do
  wait_for "$NAME-$node exists" read_pod "$node"
  is_new || [ "$(echo "$pod" | member started)" = true ] || replace "$node"
done
for node in $(seq "$NODES" -1 1); do
  wait_for "$NAME-$node exists" read_pod "$node"
  if ! is_new && [ -z "$(echo "$pod" | member deletionTimestamp)" ]; then
    wait_for "$NAME-$node may stop" may_stop "$node"
    replace "$node"
    wait_for "$NAME-$node is ready" is_new_and_ready "$node"
  fi
done
echo 'All pods are up to date'
