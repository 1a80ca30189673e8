# Alerts for Prometheus: docs/reference/metrics.md says how to use them.

groups:
  - name: vlot
    rules:
      - alert: VlotAllNodesDown
        # A job is matched by its name, or by having had vlot nodes within the last day.
        expr: |
          max by (job) (up{job=~"vlot.*"}) == 0
          or (group by (job) (max_over_time(vlot_raft_term[1d])) unless group by (job) (vlot_raft_term))
        for: 30s
        labels: { severity: page }
        annotations:
          summary: "No node of {{ $labels.job }} answers."

      - alert: VlotShardDown
        expr: |
          (group by (job, shard) (max_over_time(vlot_raft_info[1d]) and on (job, instance) up == 0) unless group by (job, shard) (vlot_raft_info))
          and on (job) vlot_raft_info
        for: 30s
        labels: { severity: page }
        annotations:
          summary: "No node of shard {{ $labels.shard }} of {{ $labels.job }} answers."

      - alert: VlotNoLeader
        # The second line is for nodes that belong to no shard yet. The third leaves a shard to VlotWaitingForDataNode.
        expr: |
          (max by (job, shard) (vlot_raft_leader * on (job, instance) group_left (shard) vlot_raft_info) == 0
          or on (job) max by (job) (vlot_raft_leader) == 0)
          unless on (job, shard) (vlot_raft_info and on (job, instance) vlot_raft_awaited_nodes > 0)
        for: 10s
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.job }} cannot accept writes{{ with $labels.shard }} in shard {{ . }}{{ end }}: there is no leader."
          description: A majority of the nodes must be running and able to reach each other. `vlot status` shows which nodes are down.

      - alert: VlotWaitingForDataNode
        expr: group by (job, shard) (vlot_raft_info and on (job, instance) vlot_raft_awaited_nodes > 0)
        for: 10s
        labels: { severity: page }
        annotations:
          summary: "Shard {{ $labels.shard }} of {{ $labels.job }} serves nothing: no reachable data node has the current data."
          description: "`vlot doctor` names the node that must return. Start it with its data directory."

      - alert: VlotSlotsNotServed
        expr: min by (job) (redis_cluster_slots_assigned and on (job, instance) vlot_raft_has_leader == 1 unless on (job, instance) vlot_raft_witness == 1) < 16384
        for: 1m
        labels: { severity: page }
        annotations:
          summary: "Some slots of {{ $labels.job }} have no owner, so commands with their keys fail."
          description: "`vlot doctor` names the slots."

      - alert: VlotHalted
        expr: vlot_raft_halted == 1
        for: 30s
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.instance }} has halted at a command that crashed it twice, or that needs a corrupt value."
          description: "`vlot doctor` names the command, and `vlot skip` skips it."

      - alert: VlotNodeCannotServe
        # Nodes that wait for a data node are stalled, and have an alert of their own.
        expr: |
          vlot_raft_problem{problem!="wrong-clock"} == 1
          unless (vlot_raft_problem{problem="stalled"} and on (job, instance) vlot_raft_awaited_nodes > 0)
        for: 1m
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.instance }} reports the problem {{ $labels.problem }}."
          description: "`vlot doctor` names the cause and the remedy."

      - alert: VlotWrongClock
        expr: vlot_raft_problem{problem="wrong-clock"} == 1
        for: 10m
        labels: { severity: ticket }
        annotations:
          summary: "The clock of {{ $labels.instance }} is not set, or differs from those of the other nodes."
          description: "Synchronize the clock with NTP."

      - alert: VlotCorruptValues
        expr: vlot_tier_corrupt_keys > 0
        for: 1m
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.instance }} has {{ $value }} keys with corrupt values, and commands that need them fail."
          description: "`vlot doctor` names the keys. Delete or overwrite them, or restore them with `vlot restore --keys --replace`."

      - alert: VlotNodeDown
        expr: up == 0 and on (job) group(vlot_raft_term) by (job)
        for: 1m
        labels: { severity: ticket }
        annotations:
          summary: "{{ $labels.instance }} does not answer."
          description: The cluster continues while a majority is running. See the node's log for why it stopped.

      - alert: VlotMajorityAtRisk
        # Each leader reports on its own shard. Spares and other non-voting members do not count.
        expr: |
          sum by (job, instance) (vlot_raft_peer_connected unless vlot_raft_peer_voting == 0) <= on (job, instance) floor(vlot_raft_voting_nodes / 2)
          and on (job, instance) vlot_raft_leader == 1
          and on (job, instance) vlot_raft_voting_nodes > 2
        for: 5m
        labels: { severity: page }
        annotations:
          summary: "The shard that {{ $labels.instance }} leads cannot tolerate another failure: if one more node stops, writes fail."

      - alert: VlotOneCurrentCopy
        expr: vlot_raft_current_copies == 1 and on (job, instance) vlot_raft_voting_nodes > 1
        for: 5m
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.instance }} has the only current copy of its shard's data: if it fails, reads and writes stop."
          description: "`vlot doctor` names the data nodes that are down or behind."

      - alert: VlotDiskFull
        expr: vlot_raft_disk_full == 1
        labels: { severity: page }
        annotations:
          summary: "The disk of {{ $labels.instance }} is full: the node cannot append to its log."
          description: Free disk space; the node resumes automatically.

      - alert: VlotGrowthRefused
        expr: vlot_raft_disk_refuses_growth == 1
        labels: { severity: page }
        annotations:
          summary: "The shard that {{ $labels.instance }} leads refuses commands that add data, because disks are nearly full."
          description: Delete keys or free disk space; writes resume automatically. vlot doctor names the nodes and the amounts.

      - alert: VlotOutOfMemory
        expr: vlot_raft_memory_nearly_full == 1
        labels: { severity: page }
        annotations:
          summary: "The machine or cgroup of {{ $labels.instance }} has no memory for more data."
          description: Commands that add data get OOM once that is so on the leader or a majority. Delete keys or add memory; writes resume automatically.

      - alert: VlotDiskNearlyFull
        expr: vlot_raft_disk_nearly_full == 1
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: "The disk of {{ $labels.instance }} has no space for more data."
          description: Delete keys, or free at least vlot_raft_disk_missing_bytes on that node.

      - alert: VlotSlowDisk
        expr: histogram_quantile(0.9, sum by (job, instance, le) (rate(vlot_raft_sync_seconds_bucket[5m]))) > 0.05
        for: 10m
        labels: { severity: ticket }
        annotations:
          summary: "The 90th percentile of log sync time is {{ $value | humanizeDuration }} on {{ $labels.instance }}."
          description: Every write waits for the disks of a majority.

      - alert: VlotFollowerBehind
        expr: vlot_raft_peer_lag_entries > 10000
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: "{{ $labels.address }} is {{ $value }} log entries behind and is not catching up."

      - alert: VlotManyElections
        expr: max by (job) (increase(vlot_raft_leader_changes_total[15m])) > 5
        labels: { severity: ticket }
        annotations:
          summary: "{{ $labels.job }} has had {{ $value }} elections in 15 minutes."
          description: Check for packet loss between the nodes, and for nodes that are short of CPU time.

      - alert: VlotMemoryNearlyFull
        # A cache that evicts any key is meant to be full.
        expr: |
          redis_memory_used_bytes > 0.9 * (redis_memory_max_bytes > 0)
          unless on (job, instance) redis_instance_info{maxmemory_policy=~"allkeys-.*"}
          unless on (job, instance) vlot_raft_witness == 1
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: "{{ $labels.instance }} has used 90% of maxmemory."

      - alert: VlotSnapshotFails
        expr: redis_rdb_last_bgsave_status == 0
        for: 15m
        labels: { severity: ticket }
        annotations:
          summary: "{{ $labels.instance }} cannot write a snapshot, so its log cannot be compacted."

      - alert: VlotArchiveBehind
        # A working archive is up to two intervals behind.
        expr: vlot_archive_lag_seconds > 2 * vlot_archive_interval_seconds + 60
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: "The archive of the shard that {{ $labels.instance }} leads is {{ $value | humanizeDuration }} behind."
          description: Newer writes cannot be restored. Check the store and the network to it.

      - alert: VlotArchiveFailing
        # Followers count too: archiving would fail after a failover.
        expr: vlot_archive_failing == 1
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: "{{ $labels.instance }} cannot read or write the archive."
          description: "`vlot doctor` shows the error. Writes are not affected."

      - alert: VlotArchiveGap
        expr: increase(vlot_archive_gaps_total[1h]) > 0
        labels: { severity: ticket }
        annotations:
          summary: "{{ $labels.instance }} has recorded a gap in the archive: times within it cannot be restored."
          description: "`vlot archive list` shows the gap. To survive a longer outage of the store, raise archive-backlog-size."

      - alert: VlotTransactionUnresolved
        expr: vlot_cross_shard_oldest_seconds > 30
        labels: { severity: page }
        annotations:
          summary: "A cross-shard transaction has held its locks on {{ $labels.instance }} for {{ $value | humanizeDuration }}."
          description: "`vlot doctor` names the shard that has to decide it."

      - alert: VlotGatewayErrors
        # A refused command is an error, but not a command. So this also holds when a gateway refuses everything.
        expr: |
          sum by (job, gateway) (rate(vlot_gateways_each_errors_total[5m])) > 0.1
          > 0.02 * sum by (job, gateway) (rate(vlot_gateways_each_commands_total[5m]))
        for: 10m
        labels: { severity: ticket }
        annotations:
          summary: "More than 2% of the commands through the gateway {{ $labels.gateway }} fail."
          description: "The dashboard shows the error codes, and `vlot top` the clients."

      - alert: VlotGatewayClientsSlow
        expr: histogram_quantile(0.99, sum by (job, le) (rate(vlot_gateways_latency_seconds_bucket[5m]))) > 0.5
        for: 10m
        labels: { severity: ticket }
        annotations:
          summary: "The 99th percentile of the latency through the gateways of {{ $labels.job }} is {{ $value | humanizeDuration }}."
          description: "`vlot top` shows the latency of each gateway, the slowest commands, and the busiest keys and clients."

      - alert: VlotGatewayRefusesClients
        expr: sum by (job) (increase(vlot_gateways_rejected_connections_total[5m])) > 0
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: "A gateway of {{ $labels.job }} refuses connections."
          description: "`vlot status` shows the clients of each gateway. Raise its maxclients, or find the application that leaks connections."

      - alert: VlotCertificateExpires
        expr: vlot_certificate_expires_in_seconds < 14 * 86400
        labels: { severity: ticket }
        annotations:
          summary: "The certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}."
