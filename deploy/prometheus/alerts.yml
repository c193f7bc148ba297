# Alert rules for the agents of one region. Name this file in `rule_files`, and scrape with `honor_labels: true`.
# Only the leader has most of these series, so the rules leave out which server it is, and last through an election.
groups:
  - name: drover
    rules:
      - alert: DroverJobNeedsAttention
        expr: max without (instance, host, state, stalled) (nomad_attention_job{parent_id=""})
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: Job {{ $labels.job }} in {{ $labels.namespace }} needs attention; `drover job explain` says why.
      - alert: DroverRunsNeedAttention
        expr: count by (namespace, parent_id) (nomad_attention_job{parent_id!=""})
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Runs of job {{ $labels.parent_id }} in {{ $labels.namespace }} need attention.
      - alert: DroverNodeUnreachable
        expr: max by (node) (nomad_attention_node{state=~"down|disconnected"})
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: Node {{ $labels.node }} does not answer.
      - alert: DroverNodeTakesNoWork
        expr: max by (node) (nomad_attention_node{state!~"down|disconnected"})
        for: 60m
        labels: { severity: warning }
        annotations:
          summary: Node {{ $labels.node }} has taken no work for an hour.
      - alert: DroverVolumeWaits
        expr: max by (namespace, volume) (nomad_attention_volume)
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: Volume {{ $labels.volume }} waits; `drover volume status` says why.
      - alert: DroverClusterNeedsAttention
        expr: max by (kind) (nomad_attention_items{kind!~"job|node|volume"}) > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: The web interface has a warning about the {{ $labels.kind }}.
      - alert: DroverHasNoLeader
        expr: absent(nomad_raft_is_leader == 1)
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: No server that is scraped leads, so the other alerts are silent.
      - alert: DroverDiskFull
        expr: max by (instance) (nomad_raft_disk_full) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: The disk of server {{ $labels.instance }} is full.
      - alert: DroverVersionHeld
        expr: max by (namespace, job) (nomad_held_seconds) > 3600
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Job {{ $labels.job }} has waited for another job for an hour.
      - alert: DroverQueueLong
        expr: max by (namespace, job) (nomad_queue_waiting / nomad_queue_limit) > 10
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: The queue of job {{ $labels.job }} has over ten children for each that may run.
      - alert: DroverQuotaNearlyFull
        expr: max by (quota, dimension, node_pool) (nomad_quota_used / (nomad_quota_limit > 0)) > 0.9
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
