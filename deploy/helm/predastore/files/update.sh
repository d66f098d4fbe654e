# shellcheck shell=bash disable=SC2154 # it shares variables with node.sh and store.sh
# The job that follows each install, upgrade and rollback: it updates the pods, and then what the store itself keeps.

# No pod is safe to stop before this.
renew_lost_disks() {
  local id
  [[ $LOST_DISKS && $IS_CLUSTER ]] && ! has_cluster_file || return 0
  wait_for 'the store responds' read_status
  for id in $LOST_DISKS; do
    case $(jq -r ".storages[] | select(.id == $id).state" <<< "$status") in
      '') fail "lost.disks: there is no disk $id; see 's3d admin disk list'" ;;
      fenced) store admin disk renew "--id=$id" ;;
      *) echo "Disk $id has not failed, so it stays as it is" ;;
    esac
  done
}

# A value that was left in place must not finish the next upgrade.
finish_upgrade() {
  local version
  version=$(s3d --version)
  if [[ $FINISH_UPGRADE == "${version%%+*}" ]]; then
    wait_for 'the upgrade is finished' store admin upgrade finish
  elif [[ $FINISH_UPGRADE ]]; then
    echo "finishUpgrade is $FINISH_UPGRADE and the image is ${version%%+*}, so the feature level stays"
  fi
}

has_all_disks() {
  read_status && jq -e "[.storages[] | select(.state != \"removed\" and (.unused | not))] | length >= $1" <<< "$status" >&2
}

set_erasure_coding() {
  [[ $SHARDS ]] && ! has_cluster_file || return 0
  wait_for "the cluster has the disks for $SHARDS" has_all_disks "$SHARDS"
  # The scheme with which a cluster forms is nobody's choice, and has no objects yet.
  local flags=()
  if jq -e 'all(.storages[]; .shards == 0)' <<< "$status" > /dev/null; then flags=(--allow-reduced-redundancy); fi
  store admin erasure set "--data=${SHARDS%+*}" "--parity=${SHARDS#*+}" "${flags[@]}"
}

is_rewrapped() {
  store admin master-key list --json | jq -e 'all(.keys[]; .state != "former")' > /dev/null
}

rotate_master_key() {
  local id
  [[ $MASTER_KEYS == *' '* ]] || return 0
  id=$(key_ids "$CURRENT_KEY" | tail -n 1)
  case $(jq -r ".masterKeys.keys[] | select(.id == \"$id\").state" <<< "$status") in
    current) ;;
    # A rollback must not return to a key that may have leaked.
    former | retired) echo "Master key $CURRENT_KEY was replaced, so the store keeps its current key" ;;
    *) wait_for 'the master key is rotated' store admin master-key rotate "--key=$id" ;;
  esac
  wait_for 'nothing needs the other master keys' is_rewrapped
}

run_update() {
  local role
  require_usable_values
  connect "$secrets"
  renew_lost_disks
  update_pods
  wait_for 'the store responds' read_status
  finish_upgrade
  set_erasure_coding
  rotate_master_key
  if has_declarations; then
    role=$(store admin site status --json | jq -r .role)
    case $role in
      none | primary) provision ;;
      *) echo "This site has the role $role, so it gets its buckets, policies and users from the primary" ;;
    esac
  fi
  echo 'The store is up to date'
}
