#!/usr/bin/env bash
# Breaks real clusters, as often as you say, and fails if an acknowledged write was lost. It runs the code of the cluster tests.
#   scripts/chaos.sh kill [ROUNDS]           kill -9 one or all of three nodes under load (default 500), then compare all shards with the metadata
#   scripts/chaos.sh power [ROUNDS]          cut the power of all nodes: everything that was not synced is gone (default 100); needs a C compiler
#   scripts/chaos.sh loss [OBJECTS MIB]      kill each of three nodes in turn, with OBJECTS objects of MIB in total (default 300 1024)
#   scripts/chaos.sh restart [ROUNDS KEYS]   stop and start all nodes with KEYS keys (default 100 10000), then one after the other under load
#   scripts/chaos.sh rolling [ROUNDS]        stop and start one node after the other under load (default 10 times all nodes); no request may fail
#   scripts/chaos.sh events [ROUNDS]         kill nodes (default 100 times) while 16 clients write against a quota and targets of events fail; needs nats-server
#   scripts/chaos.sh targets                 let each kind of target fail once; needs nats-server and rabbitmq-server
#   scripts/chaos.sh snapshot [MIB]          let a replica miss MIB of metadata (default 2048) and catch up while the others serve requests
#   scripts/chaos.sh freeze [SECONDS]        freeze nodes (default 15 s), and measure the new leader, the other nodes and the return
#   scripts/chaos.sh errors                  let syncs, reads and writes fail with EIO, and stall the journals under an admin change; needs strace
#   scripts/chaos.sh disk                    fill small file systems; needs the right to mount
#   scripts/chaos.sh damage                  damage Raft journals, and put an old image of a node back
#   scripts/chaos.sh sweep                   damage every kind of file in five ways, on one disk, four disks and three nodes
#   scripts/chaos.sh hardware                let drives fail, hang, fill up and recover under load; needs root and xfsprogs
#   scripts/chaos.sh partition               cut links: in both directions or one, between two nodes, again and again; slow them down
#   scripts/chaos.sh years [COMMIT]          begin with an old program (default efac825), and exchange program, keys, disks and servers under load
#   scripts/chaos.sh recovery                restore a backup on empty machines, and begin anew from one metadata replica of three
#   scripts/chaos.sh hosts                   stop and replace hosts that have two disks each, and read everything without another host
#   scripts/chaos.sh growth                  wipe each pair of four disks of one machine, and grow from one disk to five hosts
#   scripts/chaos.sh move [VERSIONS KILLS]   move in from MinIO through kills (default 100000 20), under load, with troubles, and from Garage
#   scripts/chaos.sh sites [TEST]            replicate between two clusters of three nodes in network namespaces; needs root. TEST is one of:
#     load, away (SITES_SECONDS=45)   overwrites (SITES_WRITES=1000000 SITES_KEYS=1000)
#     verify (SITES_VERSIONS=20000 SITES_PLANTED=100)   revoked (SITES_BACKLOG=1000000)   switches (SITES_SWITCHES=20)
#     promotion, rejoin (SITES_CHANGES=5000). SITES_DELAY_MS=50 is the time in each direction.
#   scripts/chaos.sh foreign [KILLS]         replicate to MinIO and Garage, and kill the leader meanwhile (default 50 times); needs root
# The results go to the terminal and are added to $CHAOS_REPORT (default artifacts/chaos.txt). CHAOS_SEED repeats the random choices of a run.
# CHAOS_NODES=5 uses five nodes and RS(3,2) for kill, power and restart. CHAOS_WRITERS (4) sets the load. CHAOS_ORPHAN_SECONDS (900) is how long
# leftovers may stay. CHAOS_PRECOMPILED=1 tests the native executable, which takes minutes to build.
# CHAOS_DISKS (1) is the number of disks of each node for kill, rolling and events.
# CHAOS_TRANSPORT=quic or tls allows only that transport between nodes. The nodes then run from a cluster file. By default they form, and use TLS.
set -euo pipefail
# shellcheck source=scripts/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

usage() {
  sed -n '2,/^set /s/^# \{0,1\}//p' "${BASH_SOURCE[0]}" >&2
  exit 2
}

