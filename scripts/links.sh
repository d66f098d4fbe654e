# shellcheck shell=bash
# shellcheck disable=SC2154 # bench.sh sets dir and net
# The mode "links" of bench.sh, which sources this file: QUIC beside TLS, with each node in a network namespace of its own.
# The load generator runs in the namespace that routes between the nodes, so only traffic between nodes is delayed or lost.
# All devices have an MTU of 1,500 and offload segmentation for both protocols, as network cards do.

# Sets $namespace to a process that holds a new network namespace, so that nothing outlives the run.
new_namespace() {
  read -r -t 60 namespace < <(exec unshare -n sh -c 'ip link set lo up && echo $$ && exec sleep 86400') ||
    die "cannot create a network namespace; this needs Linux, root and iproute2"
  pids+=("$namespace")
}

in_router() {
  nsenter -n -t "$router" "$@"
}

# start_router ROUND_TRIP_MS LOSS_PERCENT. Packets from nodes use routing table 100, which is empty on a clean link.
start_router() {
  new_namespace
  router=$namespace
  in_router sysctl -q net.ipv4.ip_forward=1 net.ipv4.conf.{all,default}.rp_filter=0
  in_router ip address add 10.11.0.1/32 dev lo
  [[ $1/$2 != 0/0 ]] || return 0
  in_router ip -batch - <<< "tuntap add impaired mode tun
    link set impaired mtu 1500 txqueuelen 16384 up
    route add default dev impaired table 100"
  # A wire does not wait for a core.
  nsenter -n -t "$router" nice -n -20 dotnet "$BENCHMARKS" link impaired "$1" "$2" &
  pids+=($!)
}

# add_host DEVICE ADDRESS
add_host() {
  new_namespace
  in_router ip -batch - <<< "link add $1 mtu 1500 up type veth peer eth0 mtu 1500 netns $namespace
    route add $2 dev $1
    rule add iif $1 table 100"
  nsenter -n -t "$namespace" ip -batch - <<< "address add $2/32 dev eth0
    link set eth0 up
    route add default via 10.11.0.1 dev eth0 onlink"
}

# start_routed_cluster NAME TRANSPORT PROGRAM
start_routed_cluster() {
  local node host urls='' own='' program=("$3")
  [[ $3 != *.dll ]] || program=(dotnet "$3")
  EDIT="s/127\.11\.12\./10.11.$((net + 1))./; s/EXAMPLE/$KEY_PART/; \$a [transport]\nkind = \"$2\"" prepare "$1" 3node
  while read -r node host; do
    add_host "node$net-$node" "$host"
    nsenter -n -t "$namespace" "${program[@]}" --config "$dir/cluster.toml" --node "$node" --base-path "$dir" \
      --tls-ca "$dir/ca.pem" --tls-cert "$dir/node-$node.pem" --tls-key "$dir/node-$node-key.pem" \
      --encryption-key-file "$dir/master.key" > "$dir/node-$node.log" 2>&1 < /dev/null &
    pids+=($!)
    transports[$!]=$2
    urls+=,https://$host:8443 own+=,$!
  done < <(s3d check --config "$dir/cluster.toml" --list-nodes)
  in_router "${program[@]}" wait --config "$dir/cluster.toml" --tls-ca "$dir/ca.pem" --timeout 60 > /dev/null || {
    tail -n 15 "$dir"/node-*.log >&2
    die "the cluster did not start; see its logs above"
  }
  args+=(--server "$1=${urls#,}@${own#,}")
}

# Checks with the kernel's counters that each node of a QUIC cluster received UDP, and that no other node did.
check_transports() {
  local pid used
  for pid in "${!transports[@]}"; do
    used=$(awk '/^Udp: [0-9]/ { print ($2 > 100 ? "quic" : "tls") }' "/proc/$pid/net/snmp")
    [[ $used == "${transports[pid]}" ]] || die "a node used $used instead of ${transports[pid]}"
  done
}

# Nodes accept the development key only on loopback addresses.
use_random_key() {
  use_development_key
  KEY_PART=$(printf %07X $((RANDOM << 13 ^ RANDOM)))
  AWS_ACCESS_KEY_ID=${AWS_ACCESS_KEY_ID/EXAMPLE/$KEY_PART} AWS_SECRET_ACCESS_KEY=${AWS_SECRET_ACCESS_KEY/EXAMPLE/$KEY_PART}
}

compare_links() {
  local link links
  read -ra links <<< "${BENCH_LINKS:-0/0 10/0 0/1}"
  for link in "${links[@]}"; do
    [[ $link =~ ^[0-9]+/[0-9]{1,2}(\.[0-9]+)?$ ]] || die "BENCH_LINKS has '$link'; write 10/1 for a 10 ms round trip and 1 % loss"
  done
  use_random_key
  for link in "${links[@]}"; do
    args=() transports=()
    start_router "${link%/*}" "${link#*/}"
    start_routed_cluster tls tls "$S3D"
    [[ -z ${BENCH_BASELINE:-} ]] || start_routed_cluster quic-baseline quic "$BENCH_BASELINE"
    start_routed_cluster quic quic "$S3D"
    echo "Round trip +${link%/*} ms, loss ${link#*/} %, TCP with $(in_router sysctl -n net.ipv4.tcp_congestion_control)"
    in_router dotnet "$BENCHMARKS" load "${args[@]}" --ca "$WORK/ca.pem" --json "$ROOT/artifacts/bench-link-${link/\//-}.json" \
      --cells "${BENCH_CELLS:-(put|get)-(64k-16|1m-16|8m-6)$}" --seconds "${BENCH_SECONDS:-1.5}" --rounds "${BENCH_ROUNDS:-3}" \
      --warm "${BENCH_WARM:-6}"
    check_transports
    tidy
    pids=()
  done
}
