# Alert rules for Prometheus. docs/reference/metrics.md describes each alert and what to do about it.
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

      - alert: PredastoreDiskFailed
        expr: predastore_disk_state{state=~"failed|offline"} == 1
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "Disk {{ $labels.storage }} on {{ $labels.instance }} is {{ $labels.state }}"
          description: "The disk accepts no writes, and reads use the other disks. Check the disk, and replace it if it has failed."

      - alert: PredastoreDiskFull
        expr: |
          predastore_disk_free_bytes / predastore_disk_size_bytes < 0.15
            or predict_linear(predastore_disk_free_bytes[2d], 5 * 86400) < 0
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: "Disk {{ $labels.storage }} on {{ $labels.instance }} is nearly full"
          description: "Less than 15 % is free, or the disk will be full within 5 days. At 5 % it rejects writes. Delete objects or add disks."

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

      # An average, because a node or disk that is slow only under load is tried again from time to time.
      - alert: PredastoreSlowNodeAvoided
        expr: max by (job, peer) (avg_over_time(predastore_peer_slow[5m])) > 0.5
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Node {{ $labels.peer }} is much slower than the other nodes"
          description: "Requests avoid it where redundancy allows. Check its CPU, memory and network."

      - alert: PredastoreSlowDiskAvoided
        expr: avg_over_time(predastore_disk_slow[5m]) > 0.5
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Disk {{ $labels.storage }} on {{ $labels.instance }} is much slower than the other disks"
          description: "Requests avoid it where redundancy allows. Check the disk, and replace it if it stays slow."

      - alert: PredastoreDataAtRisk
        expr: predastore_heal_backlog_objects > 0 or time() - predastore_scrub_last_completed_timestamp_seconds > 35 * 86400
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "Objects have been waiting for healing for an hour, or a disk has not been scrubbed for five weeks"
          description: "Objects that are waiting for healing have reduced redundancy."

      - alert: PredastoreCertificateEnds
        expr: predastore_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "The certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}"
          description: "Renew it. Once it expires, clients and other nodes reject the node."

      - alert: PredastoreClockDiffers
        expr: abs(predastore_clock_skew_seconds) > 5
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The clocks of {{ $labels.instance }} and node {{ $labels.peer }} differ by {{ $value | humanizeDuration }}"
          description: "A node rejects signed requests when its clock is off by 15 minutes. Check NTP."

      - alert: PredastoreJobFails
        expr: predastore_job_failing == 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "The background job {{ $labels.job_name }} on {{ $labels.instance }} has been failing for 10 minutes"
          description: "The node keeps retrying the job. 's3d status' shows the last error."

      - alert: PredastoreEventsWait
        expr: max by (job, target) (predastore_events_oldest_age_seconds) > 600
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "Events have been queued for the target {{ $labels.target }} for {{ $value | humanizeDuration }}"
          description: "They are sent when the target accepts them again. A full queue drops its oldest events."

      # The count moves with the leader, so compare the maximum over all nodes.
      - alert: PredastoreEventsDropped
        expr: max by (job, target) (predastore_events_dropped_total) > min by (job, target) (min_over_time(predastore_events_dropped_total[1h]))
        labels:
          severity: critical
        annotations:
          summary: "Events for the target {{ $labels.target }} were dropped within the last hour"
          description: "The target has missed some changes."

      - alert: PredastoreBackupOld
        expr: >-
          min by (job) (predastore_backup_age_seconds and predastore_backup_interval_seconds > 0)
          > 2 * max by (job) (predastore_backup_interval_seconds)
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "The last successful backup is {{ $value | humanizeDuration }} old"
          description: "If the cluster is lost now, everything written since that backup is lost."

      - alert: PredastoreMetadataDiverged
        expr: max by (job) (predastore_metadata_diverged_replicas) > 0
        labels:
          severity: critical
        annotations:
          summary: "The metadata replicas differ"
          description: "A node may give wrong responses, and deletions free no space. 's3d status' names the replica to replace."

      - alert: PredastoreRecoveryWaiting
        expr: max by (job) (predastore_recovery_waiting) == 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Work is paused after a restore, a rollback or a clock jump"
          description: "Expiration, replication and backups may be suspended. Run 's3d admin recovery status'."

      - alert: PredastoreReplicationLags
        expr: max by (job, remote) (predastore_replication_lag_seconds) > 600
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Replication to {{ $labels.remote }} is {{ $value | humanizeDuration }} behind"
          description: "If this cluster is lost now, the changes of that period may be lost. The backlog is never dropped."

      - alert: PredastoreReplicationBlocked
        expr: max by (job, remote) (predastore_replication_blocked_buckets) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Replication of {{ $value }} buckets to {{ $labels.remote }} is blocked"
          description: "The target is unreachable or rejects all changes. They stay queued until it accepts them."

      - alert: PredastoreReplicationFails
        expr: max by (job, remote) (predastore_replication_failing_versions) > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} versions cannot be replicated to {{ $labels.remote }}"
          description: "They are retried indefinitely. Replication of other versions continues."

      - alert: PredastoreReplicationDiffers
        expr: max by (job, remote) (predastore_replication_differences) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "The last verification of {{ $labels.remote }} left {{ $value }} differences"
          description: "Resending cannot repair them: the versions were changed on the target, or are damaged."

      - alert: PredastoreReplicationSilent
        expr: min by (job, source) (predastore_replication_incoming_silence_seconds) > 600
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "No contact from the replication source {{ $labels.source }} for {{ $value | humanizeDuration }}"
          description: "The source is down, unreachable or paused. Its newer changes have not been replicated to this cluster."

      - alert: PredastoreRewindUnlocking
        expr: max by (job) (predastore_rewind_pending_changes) > 0
        labels:
          severity: critical
        annotations:
          summary: "The locked rewind window of {{ $value }} buckets is about to be unlocked or shortened"
          description: "The change takes effect after one window. If nobody intended it, an administrator key may be stolen."

      - alert: PredastoreGarbageBacklog
        expr: |
          max by (job) (predastore_garbage_backlog_bytes) / sum by (job) (max by (job, use) (predastore_space_bytes)) > 0.05
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: "Uncollected garbage takes {{ $value | humanizePercentage }} of the disks"
          description: "Deleted data is not being removed. Check for offline nodes, long backups and paused jobs."

      - alert: PredastoreRewindEvicted
        expr: max by (job) (predastore_rewind_evicted_buckets) > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} buckets have a shorter rewind window than is set"
          description: "Their oldest history was evicted, because a disk is low on space or the history outgrew its bucket."
