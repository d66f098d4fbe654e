# shellcheck shell=bash
# Makes the buckets, policies and users of the store match the values. Every step can be repeated, and none deletes anything.

declared=/etc/predastore-users/provision.json

# Calls the function $2 for each entry of the list $1, with its index. "field" then reads that entry.
each() {
  local at count
  count=$(jq ".$1 | length" $declared)
  for ((at = 0; at < count; at++)); do
    entry=$(jq ".$1[$at]" $declared)
    echo "$1[$at]: $(field .name)"
    "$2" $at
  done
}

field() {
  jq -j "$1" <<< "$entry"
}

# Prints what makes the bucket itself public, as lines of "acl" and "policy".
public_grants() {
  store admin public-access list "--bucket=$1" --scan=0 --json \
    | jq -r '.buckets[].grants[] | select(.allows and .blockedBy == null)
      | if .source == "bucket ACL" then "acl" else "policy" end'
}

provision_bucket() {
  local name flags=() grants
  name=$(field .name)
  [[ $(field .versioning) != true ]] || flags+=(--versioning)
  [[ $(field .objectLock) != true ]] || flags+=(--object-lock)
  store bucket create "$name" --wait=1m "${flags[@]}"
  case $(field .public) in
    # A custom policy that already admits everybody stays.
    true) store bucket anonymous "$name" download || [[ $(public_grants "$name") == *policy* ]] ;;
    false)
      grants=$(public_grants "$name")
      [[ $grants != *acl* ]] || store admin public-access set --acls=ignore "--bucket=$name"
      [[ $grants != *policy* ]] || store bucket anonymous "$name" none
      ;;
  esac
}

# The store only warns about a misspelled action, and nobody reads the log of a job that succeeds.
provision_policy() {
  local remarks
  field .document > /tmp/policy.json
  remarks=$(store admin policy set "--name=$(field .name)" --file=/tmp/policy.json --json | jq -r '.result.Remarks[]?')
  [[ ! $remarks ]] || fail "policies: $remarks"
}

provision_user() {
  local flags
  mapfile -d '' flags < <(field '("--name=\(.name)", "--id=\(.accessKey)", "--policy=\(.policies[]?)",
    "--may-read=\(.mayRead[]?)", "--may-write=\(.mayWrite[]?)") + "\u0000"')
  store admin user set "--secret-file=/etc/predastore-users/user-$1" "${flags[@]}"
}

has_declarations() {
  jq -e 'any(.[]; length > 0)' $declared > /dev/null
}

# A bucket that is refused must not hold up a revoked permission.
provision() {
  each policies provision_policy
  each users provision_user
  each buckets provision_bucket
}
