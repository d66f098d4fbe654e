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
      - series: 'predastore_node_ready{job="predastore", instance="a"}'
        values: "1x120"
      - series: 'predastore_health{job="predastore", instance="a"}'
        values: "0x120"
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
      - series: 'predastore_node_ready{job="predastore", instance="b"}'
        values: "1x120"
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 2h
        exp_samples:
          - labels: '{alertname="PredastoreDiskFillsUp"}'
            value: 1
          - labels: '{alertname="PredastoreErrors"}'
            value: 1
          - labels: '{alertname="PredastoreNoStableLeader"}'
            value: 2
          - labels: '{alertname="PredastoreNodeDown"}'
            value: 1
          - labels: '{alertname="PredastoreProblemsUnknown"}'
            value: 1
          - labels: '{alertname="PredastoreSlowDisk"}'
            value: 1
          - labels: '{alertname="PredastoreSlowRequests"}'
            value: 1

  - name: events are dropped while the leader changes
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

  - name: a problem keeps firing while the leader changes, and one that is acknowledged is silent
    interval: 1m
    input_series:
      - series: 'predastore_problem_alerting{job="predastore", instance="a", code="disk-failed", subject="host2:/mnt/disk2"}'
        values: "1x9 stale"
      - series: 'predastore_problem_alerting{job="predastore", instance="b", code="disk-failed", subject="host2:/mnt/disk2"}'
        values: "_x11 1x10"
      - series: 'predastore_problem_alerting{job="predastore", instance="a", code="disk-full", subject="host1:/mnt/disk1"}'
        values: "0x20"
    promql_expr_test:
      - expr: count by (alertname, subject) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - labels: '{alertname="PredastoreDiskFailed", subject="host2:/mnt/disk2"}'
            value: 1