require_dotnet
what=${1:-}
verbosity=normal
case $what in
  kill)
    filter='KillSpecs&FullyQualifiedName!~over_quic'
    export CHAOS_ROUNDS=${2:-500}
    ;;
  power)
    filter=PowerLossSpecs
    export CHAOS_ROUNDS=${2:-100}
    ;;
  loss)
    filter=NodeLossSpecs
    export CHAOS_OBJECTS=${2:-300} CHAOS_MEBIBYTES=${3:-1024}
    ;;
  restart)
    filter=RestartSpecs
    export CHAOS_ROUNDS=${2:-100} CHAOS_KEYS=${3:-10000}
    ;;
  rolling)
    filter=RollingRestartSpecs
    export CHAOS_ROUNDS=${2:-10}
    ;;
  events)
    filter=EventChaosSpecs
    export CHAOS_ROUNDS=${2:-100}
    ;;
  targets) filter='EventTargetSpecs|FullyQualifiedName~BrokerTroubleSpecs' ;;
  snapshot)
    filter=SnapshotSpecs
    export CHAOS_MEBIBYTES=${2:-2048}
    ;;
  freeze)
    filter=FreezeSpecs
    export CHAOS_FREEZE_SECONDS=${2:-15}
    ;;
  errors) filter='DiskErrorSpecs|FullyQualifiedName~UnknownOutcomeSpecs' ;;
  disk) filter='OneFullDiskSpecs|FullyQualifiedName~NoSpaceSpecs|FullyQualifiedName~RefillSpecs' ;;
  sweep) filter=DamageSweepSpecs.Every ;;
  hardware) filter=HardwareSweepSpecs.Every ;;
  damage) filter='JournalDamageSpecs|FullyQualifiedName~OldImageSpecs' ;;
  partition) filter=LinkSpecs ;;
  growth) filter=Tests.Growing ;;
  move)
    filter=Tests.Migration verbosity=detailed
    export MOVE_VERSIONS=${2:-100000} MOVE_KILLS=${3:-20} MOVE_MINUTES=${MOVE_MINUTES:-60}
    CLIENT_RETRY=1 get_clients minio minio-mc garage restic
    ;;
  sites)
    case ${2:-} in
      '') filter='Tests.Sites.|FullyQualifiedName~Tests.Replication.Replication' ;;
      away) filter='ReplicationSpeedSpecs.Puts_' ;;
      load | lag) filter='ReplicationSpeedSpecs.Load_' ;;
      overwrites | verify) filter="Tests.Replication.Replication&FullyQualifiedName~.${2^}_" ;;
      revoked | switches | promotion | rejoin) filter="Tests.Sites.&FullyQualifiedName~.${2^}_" ;;
      *) usage ;;
    esac
    verbosity=detailed
    export SITES_WRITES=${SITES_WRITES:-1000000}
    export SITES_VERSIONS=${SITES_VERSIONS:-20000} SITES_BACKLOG=${SITES_BACKLOG:-1000000} SITES_SWITCHES=${SITES_SWITCHES:-20}
    export SITES_CHANGES=${SITES_CHANGES:-5000} SITES_MINUTES=${SITES_MINUTES:-10}
    ;;
  foreign)
    filter=S3TargetKillSpecs verbosity=detailed
    export FOREIGN_KILLS=${2:-50}
    CLIENT_RETRY=1 get_clients minio garage
    ;;
  hosts) filter=SeveralDisksSpecs ;;
  recovery) filter='Lifecycle.RecoverySpecs|FullyQualifiedName~Lifecycle.BackupSpecs' ;;
  years)
    filter=YearsSpecs
    # shellcheck source=scripts/old-state.sh
    source "$ROOT/scripts/old-state.sh"
    use_old_state "${2:-efac825}"
    export UPGRADE_FROM=$OLD_PROGRAM
    ;;
  *) usage ;;
esac
[[ ${CHAOS_ROUNDS:-1} =~ ^[1-9][0-9]*$ && ${CHAOS_OBJECTS:-1} =~ ^[1-9][0-9]*$ && ${CHAOS_KEYS:-1} =~ ^[1-9][0-9]*$ && ${CHAOS_MEBIBYTES:-1} =~ ^[1-9][0-9]*$ && ${CHAOS_FREEZE_SECONDS:-1} =~ ^[1-9][0-9]*$ ]] || usage

export CHAOS_ORPHAN_SECONDS=${CHAOS_ORPHAN_SECONDS:-900} CHAOS_ORPHAN_INTERVAL=${CHAOS_ORPHAN_INTERVAL:-0}
export CHAOS_LONG=1
use_fresh_seed
export CHAOS_REPORT=${CHAOS_REPORT:-$ROOT/artifacts/chaos.txt}
mkdir -p "$(dirname "$CHAOS_REPORT")"
if [[ ${CHAOS_PRECOMPILED:-} == 1 ]]; then
  precompile_s3d
fi
run_specs Predastore.Cluster.Tests "$filter" "$verbosity"
