# shellcheck shell=bash disable=SC2153,SC2154,SC2034 # it shares variables with names.sh, node.sh, store.sh and provision.sh
# Validates new values with the new image, before anything changes. The usual paths have the new files, and /installed has
# the secrets of the running pods. A store that is down does not block an upgrade, which may be what repairs it.

check_settings() {
  if has_cluster_file; then
    key_arguments
    s3d check "--config=$secrets/cluster.toml" "${keys[@]}"
  else
    # This pod has empty directories for the claims. On MinIO's drives, --check would read the metadata of every object.
    server_arguments "$first_pod"
    s3d "${arguments[@]}" --check
  fi
}

check_kind() {
  case $(jq -r .startedAs <<< "$status") in
    server) [[ ! $IS_CLUSTER ]] ;;
    server-cluster) [[ $IS_CLUSTER ]] && ! has_cluster_file ;;
    cluster-file) has_cluster_file ;;
  esac || fail 'one node, a cluster and a cluster with cluster.toml cannot become each other; restore nodes and the secret'
}

check_members() {
  local node pod
  read -r node pod < <(jq -r --arg name "$pods" --argjson last "$(ordinals | tail -n 1)" '.storages as $disks
    | [.nodes[] | .node as $node | select(any($disks[]; .node == $node and .state != "removed"))
    | .host | capture("^\($name)-(?<pod>[0-9]+)[.]").pod | select(tonumber > $last) | "\($node) \(.)"][-1] // ""' <<< "$status")
  [[ ! $node ]] || fail "nodes: $NODES stops $pods-$pod, which holds data; first run 's3d admin node remove --node $node'"
}

check_keys() {
  local id given
  # shellcheck disable=SC2086 # a list of numbers
  given=$(key_ids $MASTER_KEYS)
  for id in $(jq -r '.masterKeys.keys[]? | select(.state == "current" or .state == "former") | .id' <<< "$status"); do
    [[ $given == *"$id"* ]] || fail "masterKeys: the store still needs master key $id; keep its number in the list"
  done
}

# Without the flag, MinIO's drives count as offline.
check_import() {
  local buckets
  [[ ${TAKEOVER:-} == ended ]] || return 0
  buckets=$(store admin migrate status --json \
    | jq -r '[.buckets[] | select(.remote == "minio-volume" and .ended == null).bucket] | join(", ")')
  [[ ! $buckets ]] || fail "minio.import: these buckets still need MinIO's files: $buckets; see 's3d admin migrate status'"
}

# The 0.4.0 chart applied "public" only to a new bucket, so somebody may have closed it since.
check_not_reopened() {
  local grants
  [[ $(field .public) == true ]] && grants=$(public_grants "$(field .name)" 2> /dev/null) || return 0
  [[ $grants ]] || fail "buckets: $(field .name) is private, and this upgrade would open it; first upgrade without public: true"
}

# Exit code 6 means that the name does not resolve.
pod_exists() {
  curl --silent --noproxy '*' --max-time 30 --output /dev/null "http://$pods-$1.$NAME-nodes:$PORT" || (($? != 6))
}

# The store is down, or the same upgrade changes its certificate or the credentials in the existingSecret.
check_without_status() {
  local number installed='' next=$((first_pod + NODES)) advice='do that in an upgrade of its own, while the store runs'
  echo 'The status of the store is unknown'
  ! pod_exists $next || fail "nodes: $NODES stops $pods-$next, which may hold data; $advice"
  if [[ -e /installed/key-numbers ]]; then installed=$(< /installed/key-numbers); elif pod_exists 1; then installed=1; fi
  for number in $installed; do
    [[ " $MASTER_KEYS " == *" $number "* ]] || fail "masterKeys: this drops key $number, which the store may need; $advice"
  done
}

policy_names() {
  store admin policy list --json | jq -r '.result.Policies[].PolicyName'
}

# Provisions an empty store in this pod. $1 has the names of the policies that exist outside the values.
rehearse() {
  local name built_in root=("S3D_ROOT_USER_FILE=$secrets/root-user" "S3D_ROOT_PASSWORD_FILE=$secrets/root-password")
  if [[ ! ${S3D_ROOT_USER_FILE:-} ]]; then
    # The other variables would connect this store to real event targets and directories.
    grep -E 'MINIO_(ROOT_|ACCESS_KEY|SECRET_KEY)' "$secrets/config.env" > /tmp/root.env
    root=(MINIO_CONFIG_ENV_FILE=/tmp/root.env)
  fi
  env -i S3D_DISK_RESERVE=64MiB "${root[@]}" \
    "$(command -v s3d)" server /tmp/rehearsal --address=127.0.0.1:9100 --console-address=off --quiet &
  connect "$secrets"
  connection=(--endpoint=http://127.0.0.1:9100)
  store wait --timeout=120
  built_in=$(policy_names)
  echo '{"Version": "2012-10-17", "Statement": [{"Effect": "Deny", "Action": "s3:*", "Resource": "*"}]}' > /tmp/policy.json
  for name in $(jq -r '[.users[].policies[]?] - [.policies[].name] | unique[]' "$declared"); do
    if grep -qxF -- "$name" <<< "$1" && ! grep -qxF -- "$name" <<< "$built_in"; then
      store admin policy set "--name=$name" --file=/tmp/policy.json > /dev/null
    fi
  done
  echo 'Trying the buckets, policies and users on an empty store'
  provision
}

run_check() {
  local policies
  command -v jq > /dev/null || fail 'this chart needs an image of version 0.5.0 or later; correct image.tag'
  require_usable_values
  check_settings
  connect /installed
  if read_status; then
    check_kind
    check_members
    check_keys
    check_import
    [[ -e /installed/key-numbers ]] || each buckets check_not_reopened > /dev/null
    policies=$(policy_names)
  else
    check_without_status
    policies=$(jq -r '.users[].policies[]?' "$declared")
  fi
  if has_declarations; then rehearse "$policies"; fi
  echo 'The values are valid'
}
