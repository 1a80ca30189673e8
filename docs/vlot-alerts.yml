# Alerts for Prometheus: docs/monitoring.md says how to use them.

groups:
  - name: vlot
    rules:
      - alert: VlotNoLeader
        expr: max by (job) (vlot_raft_leader) == 0
        for: 10s
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.job }} takes no writes: there is no leader."
          description: A majority of the nodes has to run and reach each other. `vlot status` says which do not.

      - alert: VlotHalted
        expr: vlot_raft_halted == 1
        for: 30s
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.instance }} has halted at a command that crashed it twice."
          description: "`vlot doctor` names the command, and `vlot skip` skips it."

      - alert: VlotNodeDown
        expr: up == 0 and on (job) group(vlot_raft_term) by (job)
        for: 1m
        labels: { severity: ticket }
        annotations:
          summary: "{{ $labels.instance }} does not answer."
          description: The cluster goes on while a majority runs. Its log says why it has stopped.

      - alert: VlotMajorityAtRisk
        expr: (sum by (job) (vlot_raft_peer_connected * on (instance, job) group_left () (vlot_raft_leader == 1)) + 1) <= on (job) floor(max by (job) (vlot_raft_voting_nodes) / 2) + 1 and on (job) max by (job) (vlot_raft_voting_nodes) > 2
        for: 5m
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.job }} has a majority left and no node to spare: one more that stops, stops the writes."

      - alert: VlotDiskFull
        expr: vlot_raft_disk_full == 1
        labels: { severity: page }
        annotations:
          summary: "The disk of {{ $labels.instance }} is full: its log takes no commands."
          description: Free space, and it goes on by itself.

      - alert: VlotSlowDisk
        expr: histogram_quantile(0.9, sum by (instance, le) (rate(vlot_raft_sync_seconds_bucket[5m]))) > 0.05
        for: 10m
        labels: { severity: ticket }
        annotations:
          summary: "Nine in ten syncs of the log take up to {{ $value | humanizeDuration }} on {{ $labels.instance }}."
          description: Every write waits for the disks of a majority.

      - alert: VlotFollowerBehind
        expr: vlot_raft_peer_lag_entries > 10000
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: "{{ $labels.address }} lacks {{ $value }} entries of the log and does not catch up."

      - alert: VlotManyElections
        expr: max by (job) (increase(vlot_raft_leader_changes_total[15m])) > 5
        labels: { severity: ticket }
        annotations:
          summary: "{{ $labels.job }} has elected {{ $value }} times in a quarter of an hour."
          description: A network that loses messages, or machines without processor time, do that.

      - alert: VlotMemoryNearlyFull
        expr: redis_memory_used_bytes > 0.9 * (redis_memory_max_bytes > 0)
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: "{{ $labels.instance }} has used nine tenths of maxmemory."

      - alert: VlotSnapshotFails
        expr: redis_rdb_last_bgsave_status == 0
        for: 15m
        labels: { severity: ticket }
        annotations:
          summary: "{{ $labels.instance }} cannot make a snapshot, so its log grows."

      - alert: VlotCertificateExpires
        expr: vlot_certificate_expires_in_seconds < 14 * 86400
        labels: { severity: ticket }
        annotations:
          summary: "The certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}."
