# shellcheck shell=bash disable=SC2034 # the other scripts use the variables
# The pods are called $pods-ORDINAL. A cluster on MinIO's claims has the names of MinIO's pods, which count from 0.
pods=${TAKEOVER_PODS:-$NAME}
first_pod=1
[[ ! ${TAKEOVER_PODS:-} ]] || first_pod=0

ordinals() {
  seq $first_pod $((first_pod + NODES - 1))
}
