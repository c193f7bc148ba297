# Alert rules for the agents of one region. Name this file in `rule_files`, and scrape with `honor_labels: true`.
# Only the leader has most of these series, so the rules leave out which server it is. While no server has them, as in an
# election, the rules look back for two minutes. `nomad_attention_ending` marks trouble that is over, but still listed.
groups:
  - name: drover
    rules:
      - alert: DroverJobNeedsAttention
        expr: |
          max without (instance, host, state, stalled) (
            nomad_attention_job{parent_id="",state!="maintenance"}
            unless on (namespace, job) nomad_attention_ending
            or last_over_time(nomad_attention_job{parent_id="",state!="maintenance"}[2m])
            and on () absent(nomad_attention_items)
          )
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: Job {{ $labels.job }} in {{ $labels.namespace }} needs attention; `drover job explain` says why.
      - alert: DroverRunsNeedAttention
        expr: |
          count by (namespace, parent_id) (
            nomad_attention_job{parent_id!=""}
            unless on (namespace, job) nomad_attention_ending
            or last_over_time(nomad_attention_job{parent_id!=""}[2m])
            and on () absent(nomad_attention_items)
          )
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Runs of job {{ $labels.parent_id }} in {{ $labels.namespace }} need attention.
      - alert: DroverNodeUnreachable
        expr: |
          max by (node) (
            nomad_attention_node{state=~"down|disconnected",kind!="maintenance"}
            unless on (node_id) nomad_attention_ending
            or last_over_time(nomad_attention_node{state=~"down|disconnected",kind!="maintenance"}[2m])
            and on () absent(nomad_attention_items)
          )
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: Node {{ $labels.node }} does not answer.
      - alert: DroverNodeTakesNoWork
        expr: |
          max by (node) (
            nomad_attention_node{state!~"down|disconnected|ready"}
            unless on (node_id) nomad_attention_ending
            or last_over_time(nomad_attention_node{state!~"down|disconnected|ready"}[2m])
            and on () absent(nomad_attention_items)
          )
        for: 60m
        labels: { severity: warning }
        annotations:
          summary: Node {{ $labels.node }} has taken no work for an hour.
      - alert: DroverNodeIsImpaired
        expr: |
          max by (node, kind) (
            nomad_attention_node{kind=~"copied|cannot write|file damaged|network broken|link down|containers refused|volume missing|unknown|address changed|clock is off|logs not shipped"}
            unless on (node_id) nomad_attention_ending
            or last_over_time(nomad_attention_node{kind=~"copied|cannot write|file damaged|network broken|link down|containers refused|volume missing|unknown|address changed|clock is off|logs not shipped"}[2m])
            and on () absent(nomad_attention_items)
          )
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "Node {{ $labels.node }} needs attention: {{ $labels.kind }}."
      - alert: DroverAlertsIncomplete
        expr: |
          max by (kind) (
            nomad_attention_items
            or last_over_time(nomad_attention_items[2m])
            and on () absent(nomad_attention_items)
          ) > 1000
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Not every {{ $labels.kind }} that needs attention has a series.
      - alert: DroverVolumeWaits
        expr: |
          max by (namespace, volume) (
            nomad_attention_volume
            or last_over_time(nomad_attention_volume[2m])
            and on () absent(nomad_attention_items)
          )
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: Volume {{ $labels.volume }} waits; `drover volume status` says why.
      - alert: DroverHostNeedsAttention
        expr: |
          max by (namespace, name) (
            nomad_attention_host
            or last_over_time(nomad_attention_host[2m])
            and on () absent(nomad_attention_items)
          )
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: Host {{ $labels.name }} in {{ $labels.namespace }} needs attention; `drover ingress status` says why.
      - alert: DroverClusterNeedsAttention
        expr: |
          max by (kind) (
            nomad_attention_items{kind!~"job|node|volume|host"}
            unless on (kind) nomad_attention_ending
            or last_over_time(nomad_attention_items{kind!~"job|node|volume|host"}[2m])
            and on () absent(nomad_attention_items)
          ) > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: Something is wrong with the {{ $labels.kind }}; `drover operator attention` says what.
      - alert: DroverWarning
        expr: |
          max by (subject, name, kind) (
            nomad_attention_warning
            or last_over_time(nomad_attention_warning[2m])
            and on () absent(nomad_attention_items)
          )
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Warning for {{ $labels.subject }} {{ $labels.name }}: {{ $labels.kind }}."
      - alert: DroverHasNoLeader
        expr: absent(nomad_raft_is_leader == 1)
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: No server that is scraped leads, so the other alerts are silent.
      - alert: DroverMetricsNeedToken
        expr: max(nomad_metrics_hidden_series and on (instance) nomad_raft_is_leader == 1) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: Prometheus lacks a token that may read all jobs, volumes and quotas, so their alerts are silent.
      - alert: DroverDiskFull
        expr: max by (instance) (nomad_raft_disk_full) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: The disk of server {{ $labels.instance }} is full.
      - alert: DroverVersionHeld
        expr: |
          max by (namespace, job) (
            nomad_held_seconds
            or last_over_time(nomad_held_seconds[2m])
            and on () absent(nomad_attention_items)
          ) > 3600
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Job {{ $labels.job }} has waited for another job for an hour.
      - alert: DroverQueueLong
        expr: max by (namespace, job) (last_over_time(nomad_queue_waiting[2m]) / last_over_time(nomad_queue_limit[2m])) > 10
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: The queue of job {{ $labels.job }} has over ten children for each that may run.
      - alert: DroverQuotaNearlyFull
        expr: max by (quota, dimension, node_pool) (last_over_time(nomad_quota_used[2m]) / (last_over_time(nomad_quota_limit[2m]) > 0)) > 0.9
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: Quota {{ $labels.quota }} has less than a tenth of its {{ $labels.dimension }} left.
      - alert: DroverCertificateExpires
        expr: min by (instance) (nomad_agent_tls_cert_expiration_seconds) < 14 * 86400
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The certificate of {{ $labels.instance }} ends within 14 days.
      - alert: DroverAuthorityExpires
        expr: min(nomad_agent_tls_ca_expiration_seconds) < 60 * 86400
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The certificate authority ends within 60 days.
