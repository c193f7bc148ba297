# For `promtool test rules`. In each case the trouble begins after ten minutes.
rule_files: [../../deploy/prometheus/alerts.yml]
tests:
  - interval: 1m
    input_series:
      - series: nomad_attention_job{instance="a", namespace="shop", job="web", state="restarting"}
        values: _x10 1x2 stale
      - series: nomad_attention_job{instance="b", namespace="shop", job="web", state="failed"}
        values: _x13 1x60
    alert_rule_test:
      - { alertname: DroverJobNeedsAttention, eval_time: 14m }
      - alertname: DroverJobNeedsAttention
        eval_time: 15m
        exp_alerts:
          - exp_labels: { namespace: shop, job: web, severity: critical }
            exp_annotations:
              summary: Job web in shop needs attention; `drover job explain` says why.
  - interval: 1m
    input_series:
      - series: nomad_attention_job{namespace="shop", job="report/dispatch-1", parent_id="report"}
        values: _x10 1x60
    alert_rule_test:
      - { alertname: DroverRunsNeedAttention, eval_time: 14m }
      - alertname: DroverRunsNeedAttention
        eval_time: 15m
        exp_alerts:
          - exp_labels: { namespace: shop, parent_id: report, severity: warning }
            exp_annotations:
              summary: Runs of job report in shop need attention.
  - interval: 1m
    input_series:
      - series: nomad_attention_node{node="n1", state="down"}
        values: _x10 1x60
      - series: nomad_attention_node{node="n2", state="draining"}
        values: 1x70
    alert_rule_test:
      - { alertname: DroverNodeUnreachable, eval_time: 14m }
      - alertname: DroverNodeUnreachable
        eval_time: 15m
        exp_alerts:
          - exp_labels: { node: n1, severity: critical }
            exp_annotations:
              summary: Node n1 does not answer.
  - interval: 1m
    input_series:
      - series: nomad_attention_node{node="n1", state="ineligible"}
        values: _x10 1x60
    alert_rule_test:
      - { alertname: DroverNodeTakesNoWork, eval_time: 69m }
      - alertname: DroverNodeTakesNoWork
        eval_time: 70m
        exp_alerts:
          - exp_labels: { node: n1, severity: warning }
            exp_annotations:
              summary: Node n1 has taken no work for an hour.
  - interval: 1m
    input_series:
      - series: nomad_attention_volume{namespace="shop", volume="data"}
        values: _x10 1x60
    alert_rule_test:
      - { alertname: DroverVolumeWaits, eval_time: 14m }
      - alertname: DroverVolumeWaits
        eval_time: 15m
        exp_alerts:
          - exp_labels: { namespace: shop, volume: data, severity: critical }
            exp_annotations:
              summary: Volume data waits; `drover volume status` says why.
  # Another kind does not begin the five minutes again, and the host raises no second alert for the cluster.
  - interval: 1m
    input_series:
      - series: nomad_attention_host{namespace="shop", name="shop.example.com", kind="order failed"}
        values: _x10 1x2 stale
      - series: nomad_attention_host{namespace="shop", name="shop.example.com", kind="bad certificate"}
        values: _x13 1x60
      - series: nomad_attention_items{kind="host"}
        values: 0x9 1x60
    alert_rule_test:
      - { alertname: DroverHostNeedsAttention, eval_time: 14m }
      - alertname: DroverHostNeedsAttention
        eval_time: 15m
        exp_alerts:
          - exp_labels: { namespace: shop, name: shop.example.com, severity: critical }
            exp_annotations:
              summary: Host shop.example.com in shop needs attention; `drover ingress status` says why.
      - { alertname: DroverClusterNeedsAttention, eval_time: 20m }
  - interval: 1m
    input_series:
      - series: nomad_attention_items{kind="ingress"}
        values: 0x9 1x60
    alert_rule_test:
      - alertname: DroverClusterNeedsAttention
        eval_time: 15m
        exp_alerts:
          - exp_labels: { kind: ingress, severity: critical }
            exp_annotations:
              summary: Something is wrong with the ingress; `drover operator attention` says what.
  - interval: 1m
    input_series:
      - series: nomad_attention_items{kind="backup"}
        values: 0x9 1x60
      - series: nomad_attention_items{kind="job"}
        values: 1x70
    alert_rule_test:
      - { alertname: DroverClusterNeedsAttention, eval_time: 14m }
      - alertname: DroverClusterNeedsAttention
        eval_time: 15m
        exp_alerts:
          - exp_labels: { kind: backup, severity: critical }
            exp_annotations:
              summary: Something is wrong with the backup; `drover operator attention` says what.
  - interval: 1m
    input_series:
      - series: nomad_raft_is_leader
        values: 1x9 0x60
    alert_rule_test:
      - { alertname: DroverHasNoLeader, eval_time: 11m }
      - alertname: DroverHasNoLeader
        eval_time: 12m
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations:
              summary: No server that is scraped leads, so the other alerts are silent.
  - interval: 1m
    input_series:
      - series: nomad_raft_disk_full{instance="a"}
        values: 0x9 1x60
    alert_rule_test:
      - { alertname: DroverDiskFull, eval_time: 10m }
      - alertname: DroverDiskFull
        eval_time: 11m
        exp_alerts:
          - exp_labels: { instance: a, severity: critical }
            exp_annotations:
              summary: The disk of server a is full.
  - interval: 1m
    input_series:
      - series: nomad_held_seconds{namespace="shop", job="web"}
        values: 3001+60x70
    alert_rule_test:
      - { alertname: DroverVersionHeld, eval_time: 14m }
      - alertname: DroverVersionHeld
        eval_time: 15m
        exp_alerts:
          - exp_labels: { namespace: shop, job: web, severity: warning }
            exp_annotations:
              summary: Job web has waited for another job for an hour.
  - interval: 1m
    input_series:
      - series: nomad_queue_waiting{namespace="shop", job="report"}
        values: 20x9 21x60
      - series: nomad_queue_limit{namespace="shop", job="report"}
        values: 2x70
    alert_rule_test:
      - { alertname: DroverQueueLong, eval_time: 39m }
      - alertname: DroverQueueLong
        eval_time: 40m
        exp_alerts:
          - exp_labels: { namespace: shop, job: report, severity: warning }
            exp_annotations:
              summary: The queue of job report has over ten children for each that may run.
  - interval: 1m
    input_series:
      - series: nomad_quota_used{quota="q", dimension="memory"}
        values: 90x9 91x60
      - series: nomad_quota_limit{quota="q", dimension="memory"}
        values: 100x70
    alert_rule_test:
      - { alertname: DroverQuotaNearlyFull, eval_time: 24m }
      - alertname: DroverQuotaNearlyFull
        eval_time: 25m
        exp_alerts:
          - exp_labels: { quota: q, dimension: memory, severity: warning }
            exp_annotations:
              summary: Quota q has less than a tenth of its memory left.
  - interval: 1m
    input_series:
      - series: nomad_agent_tls_cert_expiration_seconds{instance="a"}
        values: 1210199-60x70
    alert_rule_test:
      - { alertname: DroverCertificateExpires, eval_time: 14m }
      - alertname: DroverCertificateExpires
        eval_time: 15m
        exp_alerts:
          - exp_labels: { instance: a, severity: warning }
            exp_annotations:
              summary: The certificate of a ends within 14 days.
  - interval: 1m
    input_series:
      - series: nomad_agent_tls_ca_expiration_seconds{instance="a"}
        values: 5184599-60x70
    alert_rule_test:
      - { alertname: DroverAuthorityExpires, eval_time: 14m }
      - alertname: DroverAuthorityExpires
        eval_time: 15m
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              summary: The certificate authority ends within 60 days.
  # An election leaves a gap, once while the alerts are pending and once while they fire.
  - interval: 30s
    input_series:
      - series: nomad_attention_node{instance="a", node="n1", state="ready", kind="clock is off"}
        values: _x20 1x3 stale _x13 1x60
      - series: nomad_attention_node{instance="b", node="n1", state="ready", kind="clock is off"}
        values: _x26 1x9 stale
      - series: nomad_attention_items{kind="job"}
        values: 0x19 1001x3 stale _ 1001x9 stale _ 1001x60
    alert_rule_test:
      - { alertname: DroverNodeIsImpaired, eval_time: 14m }
      - alertname: DroverNodeIsImpaired
        eval_time: 15m
        exp_alerts: &impaired
          - exp_labels: { node: n1, kind: clock is off, severity: critical }
            exp_annotations:
              summary: "Node n1 needs attention: clock is off."
      - { alertname: DroverNodeIsImpaired, eval_time: 18m, exp_alerts: *impaired }
      - { alertname: DroverNodeIsImpaired, eval_time: 20m, exp_alerts: *impaired }
      - alertname: DroverAlertsIncomplete
        eval_time: 18m
        exp_alerts:
          - exp_labels: { kind: job, severity: warning }
            exp_annotations:
              summary: Not every job that needs attention has a series.
  # The trouble ends after four minutes, and is listed for one more.
  - interval: 1m
    input_series:
      - series: nomad_attention_items{kind="servers"}
        values: 0x9 1x5 0x20
      - series: nomad_attention_job{namespace="shop", job="web"}
        values: _x10 1x5 stale
      - series: nomad_attention_node{node="n1", node_id="1", state="ready", kind="cannot write"}
        values: _x10 1x5 stale
      - series: nomad_attention_ending{kind="servers"}
        values: _x14 1x1 stale
      - series: nomad_attention_ending{namespace="shop", job="web"}
        values: _x14 1x1 stale
      - series: nomad_attention_ending{node="n1", node_id="1"}
        values: _x14 1x1 stale
      - series: nomad_raft_is_leader
        values: 1x30
    promql_expr_test:
      - { expr: count(ALERTS), eval_time: 13m, exp_samples: [{ value: 3 }] }
      - { expr: 'last_over_time(ALERTS{alertstate="firing"}[20m])', eval_time: 20m }
  - interval: 1m
    input_series:
      - series: nomad_attention_warning{subject="node", name="n1", kind="disk filling"}
        values: _x10 1x60
      - series: nomad_attention_node{node="n2", state="ready", kind="logs not shipped"}
        values: _x10 1x60
    alert_rule_test:
      - alertname: DroverWarning
        eval_time: 15m
        exp_alerts:
          - exp_labels: { subject: node, name: n1, kind: disk filling, severity: warning }
            exp_annotations: { summary: "Warning for node n1: disk filling." }
      - alertname: DroverNodeIsImpaired
        eval_time: 15m
        exp_alerts:
          - exp_labels: { node: n2, kind: logs not shipped, severity: critical }
            exp_annotations: { summary: "Node n2 needs attention: logs not shipped." }
  - interval: 1m
    input_series:
      - series: nomad_raft_is_leader{instance="s1"}
        values: 1x60
      - series: nomad_metrics_hidden_series{instance="s1"}
        values: _x30 7x30
      - series: nomad_metrics_hidden_series{instance="n1"}
        values: 5x60
    alert_rule_test:
      - { alertname: DroverMetricsNeedToken, eval_time: 29m }
      - alertname: DroverMetricsNeedToken
        eval_time: 50m
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              summary: Prometheus lacks a token that may read all jobs, volumes and quotas, so their alerts are silent.
