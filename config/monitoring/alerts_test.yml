# Makes each alert fire once, and keeps all of them silent on a healthy node: promtool test rules alerts_test.yml
rule_files:
  - alerts.yml

evaluation_interval: 1m

tests:
  - name: A healthy node
    interval: 1m
    input_series:
      - series: 'up{job="predastore", instance="a"}'
        values: "1x120"
      - series: 'predastore_disk_state{instance="a", storage="1", state="failed"}'
        values: "0x120"
      - series: 'predastore_disk_free_bytes{instance="a", storage="1"}'
        values: "600x120"
      - series: 'predastore_disk_size_bytes{instance="a", storage="1"}'
        values: "1000x120"
      - series: 'predastore_raft_has_leader{instance="a"}'
        values: "1x120"
      - series: 'predastore_raft_leader_changes_total{instance="a"}'
        values: "1x120"
      - series: 'predastore_s3_requests_total{job="predastore", instance="a", status="200"}'
        values: "0+600x120"
      - series: 'predastore_s3_requests_total{job="predastore", instance="a", status="503"}'
        values: "0+1x120"
      - series: 'predastore_heal_backlog_objects{instance="a"}'
        values: "0x120"
      - series: 'predastore_certificate_expiry_timestamp_seconds{instance="a", use="node"}'
        values: "9000000x120"
      - series: 'predastore_clock_skew_seconds{instance="a", peer="2"}'
        values: "-0.1x120"
    promql_expr_test:
      - expr: count(ALERTS) or vector(0)
        eval_time: 2h
        exp_samples:
          - labels: "{}"
            value: 0

  - name: Everything is wrong
    interval: 1m
    input_series:
      - series: 'up{job="predastore", instance="a"}'
        values: "0x120"
      - series: 'predastore_disk_state{instance="a", storage="1", state="offline"}'
        values: "1x120"
      - series: 'predastore_disk_free_bytes{instance="a", storage="1"}'
        values: "900-1x120"
      - series: 'predastore_disk_size_bytes{instance="a", storage="1"}'
        values: "1000x120"
      - series: 'predastore_raft_has_leader{instance="a"}'
        values: "0x120"
      - series: 'predastore_raft_leader_changes_total{instance="b"}'
        values: "0+1x120"
      - series: 'predastore_s3_requests_total{job="predastore", instance="a", status="200"}'
        values: "0+90x120"
      - series: 'predastore_s3_requests_total{job="predastore", instance="a", status="500"}'
        values: "0+10x120"
      - series: 'predastore_s3_time_to_first_byte_seconds_bucket{job="predastore", instance="a", operation="GetObject", le="2.5"}'
        values: "0x120"
      - series: 'predastore_s3_time_to_first_byte_seconds_bucket{job="predastore", instance="a", operation="GetObject", le="5"}'
        values: "0+60x120"
      - series: 'predastore_s3_time_to_first_byte_seconds_bucket{job="predastore", instance="a", operation="GetObject", le="+Inf"}'
        values: "0+60x120"
      - series: 'predastore_disk_io_duration_seconds_bucket{job="predastore", instance="a", storage="1", op="sync", le="0.5"}'
        values: "0x120"
      - series: 'predastore_disk_io_duration_seconds_bucket{job="predastore", instance="a", storage="1", op="sync", le="1"}'
        values: "0+60x120"
      - series: 'predastore_disk_io_duration_seconds_bucket{job="predastore", instance="a", storage="1", op="sync", le="+Inf"}'
        values: "0+60x120"
      - series: 'predastore_heal_backlog_objects{instance="a"}'
        values: "5x120"
      - series: 'predastore_certificate_expiry_timestamp_seconds{instance="a", use="node"}'
        values: "90000x120"
      - series: 'predastore_clock_skew_seconds{instance="a", peer="2"}'
        values: "-60x120"
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 2h
        exp_samples:
          - labels: '{alertname="PredastoreCertificateEnds"}'
            value: 1
          - labels: '{alertname="PredastoreClockDiffers"}'
            value: 1
          - labels: '{alertname="PredastoreDataAtRisk"}'
            value: 1
          - labels: '{alertname="PredastoreDiskFailed"}'
            value: 1
          - labels: '{alertname="PredastoreDiskFull"}'
            value: 1
          - labels: '{alertname="PredastoreErrors"}'
            value: 1
          - labels: '{alertname="PredastoreNoStableLeader"}'
            value: 2
          - labels: '{alertname="PredastoreNodeDown"}'
            value: 1
          - labels: '{alertname="PredastoreSlowDisk"}'
            value: 1
          - labels: '{alertname="PredastoreSlowRequests"}'
            value: 1

  - name: a node and a disk stay slow, and another disk is slow for a moment
    interval: 1m
    input_series:
      - series: 'predastore_peer_slow{instance="a", peer="2"}'
        values: "1x20"
      - series: 'predastore_peer_slow{instance="c", peer="2"}'
        values: "1x20"
      - series: 'predastore_disk_slow{instance="a", storage="1"}'
        values: "1x16 0 1x2"
      - series: 'predastore_disk_slow{instance="c", storage="3"}'
        values: "0x18 1 1"
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing", alertname=~".*Avoided"})
        eval_time: 20m
        exp_samples:
          - labels: '{alertname="PredastoreSlowDiskAvoided"}'
            value: 1
          - labels: '{alertname="PredastoreSlowNodeAvoided"}'
            value: 1

  - name: events wait and are dropped while the leader changes
    interval: 1m
    input_series:
      - series: predastore_events_oldest_age_seconds{instance="b", target="away"}
        values: "0+60x30"
      - series: predastore_events_oldest_age_seconds{instance="b", target="well"}
        values: "1x30"
      - series: predastore_events_dropped_total{instance="a", target="away"}
        values: "0x10"
      - series: predastore_events_dropped_total{instance="b", target="away"}
        values: "_x11 5x19"
      - series: predastore_events_dropped_total{instance="b", target="well"}
        values: "_x11 7x19"
    promql_expr_test:
      - expr: count by (alertname, target) (ALERTS{alertstate="firing", target!=""})
        eval_time: 30m
        exp_samples:
          - labels: '{alertname="PredastoreEventsDropped", target="away"}'
            value: 1
          - labels: '{alertname="PredastoreEventsWait", target="away"}'
            value: 1

  - name: one background job keeps failing, and another fails for a moment
    interval: 1m
    input_series:
      - series: predastore_job_failing{instance="a", job_name="lasting"}
        values: "0 1x14"
      - series: predastore_job_failing{instance="a", job_name="brief"}
        values: "0x10 1x4"
    promql_expr_test:
      - expr: count by (alertname, job_name) (ALERTS{alertstate="firing", job_name!=""})
        eval_time: 15m
        exp_samples:
          - labels: '{alertname="PredastoreJobFails", job_name="lasting"}'
            value: 1

  - name: backups stop in a cluster whose second node has no schedule, and go on in one whose second node has an old view
    interval: 1m
    input_series:
      - series: predastore_backup_age_seconds{job="stopped", instance="a"}
        values: "0+60x60"
      - series: predastore_backup_interval_seconds{job="stopped", instance="a"}
        values: "600x60"
      - series: predastore_backup_age_seconds{job="stopped", instance="b"}
        values: "0x60"
      - series: predastore_backup_interval_seconds{job="stopped", instance="b"}
        values: "0x60"
      - series: predastore_backup_interval_seconds{job="well", instance="b"}
        values: "600x60"
      - series: predastore_backup_age_seconds{job="well", instance="a"}
        values: "900x60"
      - series: predastore_backup_age_seconds{job="well", instance="b"}
        values: "0+60x60"
      - series: predastore_backup_interval_seconds{job="well", instance="a"}
        values: "600x60"
    promql_expr_test:
      - expr: count by (job) (ALERTS{alertstate="firing", alertname="PredastoreBackupOld"})
        eval_time: 40m
        exp_samples:
          - labels: '{job="stopped"}'
            value: 1

  - name: each remote has another fault of replication, and two have theirs only for a moment
    interval: 1m
    input_series:
      - series: predastore_replication_lag_seconds{job="a", instance="a", remote="slow"}
        values: "0+60x30"
      - series: predastore_replication_lag_seconds{job="a", instance="a", remote="busy"}
        values: "590x30"
      - series: predastore_replication_blocked_buckets{job="a", instance="a", remote="away"}
        values: "1x30"
      - series: predastore_replication_blocked_buckets{job="a", instance="a", remote="restarted"}
        values: "0x26 1x3"
      - series: predastore_replication_failing_versions{job="a", instance="a", remote="full"}
        values: "3x30"
      - series: predastore_replication_failing_versions{job="a", instance="a", remote="flaky"}
        values: "0x20 3x9"
      - series: predastore_replication_differences{job="a", instance="a", remote="changed"}
        values: "2x30"
      - series: predastore_replication_differences{job="a", instance="a", remote="busy"}
        values: "0x30"
      - series: predastore_replication_incoming_silence_seconds{job="a", instance="a", source="gone"}
        values: "0+60x30"
      - series: predastore_replication_incoming_silence_seconds{job="a", instance="a", source="idle"}
        values: "10x30"
    promql_expr_test:
      - expr: count by (alertname, remote, source) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples:
          - labels: '{alertname="PredastoreReplicationLags", remote="slow"}'
            value: 1
          - labels: '{alertname="PredastoreReplicationBlocked", remote="away"}'
            value: 1
          - labels: '{alertname="PredastoreReplicationFails", remote="full"}'
            value: 1
          - labels: '{alertname="PredastoreReplicationDiffers", remote="changed"}'
            value: 1
          - labels: '{alertname="PredastoreReplicationSilent", source="gone"}'
            value: 1

  - name: the replicas of one cluster differ
    interval: 1m
    input_series:
      - series: predastore_metadata_diverged_replicas{job="diverged", instance="a"}
        values: "0x2 1x5"
      - series: predastore_metadata_diverged_replicas{job="repaired", instance="a"}
        values: "1x2 0x5"
    promql_expr_test:
      - expr: count by (job) (ALERTS{alertstate="firing", alertname="PredastoreMetadataDiverged"})
        eval_time: 5m
        exp_samples:
          - labels: '{job="diverged"}'
            value: 1

  - name: one restored store was resumed in time, and the other is forgotten
    interval: 1m
    input_series:
      - series: predastore_recovery_waiting{job="forgotten", instance="a"}
        values: "1x30"
      - series: predastore_recovery_waiting{job="resumed", instance="a"}
        values: "1x5 0x25"
    promql_expr_test:
      - expr: count by (job) (ALERTS{alertstate="firing", alertname="PredastoreRecoveryWaiting"})
        eval_time: 20m
        exp_samples:
          - labels: '{job="forgotten"}'
            value: 1

  - name: garbage is reported if it is large and stays
    interval: 1m
    input_series:
      - series: predastore_garbage_backlog_bytes{job="stuck", instance="a"}
        values: "10x40"
      - series: predastore_space_bytes{job="stuck", instance="a", use="free"}
        values: "100x40"
      - series: predastore_garbage_backlog_bytes{job="small", instance="a"}
        values: "2x40"
      - series: predastore_space_bytes{job="small", instance="a", use="free"}
        values: "100x40"
      - series: predastore_garbage_backlog_bytes{job="brief", instance="a"}
        values: "0x25 50x15"
      - series: predastore_space_bytes{job="brief", instance="a", use="free"}
        values: "100x40"
    promql_expr_test:
      - expr: count by (job) (ALERTS{alertstate="firing", alertname="PredastoreGarbageBacklog"})
        eval_time: 35m
        exp_samples:
          - labels: '{job="stuck"}'
            value: 1

  - name: an unlock is reported at once, and an eviction if it lasts
    interval: 1m
    input_series:
      - series: predastore_rewind_pending_changes{job="unlocked", instance="a"}
        values: "0x18 1x5"
      - series: predastore_rewind_evicted_buckets{job="small", instance="a"}
        values: "2x30"
      - series: predastore_rewind_evicted_buckets{job="brief", instance="a"}
        values: "0x15 1x10"
    promql_expr_test:
      - expr: count by (alertname, job) (ALERTS{alertstate="firing", alertname=~"PredastoreRewind.*"})
        eval_time: 20m
        exp_samples:
          - labels: '{alertname="PredastoreRewindUnlocking", job="unlocked"}'
            value: 1
          - labels: '{alertname="PredastoreRewindEvicted", job="small"}'
            value: 1
