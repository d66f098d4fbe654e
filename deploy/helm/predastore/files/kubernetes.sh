# shellcheck shell=bash disable=SC2154 # names.sh comes first
# Requests to Kubernetes, and to the health endpoint of a pod.
set -euo pipefail

account=/var/run/secrets/kubernetes.io/serviceaccount

#   api GROUP RESOURCE [CURL-FLAG...]
api() {
  local host=$KUBERNETES_SERVICE_HOST
  [[ $host != *:* ]] || host="[$host]"
  curl --silent --show-error --fail --noproxy '*' --max-time 10 --cacert $account/ca.crt "${@:3}" \
    --header @<(echo "Authorization: Bearer $(< $account/token)") \
    "https://$host:$KUBERNETES_SERVICE_PORT/$1/namespaces/$(< $account/namespace)/$2"
}

# Sets "pod" to the pod with the ordinal $1.
read_pod() {
  pod=$(api api/v1 "pods/$pods-$1")
}

pod_has() {
  jq -e "$@" <<< "$pod" > /dev/null
}

# The pod names its own scheme and port, which an upgrade may change. The request carries no secret.
may_stop() {
  local url
  read_pod "$1" && url=$(jq -er 'select(.metadata.deletionTimestamp == null)
    | (.status.podIP // empty | if contains(":") then "[\(.)]" else . end) as $host | .spec.containers[] | select(.name == "s3d")
    | "\(.readinessProbe.httpGet.scheme)://\($host):\(.ports[] | select(.name == "s3").containerPort)"' <<< "$pod") \
    && curl --silent --fail --insecure --noproxy '*' --max-time 5 --output /dev/null "$url/_/health/stoppable"
}
