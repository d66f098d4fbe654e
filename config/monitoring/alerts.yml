# Alert rules for Prometheus. docs/monitoring.md says what to do for each.
groups:
  - name: predastore
    rules:
      - alert: PredastoreNodeDown
        expr: up{job="predastore"} == 0
        for: 3m
        labels:
          severity: critical
        annotations:
          summary: "Node {{ $labels.instance }} does not answer"
          description: "Prometheus cannot read its metrics. One more lost node may stop requests."

      - alert: PredastoreDiskFailed
        expr: predastore_disk_state{state=~"failed|offline"} == 1
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "Disk {{ $labels.storage }} on {{ $labels.instance }} is {{ $labels.state }}"
          description: "The disk takes no new data. Reads use the other disks."

      - alert: PredastoreDiskFull
        expr: |
          predastore_disk_free_bytes / predastore_disk_size_bytes < 0.15
            or predict_linear(predastore_disk_free_bytes[2d], 5 * 86400) < 0
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: "Disk {{ $labels.storage }} on {{ $labels.instance }} is nearly full"
          description: "Less than 15 % is free, or the disk will be full within 5 days. At 5 % it refuses new data."

      - alert: PredastoreNoStableLeader
        expr: predastore_raft_has_leader == 0 or increase(predastore_raft_leader_changes_total[15m]) >= 4
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "The metadata group has no stable leader, as {{ $labels.instance }} sees it"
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
          description: "The nodes answer them with a status of 500 or more."

      - alert: PredastoreSlowRequests
        expr: |
          histogram_quantile(0.99, sum by (job, operation, le) (rate(predastore_s3_time_to_first_byte_seconds_bucket[10m]))) > 2
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "One in 100 {{ $labels.operation }} requests waits longer than {{ $value | humanizeDuration }}"
          description: "Clients wait that long for the first byte of the answer."

      - alert: PredastoreSlowDisk
        expr: |
          histogram_quantile(0.99, sum by (job, instance, storage, le) (rate(predastore_disk_io_duration_seconds_bucket{op="sync"}[10m]))) > 0.5
            or histogram_quantile(0.99, sum by (job, instance, le) (rate(predastore_raft_sync_duration_seconds_bucket[10m]))) > 0.5
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Writes take {{ $value | humanizeDuration }} to be safe on a disk of {{ $labels.instance }}"
          description: "It is storage id {{ $labels.storage }}, or the disk with the metadata if no id is named. Every upload waits for it."

      - alert: PredastoreDataAtRisk
        expr: predastore_heal_backlog_objects > 0 or time() - predastore_scrub_last_completed_timestamp_seconds > 35 * 86400
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "Objects have waited for repair for an hour, or a disk was not verified for five weeks"
          description: "Objects that wait for repair survive fewer losses than others."

      - alert: PredastoreCertificateEnds
        expr: predastore_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "The certificate of {{ $labels.instance }} ends in {{ $value | humanizeDuration }}"
          description: "After that, clients and other nodes refuse the node."

      - alert: PredastoreClockDiffers
        expr: abs(predastore_clock_skew_seconds) > 5
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The clocks of {{ $labels.instance }} and node {{ $labels.peer }} differ by {{ $value | humanizeDuration }}"
          description: "A node refuses signed requests if its clock is wrong by 15 minutes."

      - alert: PredastoreJobFails
        expr: predastore_job_failing == 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "The background job {{ $labels.job_name }} of {{ $labels.instance }} has failed for 10 minutes"
          description: "The node tries it again. Its work is not done meanwhile."

      - alert: PredastoreEventsWait
        expr: max by (job, target) (predastore_events_oldest_age_seconds) > 600
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "Events have waited for the target {{ $labels.target }} for {{ $value | humanizeDuration }}"
          description: "They are sent when the target takes them again. A full outbox drops its oldest events."

      # The count moves with the leader, so compare the maximum over all nodes.
      - alert: PredastoreEventsDropped
        expr: max by (job, target) (predastore_events_dropped_total) > min by (job, target) (min_over_time(predastore_events_dropped_total[1h]))
        labels:
          severity: critical
        annotations:
          summary: "Events for the target {{ $labels.target }} were dropped within the last hour"
          description: "The target has not heard of some changes."

      - alert: PredastoreBackupOld
        expr: >-
          min by (job) (predastore_backup_age_seconds and predastore_backup_interval_seconds > 0)
          > 2 * max by (job) (predastore_backup_interval_seconds)
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "The last good backup is {{ $value | humanizeDuration }} old"
          description: "If the cluster is lost now, so is everything that was written since."

      - alert: PredastoreRecoveryWaiting
        expr: max by (job) (predastore_recovery_waiting) == 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Work is paused after a restore, a rollback or a clock jump"
          description: "Nothing may expire, replicate or be backed up until an administrator has looked."

      - alert: PredastoreReplicationLags
        expr: max by (job, remote) (predastore_replication_lag_seconds) > 600
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Replication to {{ $labels.remote }} is {{ $value | humanizeDuration }} behind"
          description: "If this cluster is lost now, changes of that time may be lost with it. Nothing is dropped while it lives."

      - alert: PredastoreReplicationBlocked
        expr: max by (job, remote) (predastore_replication_blocked_buckets) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The remote {{ $labels.remote }} does not answer, or refuses everything of {{ $value }} buckets"
          description: "Changes wait, and are sent when it takes them again."

      - alert: PredastoreReplicationFails
        expr: max by (job, remote) (predastore_replication_failing_versions) > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} versions cannot be replicated to {{ $labels.remote }}"
          description: "They are tried for ever. The other versions go on."

      - alert: PredastoreReplicationDiffers
        expr: max by (job, remote) (predastore_replication_differences) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "The last comparison with {{ $labels.remote }} has left {{ $value }} differences"
          description: "Sending does not mend them: versions were changed there, or are damaged."

      - alert: PredastoreReplicationSilent
        expr: min by (job, source) (predastore_replication_incoming_silence_seconds) > 600
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The source {{ $labels.source }} has not been heard for {{ $value | humanizeDuration }}"
          description: "It is gone, cut off or paused. Its later changes are not here."
