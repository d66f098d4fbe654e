# Alert rules for Prometheus. docs/reference/metrics.md describes those of the first group, and
# docs/guides/troubleshooting.md those of the second.
groups:
  - name: predastore
    rules:
      - alert: PredastoreNodeDown
        expr: up{job="predastore"} == 0
        for: 3m
        labels:
          severity: critical
        annotations:
          summary: "Node {{ $labels.instance }} is down"
          description: "Prometheus cannot scrape the node. Another node failure may cause an outage. Run 's3d status'."

      - alert: PredastoreDiskFillsUp
        expr: |
          predastore_disk_free_bytes / predastore_disk_size_bytes < 0.15
            or predict_linear(predastore_disk_free_bytes[2d], 5 * 86400) < 0
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: "Disk {{ $labels.storage }} on {{ $labels.instance }} is filling up"
          description: "Less than 15 % is free, or the disk will be full within 5 days. Delete objects or add disks."

      - alert: PredastoreNoStableLeader
        expr: predastore_raft_has_leader == 0 or increase(predastore_raft_leader_changes_total[15m]) >= 4
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "The metadata group has no stable Raft leader, as seen from {{ $labels.instance }}"
          description: "Requests fail or wait while there is no leader."

      - alert: PredastoreErrors
        expr: |
          sum by (job) (rate(predastore_s3_requests_total{status=~"5.."}[5m]))
            / sum by (job) (rate(predastore_s3_requests_total[5m])) > 0.01
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value | humanizePercentage }} of all requests fail"
          description: "These requests return an HTTP 5xx status. Check 's3d status' and the node logs."

      - alert: PredastoreSlowRequests
        expr: |
          histogram_quantile(0.99, sum by (job, operation, le) (rate(predastore_s3_time_to_first_byte_seconds_bucket[10m]))) > 2
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "The p99 time to first byte of {{ $labels.operation }} is {{ $value | humanizeDuration }}"
          description: "1 % of these requests wait at least that long for the first byte of the response."

      - alert: PredastoreSlowDisk
        expr: |
          histogram_quantile(0.99, sum by (job, instance, storage, le) (rate(predastore_disk_io_duration_seconds_bucket{op="sync"}[10m]))) > 0.5
            or histogram_quantile(0.99, sum by (job, instance, le) (rate(predastore_raft_sync_duration_seconds_bucket[10m]))) > 0.5
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "The p99 disk sync latency on {{ $labels.instance }} is {{ $value | humanizeDuration }}"
          description: "The slow disk is disk {{ $labels.storage }}, or the metadata disk if no ID is shown. Uploads wait for it."

      # The count moves with the leader, so compare the maximum over all nodes.
      - alert: PredastoreEventsDropped
        expr: max by (job, target) (predastore_events_dropped_total) > min by (job, target) (min_over_time(predastore_events_dropped_total[1h]))
        labels:
          severity: critical
        annotations:
          summary: "Events for the target {{ $labels.target }} were dropped within the last hour"
          description: "The target has missed some changes."

      - alert: PredastoreProblemsUnknown
        expr: count by (job) (predastore_node_ready) unless count by (job) (predastore_health)
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "No node reports the problems of the cluster"
          description: "The rules for problems cannot fire. Scrape every node, and run version 0.6.0 or later on all of them."

  # The rest is generated from the table of problems.
  - name: predastore-problems
    rules:
      - alert: PredastoreMetadataCommandFails
        expr: max by (job, code, subject) (max_over_time(predastore_problem_alerting{code="metadata-command-fails"}[2m])) == 1
        labels:
          severity: critical
        annotations:
          summary: "The metadata replicas cannot apply a command: {{ $labels.subject }}"
          description: "Keep all files, and report the error. Stop all hosts, run 's3d recover' on one of them, and start them again. Next: s3d status --verbose"

      - alert: PredastoreQuorumLost
        expr: max by (job, code, subject) (max_over_time(predastore_problem_alerting{code="quorum-lost"}[2m])) == 1
        labels:
          severity: critical
        annotations:
          summary: "The metadata has lost its quorum: {{ $labels.subject }}"
          description: "Start s3d on the hosts that are named, or repair the network to them. Recover only if their metadata is lost for good. Next: s3d status --verbose"

      - alert: PredastoreServerStopped
        expr: max by (job, code, subject) (max_over_time(predastore_problem_alerting{code="server-stopped"}[2m])) == 1
        labels:
          severity: critical
        annotations:
          summary: "A single server cannot start, or has failed: {{ $labels.subject }}"
          description: "Do what the message says, and start the server again. Its log has the same error. Next: journalctl --unit predastore-server"

      - alert: PredastoreMaintenance
        expr: max by (job, code, subject) (max_over_time(predastore_problem_alerting{code="maintenance"}[2m])) == 1
        labels:
          severity: warning
        annotations:
          summary: "A host is in maintenance mode: {{ $labels.subject }}"
          description: "End the maintenance when the host is back. Next: s3d status --verbose"

      - alert: PredastoreHostOffline
        expr: max by (job, code, subject) (max_over_time(predastore_problem_alerting{code="host-offline"}[2m])) == 1
        labels:
          severity: critical
        annotations:
          summary: "A host does not respond: {{ $labels.subject }}"
          description: "Start s3d on that host, for example with 'systemctl start predastore-server'. With a cluster file, the unit is 'predastore'. If the host is lost, replace it. Next: s3d status --verbose"

      - alert: PredastoreLinkBroken
        expr: max by (job, code, subject) (max_over_time(predastore_problem_alerting{code="link-broken"}[2m])) == 1
        labels:
          severity: critical
        annotations:
          summary: "A running host cannot be reached on one of its ports: {{ $labels.subject }}"
          description: "Allow that port in the firewalls, in both directions. For an MTU of 1500, 'ping -M do -s 1472 HOST' must work. Next: s3d status --verbose"

      - alert: PredastoreHostUnreachable
        expr: max by (job, code, subject) (max_over_time(predastore_problem_alerting{code="host-unreachable"}[2m])) == 1
        labels:
          severity: critical
        annotations:
          summary: "A running host is not a full member of the cluster: {{ $labels.subject }}"
          description: "Check the connections to its peer port, and its log. Next: s3d status --verbose"

      - alert: PredastoreSlowNodeAvoided
        expr: max by (job, code, subject) (max_over_time(predastore_problem_alerting{code="host-slow"}[2m])) == 1
        labels:
          severity: warning
        annotations:
          summary: "A host is much slower than the others: {{ $labels.subject }}"
          description: "Check it for swapping, CPU load and network errors. If it is merely far away, raise the threshold. Next: s3d admin trace --slower 100ms"

      - alert: PredastoreClockDiffers
        expr: max by (job, code, subject) (max_over_time(predastore_problem_alerting{code="clock-differs"}[2m])) == 1
        labels:
          severity: warning
        annotations:
          summary: "The clock of a host differs from the others: {{ $labels.subject }}"
          description: "Synchronize it with NTP. From 15 minutes on, the host rejects signed requests. Next: s3d status --verbose"

      - alert: PredastoreCertificateEnds
        expr: max by (job, code, subject) (max_over_time(predastore_problem_alerting{code="certificate-expiring"}[2m])) == 1
        labels:
          severity: warning
        annotations:
          summary: "A certificate expires soon, or has expired: {{ $labels.subject }}"
          description: "Replace the certificate and its key in their files. The node loads them without a restart. Next: s3d status --verbose"

      - alert: PredastoreDiskFailed
        expr: max by (job, code, subject) (max_over_time(predastore_problem_alerting{code="disk-failed"}[2m])) == 1
        labels:
          severity: critical
        annotations:
          summary: "A disk has failed: {{ $labels.subject }}"
          description: "If the disk was only unmounted, mount it again. Otherwise mount an empty disk at the same path, make the user of the server its owner, and only if the failure stays, confirm the replacement with 's3d admin disk renew --id DISK'. Next: s3d admin disk list"

      - alert: PredastoreDiskFull
        expr: max by (job, code, subject) (max_over_time(predastore_problem_alerting{code="disk-full"}[2m])) == 1
        labels:
          severity: warning
        annotations:
          summary: "A disk is full, or nearly full: {{ $labels.subject }}"
          description: "Delete objects or other files on its file system, or add a disk. Next: s3d admin usage"

      - alert: PredastoreSlowDiskAvoided
        expr: max by (job, code, subject) (max_over_time(predastore_problem_alerting{code="disk-slow"}[2m])) == 1
        labels:
          severity: warning
        annotations:
          summary: "A disk is much slower than the others: {{ $labels.subject }}"
          description: "Check its SMART values, and replace it if it stays slow. If it is merely an HDD among SSDs, raise the threshold. Next: s3d admin trace --slower 100ms"

      - alert: PredastoreDirectoryUnused
        expr: max by (job, code, subject) (max_over_time(predastore_problem_alerting{code="directory-unused"}[2m])) == 1
        labels:
          severity: warning
        annotations:
          summary: "A host does not use a directory as its command line says: {{ $labels.subject }}"
          description: "Correct the mount or the command line as the message says, and restart the host. Next: s3d admin disk list"

      - alert: PredastoreReplicaFailed
        expr: max by (job, code, subject) (max_over_time(predastore_problem_alerting{code="replica-failed"}[2m])) == 1
        labels:
          severity: warning
        annotations:
          summary: "A metadata replica has stopped: {{ $labels.subject }}"
          description: "Check the drive that holds it, and the log of its host. Next: s3d status --verbose"

      - alert: PredastoreNoLeader
        expr: max by (job, code, subject) (max_over_time(predastore_problem_alerting{code="no-leader"}[2m])) == 1
        labels:
          severity: critical
        annotations:
          summary: "The metadata group has no leader, or does not respond: {{ $labels.subject }}"
          description: "Look for offline replicas, slow metadata disks and packet loss. Next: s3d status --verbose"

      - alert: PredastoreMetadataDiskFull
        expr: max by (job, code, subject) (max_over_time(predastore_problem_alerting{code="metadata-disk-full"}[2m])) == 1
        labels:
          severity: warning
        annotations:
          summary: "The disk of a metadata replica is full: {{ $labels.subject }}"
          description: "Free some space on its file system, or move the metadata to a larger one. Next: s3d admin usage"

      - alert: PredastoreMetadataDiverged
        expr: max by (job, code, subject) (max_over_time(predastore_problem_alerting{code="metadata-diverged"}[2m])) == 1
        labels:
          severity: critical
        annotations:
          summary: "The metadata replicas differ: {{ $labels.subject }}"
          description: "Check that the replica is being replaced. Until then, deletions free no space. Next: s3d admin recovery status"

      - alert: PredastoreVotersMissing
        expr: max by (job, code, subject) (max_over_time(predastore_problem_alerting{code="voters-missing"}[2m])) == 1
        labels:
          severity: warning
        annotations:
          summary: "Voters of the metadata group are missing: {{ $labels.subject }}"
          description: "Bring their hosts back. A new replica becomes a voter by itself once it has caught up. Next: s3d status --verbose"

      - alert: PredastoreReplicaBehind
        expr: max by (job, code, subject) (max_over_time(predastore_problem_alerting{code="replica-behind"}[2m])) == 1
        labels:
          severity: warning
        annotations:
          summary: "A metadata replica is behind the others: {{ $labels.subject }}"
          description: "Stop no other host until it has caught up. If it does not, check the space and the speed of its drive, and its network. Next: s3d status --verbose"

      - alert: PredastoreReplicaWaiting
        expr: max by (job, code, subject) (max_over_time(predastore_problem_alerting{code="replica-waiting"}[2m])) == 1
        labels:
          severity: warning
        annotations:
          summary: "A metadata replica is not a member of the metadata group: {{ $labels.subject }}"
          description: "Wait until the cluster adds it. If that does not happen, add the node yourself. Next: s3d status --verbose"

      - alert: PredastoreMetadataNotRedundant
        expr: max by (job, code, subject) (max_over_time(predastore_problem_alerting{code="metadata-not-redundant"}[2m])) == 1
        labels:
          severity: warning
        annotations:
          summary: "One failure can take the metadata offline: {{ $labels.subject }}"
          description: "Add hosts or a witness, or keep the metadata on mirrored disks and schedule backups. Next: s3d status --verbose"

      - alert: PredastoreMetadataCopiesMissing
        expr: max by (job, code, subject) (max_over_time(predastore_problem_alerting{code="metadata-copies-missing"}[2m])) == 1
        labels:
          severity: warning
        annotations:
          summary: "Copies of the metadata on the data disks are missing: {{ $labels.subject }}"
          description: "Bring offline disks back, or free some space. The nodes then write the copies. Next: s3d admin disk list"

      - alert: PredastoreObjectsLost
        expr: max by (job, code, subject) (max_over_time(predastore_problem_alerting{code="objects-lost"}[2m])) == 1
        labels:
          severity: critical
        annotations:
          summary: "Objects are lost: {{ $labels.subject }}"
          description: "Restore them with 's3d admin damage restore --from REPOSITORY' or 's3d admin damage restore --from-replica'. If no copy exists, run 's3d admin damage give-up'. Next: s3d admin damage list --state lost"

      - alert: PredastoreDisksOffline
        expr: max by (job, code, subject) (max_over_time(predastore_problem_alerting{code="disks-offline"}[2m])) == 1
        labels:
          severity: warning
        annotations:
          summary: "Objects have less redundancy, because disks are offline: {{ $labels.subject }}"
          description: "Bring the disks back, or replace them. Until then, restart no other host. Next: s3d admin disk list"

      - alert: PredastoreUploadsFail
        expr: max by (job, code, subject) (max_over_time(predastore_problem_alerting{code="uploads-fail"}[2m])) == 1
        labels:
          severity: critical
        annotations:
          summary: "Too few disks can take uploads: {{ $labels.subject }}"
          description: "Bring a disk or a host back, or replace one. If disks are full, delete objects or add a disk. Next: s3d admin disk list"

      - alert: PredastoreDisksHealing
        expr: max by (job, code, subject) (max_over_time(predastore_problem_alerting{code="disks-healing"}[2m])) == 1
        labels:
          severity: warning
        annotations:
          summary: "Disks are being filled after a replacement: {{ $labels.subject }}"
          description: "Wait, and restart no other host until they are complete. Next: s3d status --verbose"

      - alert: PredastoreObjectsAtRisk
        expr: max by (job, code, subject) (max_over_time(predastore_problem_alerting{code="objects-at-risk"}[2m])) == 1
        labels:
          severity: warning
        annotations:
          summary: "Objects survive fewer failures than new ones: {{ $labels.subject }}"
          description: "Keep all hosts running until healing, rebalancing or re-encoding has finished. Next: s3d status --verbose"

      - alert: PredastoreDataAtRisk
        expr: max by (job, code, subject) (max_over_time(predastore_problem_alerting{code="heal-backlog"}[2m])) == 1
        labels:
          severity: warning
        annotations:
          summary: "Objects are waiting to be healed: {{ $labels.subject }}"
          description: "Make sure that enough disks work and have space. Next: s3d status --verbose"

      - alert: PredastoreSchemeTooWeak
        expr: max by (job, code, subject) (max_over_time(predastore_problem_alerting{code="scheme-too-weak"}[2m])) == 1
        labels:
          severity: warning
        annotations:
          summary: "New objects cannot survive the loss of a host: {{ $labels.subject }}"
          description: "Finish adding the hosts, or change the erasure coding scheme. Next: s3d status --verbose"

      - alert: PredastoreScrubOverdue
        expr: max by (job, code, subject) (max_over_time(predastore_problem_alerting{code="scrub-overdue"}[2m])) == 1
        labels:
          severity: warning
        annotations:
          summary: "A disk has not been scrubbed for five weeks: {{ $labels.subject }}"
          description: "Start a scrub, and let the host run until it has finished. Next: s3d admin disk scrub"

      - alert: PredastoreGarbageBacklog
        expr: max by (job, code, subject) (max_over_time(predastore_problem_alerting{code="garbage-backlog"}[2m])) == 1
        labels:
          severity: warning
        annotations:
          summary: "Deleted data is not being removed: {{ $labels.subject }}"
          description: "Look for offline hosts, long backups and paused jobs. Next: s3d status --verbose"

      - alert: PredastoreBackupOld
        expr: max by (job, code, subject) (max_over_time(predastore_problem_alerting{code="backup-failed"}[2m])) == 1
        labels:
          severity: warning
        annotations:
          summary: "The scheduled backup has failed, is overdue, or is damaged: {{ $labels.subject }}"
          description: "Repair the cause, such as a repository that is missing or full. A failed backup is tried again within five minutes. Next: s3d admin backup status"

      - alert: PredastoreBackupWaiting
        expr: max by (job, code, subject) (max_over_time(predastore_problem_alerting{code="backup-waiting"}[2m])) == 1
        labels:
          severity: warning
        annotations:
          summary: "The scheduled backup is paused, or lacks migrated objects: {{ $labels.subject }}"
          description: "Finish the upgrade or the recovery, and keep a migration source until a backup has its objects. Next: s3d admin backup status"

      - alert: PredastoreBackupExposed
        expr: max by (job, code, subject) (max_over_time(predastore_problem_alerting{code="backup-exposed"}[2m])) == 1
        labels:
          severity: warning
        annotations:
          summary: "The backups would be lost together with the store: {{ $labels.subject }}"
          description: "Schedule them to another machine or another S3 store. Next: s3d admin backup status"

      - alert: PredastoreRestored
        expr: max by (job, code, subject) (max_over_time(predastore_problem_alerting{code="restored"}[2m])) == 1
        labels:
          severity: warning
        annotations:
          summary: "The metadata was restored within the last day: {{ $labels.subject }}"
          description: "Check which objects are missing. Next: s3d admin fsck"

      - alert: PredastoreRecoveryWaiting
        expr: max by (job, code, subject) (max_over_time(predastore_problem_alerting{code="recovery-waiting"}[2m])) == 1
        labels:
          severity: warning
        annotations:
          summary: "Work is paused after a restore or a rollback: {{ $labels.subject }}"
          description: "Unless this is a test copy, finish the steps after a recovery. Next: s3d admin recovery status"

      - alert: PredastoreClockJumped
        expr: max by (job, code, subject) (max_over_time(predastore_problem_alerting{code="clock-jumped"}[2m])) == 1
        labels:
          severity: warning
        annotations:
          summary: "The clock has jumped, or timestamps are in the future: {{ $labels.subject }}"
          description: "Correct the clock, or accept it if it is right. Next: s3d admin recovery status"

      - alert: PredastoreRewindUnlocking
        expr: max by (job, code, subject) (max_over_time(predastore_problem_alerting{code="rewind-unlocking"}[2m])) == 1
        labels:
          severity: critical
        annotations:
          summary: "A locked rewind window is about to be unlocked or shortened: {{ $labels.subject }}"
          description: "If nobody intended that, an administrator key may be stolen. Replace the keys, and lock the window again. Next: s3d admin rewind status"

      - alert: PredastoreRewindHoldsSpace
        expr: max by (job, code, subject) (max_over_time(predastore_problem_alerting{code="rewind-holds-space"}[2m])) == 1
        labels:
          severity: warning
        annotations:
          summary: "Locked rewind history keeps a disk full: {{ $labels.subject }}"
          description: "Add disks, or wait until the history expires. Next: s3d admin rewind status"

      - alert: PredastoreRewindEvicted
        expr: max by (job, code, subject) (max_over_time(predastore_problem_alerting{code="rewind-evicted"}[2m])) == 1
        labels:
          severity: warning
        annotations:
          summary: "A rewind window is shorter than its setting: {{ $labels.subject }}"
          description: "Add disks, raise the size limit of the history, or shorten the window. Next: s3d admin rewind status"

      - alert: PredastoreSiteNeedsDecision
        expr: max by (job, code, subject) (max_over_time(predastore_problem_alerting{code="site-needs-decision"}[2m])) == 1
        labels:
          severity: warning
        annotations:
          summary: "A pair of sites waits for a failover, a rejoin or a comparison: {{ $labels.subject }}"
          description: "Decide which site is the primary, and run the command that the message names on that site. Next: s3d admin site status"

      - alert: PredastoreStandbyStalled
        expr: max by (job, code, subject) (max_over_time(predastore_problem_alerting{code="standby-stalled"}[2m])) == 1
        labels:
          severity: warning
        annotations:
          summary: "The primary and the standby site have lost contact: {{ $labels.subject }}"
          description: "Start the other site, or repair the network to it. Replication then catches up by itself. Next: s3d admin site status"

      - alert: PredastoreSitesDiffer
        expr: max by (job, code, subject) (max_over_time(predastore_problem_alerting{code="sites-differ"}[2m])) == 1
        labels:
          severity: warning
        annotations:
          summary: "The standby could not serve as the primary does: {{ $labels.subject }}"
          description: "Give both sites the settings that the message names. Next: s3d admin site status"

      - alert: PredastoreReplicationPaused
        expr: max by (job, code, subject) (max_over_time(predastore_problem_alerting{code="replication-paused"}[2m])) == 1
        labels:
          severity: warning
        annotations:
          summary: "Replication is paused: {{ $labels.subject }}"
          description: "Resume it. The changes stay queued until then. Next: s3d admin replication status"

      - alert: PredastoreReplicationBlocked
        expr: max by (job, code, subject) (max_over_time(predastore_problem_alerting{code="replication-blocked"}[2m])) == 1
        labels:
          severity: warning
        annotations:
          summary: "A replication target is unreachable, or rejects a whole bucket: {{ $labels.subject }}"
          description: "Repair the cause at the target. The changes stay queued until it accepts them. Next: s3d admin replication status"

      - alert: PredastoreReplicationFails
        expr: max by (job, code, subject) (max_over_time(predastore_problem_alerting{code="replication-fails"}[2m])) == 1
        labels:
          severity: warning
        annotations:
          summary: "Some versions cannot be replicated: {{ $labels.subject }}"
          description: "Repair the cause that the replication status gives for each version. Next: s3d admin replication status"

      - alert: PredastoreReplicationLags
        expr: max by (job, code, subject) (max_over_time(predastore_problem_alerting{code="replication-lags"}[2m])) == 1
        labels:
          severity: warning
        annotations:
          summary: "Replication is more than five minutes behind: {{ $labels.subject }}"
          description: "Without an error in the replication status, the bandwidth is too low. Next: s3d admin replication status"

      - alert: PredastoreReplicationDiffers
        expr: max by (job, code, subject) (max_over_time(predastore_problem_alerting{code="replication-differs"}[2m])) == 1
        labels:
          severity: warning
        annotations:
          summary: "A verification found differences that resending cannot repair: {{ $labels.subject }}"
          description: "Repair the versions that the findings list, and verify again. Next: s3d admin replication status"

      - alert: PredastoreReplicationSilent
        expr: max by (job, code, subject) (max_over_time(predastore_problem_alerting{code="replication-silent"}[2m])) == 1
        labels:
          severity: warning
        annotations:
          summary: "A replication source has not made contact for ten minutes: {{ $labels.subject }}"
          description: "Check the source. If it is retired, revoke its key. Next: s3d admin replication status"

      - alert: PredastoreReplicationRolledBack
        expr: max by (job, code, subject) (max_over_time(predastore_problem_alerting{code="replication-rolled-back"}[2m])) == 1
        labels:
          severity: warning
        annotations:
          summary: "One end of a replication was restored, rolled back or cloned: {{ $labels.subject }}"
          description: "Shut down a clone, or follow the message if the copy is the real one. Next: s3d admin replication status"

      - alert: PredastoreReplicationTargetShared
        expr: max by (job, code, subject) (max_over_time(predastore_problem_alerting{code="replication-target-shared"}[2m])) == 1
        labels:
          severity: warning
        annotations:
          summary: "Several sources replicate to one bucket: {{ $labels.subject }}"
          description: "Remove all sources but one, or allow the sharing. Next: s3d admin replication status"

      - alert: PredastoreMigrationStalled
        expr: max by (job, code, subject) (max_over_time(predastore_problem_alerting{code="migration-stalled"}[2m])) == 1
        labels:
          severity: warning
        annotations:
          summary: "A migration or an import cannot use its source: {{ $labels.subject }}"
          description: "Start the source, or repair its address and its key. Next: s3d admin migrate status"

      - alert: PredastoreMigrationPaused
        expr: max by (job, code, subject) (max_over_time(predastore_problem_alerting{code="migration-paused"}[2m])) == 1
        labels:
          severity: warning
        annotations:
          summary: "The source of a migration has changed, so this store may have the only copy: {{ $labels.subject }}"
          description: "Give the source its data back. Or else keep what was copied, or agree to follow the source. Next: s3d admin migrate status"

      - alert: PredastoreMigrationTooLarge
        expr: max by (job, code, subject) (max_over_time(predastore_problem_alerting{code="migration-too-large"}[2m])) == 1
        labels:
          severity: warning
        annotations:
          summary: "The rest of a migration does not fit on the disks: {{ $labels.subject }}"
          description: "Add disks, or let the migration delete each key at its source. Next: s3d admin migrate status"

      - alert: PredastoreMinioDrivesOffline
        expr: max by (job, code, subject) (max_over_time(predastore_problem_alerting{code="minio-drives-offline"}[2m])) == 1
        labels:
          severity: warning
        annotations:
          summary: "Objects that are still in the format of MinIO have lost redundancy: {{ $labels.subject }}"
          description: "Bring the drives back, or convert the objects. Nothing heals them in MinIO's format. Next: s3d admin migrate status"

      - alert: PredastoreEventsWait
        expr: max by (job, code, subject) (max_over_time(predastore_problem_alerting{code="events-wait"}[2m])) == 1
        labels:
          severity: warning
        annotations:
          summary: "Events have waited ten minutes for their target: {{ $labels.subject }}"
          description: "Repair the target. A full queue drops its oldest events. Next: s3d admin events list"

      - alert: PredastoreAlertsFail
        expr: max by (job, code, subject) (max_over_time(predastore_problem_alerting{code="alerts-fail"}[2m])) == 1
        labels:
          severity: warning
        annotations:
          summary: "An alert target does not accept messages: {{ $labels.subject }}"
          description: "Repair the target or its settings, and test it. Next: s3d admin alert list"

      - alert: PredastoreMasterKeyNotSaved
        expr: max by (job, code, subject) (max_over_time(predastore_problem_alerting{code="master-key-not-saved"}[2m])) == 1
        labels:
          severity: warning
        annotations:
          summary: "The master key is not saved outside the cluster: {{ $labels.subject }}"
          description: "Export the key to a safe place, or confirm the copy that you have. No backup can be restored without it. Next: s3d admin master-key list"

      - alert: PredastoreMasterKeyMissing
        expr: max by (job, code, subject) (max_over_time(predastore_problem_alerting{code="master-key-missing"}[2m])) == 1
        labels:
          severity: warning
        annotations:
          summary: "A key file lacks a master key that the cluster needs: {{ $labels.subject }}"
          description: "Replace it with the key file of another host, or with your saved copy. Next: s3d admin master-key list"

      - alert: PredastoreVaultFails
        expr: max by (job, code, subject) (max_over_time(predastore_problem_alerting{code="vault-fails"}[2m])) == 1
        labels:
          severity: warning
        annotations:
          summary: "A host cannot use its Vault, now or soon: {{ $labels.subject }}"
          description: "Unseal Vault, or renew the token of the host. Next: s3d status --verbose"

      - alert: PredastoreSettingsWrong
        expr: max by (job, code, subject) (max_over_time(predastore_problem_alerting{code="settings-wrong"}[2m])) == 1
        labels:
          severity: warning
        annotations:
          summary: "A setting has no effect, or cannot be used: {{ $labels.subject }}"
          description: "Correct the setting that the message names. Next: s3d admin settings show"

      - alert: PredastoreChangePending
        expr: max by (job, code, subject) (max_over_time(predastore_problem_alerting{code="change-pending"}[2m])) == 1
        labels:
          severity: warning
        annotations:
          summary: "A change of hosts, disks or settings is not complete: {{ $labels.subject }}"
          description: "It continues by itself while all hosts run. If it does not, the message says what it waits for. Next: s3d status --verbose"

      - alert: PredastoreJobFails
        expr: max by (job, code, subject) (max_over_time(predastore_problem_alerting{code="job-fails"}[2m])) == 1
        labels:
          severity: warning
        annotations:
          summary: "A background job is failing: {{ $labels.subject }}"
          description: "Repair the cause that the message names. The node keeps trying. Next: s3d status --verbose"

      - alert: PredastoreOther
        expr: max by (job, code, subject) (max_over_time(predastore_problem_alerting{code="other"}[2m])) == 1
        labels:
          severity: warning
        annotations:
          summary: "A node of another version reports a problem: {{ $labels.subject }}"
          description: "Follow the message, and finish the upgrade. Next: s3d status --verbose"
