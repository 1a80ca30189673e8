// The sections of INFO that are vlot's own, with a description of each field. See described-fields.ts.

import type { DescribedSection } from "./described-fields.ts";

export const vlotSections = [
  {
    name: "search",
    about: "This section exists while there is an index.",
    fields: [
      [
        "The indexes, and their [memory](search.md#memory).",
        "search_number_of_indexes search_used_memory_indexes",
      ],
      [
        "The indexes that are being built, and the changed keys that are not indexed yet.",
        "search_indexes_building search_keys_to_index",
      ],
      ["Documents that could not be indexed.", "search_errors_indexing_failures"],
      [
        "The number and the names of the suspended indexes.",
        "search_indexes_suspended search_suspended_names",
      ],
    ],
  },
  {
    name: "tier",
    about:
      "This section exists on a node that has had a [tier](memory.md#data-larger-than-memory) since its start. `CONFIG RESETSTAT` resets its counts.",
    fields: [
      ["The option `tier-memory`.", "tier_memory"],
      [
        "What counts towards that option. Pages count with their size, and values on the heap with 1.5 times their size.",
        "tier_hot_bytes",
      ],
      [
        "The whole values and the pages that are only on disk, and the memory that they would take.",
        "tier_cold_values tier_cold_pages tier_cold_bytes",
      ],
      [
        "The [resident data](memory.md#resident-data), and their limit.",
        "tier_resident_bytes tier_max_resident",
      ],
      [
        "The five keys with the most resident data, as `bytes=…,key=…`, without the factor of 1.5.",
        "tier_resident_key_<n>",
      ],
      [
        "The size of the files, and the part that no key refers to. Compaction begins at 0.7 dead bytes for each live byte.",
        "tier_file_bytes tier_dead_bytes",
      ],
      ["The size of further files that only the checkpoint needs.", "tier_retained_bytes"],
      [
        "What the [scrub](repair.md#corrupt-values-in-the-tier) has read, and the values or pages in use that it has found corrupt.",
        "tier_scrubbed_bytes tier_corrupt_pages",
      ],
      [
        "The [keys that cannot be read](repair.md#keys-that-stay-corrupt), how many of them are lost on all members, and the first 100 names.",
        "tier_corrupt_keys tier_lost_keys tier_corrupt_key_<n>",
      ],
      [
        "Uses of keys that needed no value from the disk, those that did, and the share of the first.",
        "tier_hits tier_misses tier_hit_rate",
      ],
      ["Disk reads for commands, and their time.", "tier_reads tier_read_usec tier_usec_per_read"],
      ["Those reads that were not prefetched.", "tier_blocking_reads"],
      ["Disk reads for snapshots, indexes and migrations.", "tier_scan_reads"],
      ["Bytes written to the files, including those of compaction.", "tier_written_bytes"],
      ["The system's error code while the files cannot be written.", "tier_write_error"],
    ],
  },
  {
    name: "archive",
    about:
      "A plain `INFO` has this section if `archive-url` is set. A node reports on its own shard, and a follower updates its figures about once a minute.",
    fields: [
      ["1 if `archive-url` is set. Otherwise it is 0, and the only field.", "archive_enabled"],
      [
        "`archiving` on the leader, `standby` on a follower, `idle` before the cluster has data, or `failing`.",
        "archive_state",
      ],
      ["The option `archive-interval`.", "archive_interval_ms"],
      ["The newest log entry that can be restored.", "archive_restorable_index"],
      [
        "Unix seconds, or 0 while unknown. The newest time does not advance without writes, so alert on the lag instead.",
        "archive_oldest_restorable_time archive_newest_restorable_time",
      ],
      [
        "The applied entries that cannot be restored yet, and the age of the oldest. They are 0 on a follower.",
        "archive_lag_entries archive_lag_ms",
      ],
      ["The [gaps](archive.md#when-the-store-is-down) that this node has recorded.", "archive_gaps"],
      ["What this node has uploaded.", "archive_uploaded_objects archive_uploaded_bytes"],
      ["Failed attempts to read or write the archive.", "archive_failures"],
      ["The id of the key with which this node encrypts; zeros without one.", "archive_key_id"],
      ["The error while the state is `failing`.", "archive_last_error"],
    ],
  },
  {
    name: "crossshard",
    about: "This section exists once there are several shards.",
    fields: [
      [
        "The [cross-shard commands](cross-shard.md) that this node has coordinated, and their time, without the time for which they were blocked.",
        "cross_shard_commands cross_shard_commands_usec",
      ],
      ["Reads that needed no locks, and two-phase commits.", "cross_shard_reads cross_shard_commits"],
      [
        "Attempts that were repeated, because a script needed more keys, keys changed during a read, a slot migrated, or a leader changed.",
        "cross_shard_retries",
      ],
      [
        "How often this leader has held a command back for a lock, and for how long at least one was held.",
        "cross_shard_lock_waits cross_shard_lock_wait_usec",
      ],
      ["Transactions that hold locks in this shard.", "cross_shard_prepared"],
      [
        "Commits that this shard has decided, and that another shard may not have finished.",
        "cross_shard_decisions",
      ],
      [
        "The transaction that has held its locks for longest, and the shard that decides it.",
        "cross_shard_oldest_usec cross_shard_oldest_id cross_shard_oldest_home",
      ],
    ],
  },
  {
    name: "raft_version",
    about:
      "`INFO raft` returns this section and the next six. `RAFT.INFO` returns most of their fields without the prefix `raft_`.",
    fields: [["The version and the commit of vlot.", "raft_version raft_git_sha1"]],
  },
  {
    name: "raft_general",
    fields: [
      ["The id of the cluster, or of the shard if there are several.", "raft_dbid"],
      [
        "The ids of this node, of its leader and of the node that got its vote; -1 for no leader or vote.",
        "raft_node_id raft_leader_id raft_voted_for",
      ],
      [
        "On a follower, while a long command blocks the leader: for how many `ms`, and the `command` and its `user`. Both are empty for other work.",
        "raft_leader_busy",
      ],
      [
        "`up` for a working member; otherwise `uninitialized`, `joining`, `loading`, [`replacing`](repair.md#corrupt-files) or [`diverged`](repair.md#a-restored-disk).",
        "raft_state",
      ],
      ["`leader`, `follower` or a candidate, also in standalone mode.", "raft_role"],
      [
        "Whether the node votes, is a [spare](membership.md#replace-nodes-automatically), and is a [witness](witnesses.md).",
        "raft_is_voting raft_is_spare raft_is_witness",
      ],
      ["`no` on a [non-voting replica](sites.md#non-voting-replicas).", "raft_is_promotable"],
      ["The option `leader-priority`.", "raft_leader_priority"],
      [
        "The Raft term, and the successful elections that this node has seen.",
        "raft_current_term raft_leader_changes",
      ],
      [
        "The highest [feature level](upgrades.md#feature-levels) of this node, and the level in force.",
        "raft_feature_level raft_cluster_feature_level",
      ],
      [
        "`yes` if `vlot restart --hold` or this node's `max-feature-level` holds the level.",
        "raft_feature_level_held",
      ],
      [
        "On a leader: the other shards that lack its newest [users and functions](sharding.md#users-and-functions).",
        "raft_outdated_shards",
      ],
      ["On a node that looks for its cluster: what it is waiting for.", "raft_join_status"],
      [
        "On such a node that [has left a cluster](membership.md#start-a-removed-node-again): its old id, and the members that it last knew.",
        "raft_former_node_id raft_former_peers",
      ],
      [
        "The size, the reason and the path of each [folder of an earlier node](membership.md#folders-of-earlier-nodes).",
        "raft_kept_dir<n>",
      ],
      ["`yes` while the node has [halted](halted-nodes.md).", "raft_halted"],
      [
        "The log entry and the command in it at which the node has halted. Position 0 stands for a value in its snapshot.",
        "raft_halted_index raft_halted_position",
      ],
      [
        "That command's name, first key, database and user.",
        "raft_halted_command raft_halted_key raft_halted_db raft_halted_user",
      ],
      ["The key, if the command needs [a corrupt value](repair.md#lost-keys).", "raft_halted_corrupt_key"],
      [
        "The [problems](monitoring.md#problems) that the node has found, separated by commas.",
        "raft_problems",
      ],
      ["With the problem `stalled`: the time since the node last applied an entry.", "raft_stalled_ms"],
      ["The difference between this node's clock and the majority's.", "raft_clock_skew_ms"],
      [
        "How far the [cluster's time](virtual-machines.md#clocks) is ahead of a majority of the clocks.",
        "raft_time_ahead_ms",
      ],
      ["With the problem `address-taken`: that address.", "raft_taken_address"],
      ["The address that the node announces, while its machine no longer has it.", "raft_vanished_address"],
      ["With the problem `bootstrapping`: the option `bootstrap-expect`.", "raft_expected_voters"],
      ["Why a node has recently not been allowed to join.", "raft_refused_join"],
      [
        "On a new member that no leader has reached yet: the address that it announces.",
        "raft_announced_address",
      ],
      ["An index that was committed, although no candidate has it.", "raft_missing_index"],
      [
        "On a node that has diverged: the number of lost commands, their first index, and the folder that has them.",
        "raft_lost_writes raft_lost_writes_dir",
      ],
      ["A member of another cluster that expects one of its nodes at this address.", "raft_foreign_call"],
      [
        "The members, the voters, and the witnesses among the voters.",
        "raft_num_nodes raft_num_voting_nodes raft_num_witnesses",
      ],
      [
        "On the leader: the voters with data, itself included, that answer and are at most two election timeouts behind.",
        "raft_current_copies",
      ],
      [
        "The data nodes of which one [must return](witnesses.md#while-a-data-node-is-away), because the witness has dropped entries.",
        "raft_awaited_nodes",
      ],
      [
        "On the leader: the witnesses that have not kept up with the writes of the last minute.",
        "raft_slow_witnesses",
      ],
      [
        "On a witness: the data nodes that lack entries which it has dropped. It does not know of a node that has been away since before its own start.",
        "raft_dropped_for_nodes",
      ],
      [
        "Each other member: its `id`, `addr` and `port`, the `state` of the link, and whether it is `voting`. Where they apply, also `tls_port`, `promotable=no`, `spare`, `witness`, `priority`, `full` (its disk), `large_packets=lost`, `lost_secs` (since the link was lost), `calls_from` (its host, while only it has a link) and `mismatch`.",
        "raft_node<n>",
      ],
    ],
  },
  {
    name: "raft_leaders",
    fields: [
      ["The last leaders, the newest first: `id`, `term`, and `since` in Unix seconds.", "raft_leader<n>"],
    ],
  },
  {
    name: "raft_log",
    fields: [
      ["The entries in the log, and the size of its files.", "raft_log_entries raft_file_size"],
      [
        "The newest entry that this node has, knows to be committed, and has applied.",
        "raft_current_index raft_commit_index raft_last_applied_index",
      ],
      [
        "`yes` if this node's disk has [no space for more data](memory.md#a-full-disk).",
        "raft_disk_nearly_full",
      ],
      ["`yes` if this node leads, and refuses commands that add data.", "raft_disk_refuses_growth"],
      ["`yes` if this node takes no entries at all.", "raft_disk_full"],
      ["The space to free on this node.", "raft_disk_missing_bytes"],
      ["The size of the file `reserve`.", "raft_disk_reserve_bytes"],
      ["`yes` while the option `oom-protection` limits the data on this node.", "raft_memory_protected"],
      ["`yes` if this node's machine or cgroup has no memory for more data.", "raft_memory_nearly_full"],
      [
        "`yes` if this node leads, and refuses commands that add data for lack of memory.",
        "raft_memory_refuses_growth",
      ],
      ["The memory that is left for more data; negative if the node lacks some.", "raft_memory_left_bytes"],
      [
        "The bytes and the entries of the log that are held in memory.",
        "raft_cache_memory_size raft_cache_entries",
      ],
      ["Entries that are under way for clients of this node.", "raft_client_attached_entries"],
      [
        "The syncs of the log, and their time.",
        "raft_fsync_count raft_fsync_max_microseconds raft_fsync_avg_microseconds",
        "raft_fsync_total_microseconds",
      ],
      [
        "If the last sync took more than 100 ms: its duration, and the number of consecutive slow syncs.",
        "raft_slow_fsyncs",
      ],
      [
        "On the leader: the last [slow write](monitoring.md#slow-writes), with the `node` that it waited for, and the causes in milliseconds.",
        "raft_last_long_wait",
      ],
    ],
  },
  {
    name: "raft_snapshot",
    fields: [
      [
        "The newest snapshot: its file, its last entry, its size, and the time that writing it took.",
        "raft_snapshot_filename raft_snapshot_last_idx raft_snapshot_last_term raft_snapshot_size",
        "raft_snapshot_time_secs",
      ],
      [
        "The snapshots that this node has written, and has received.",
        "raft_snapshots_created raft_snapshots_received",
      ],
      [
        "Those received snapshots that came as a [difference](memory.md#how-much-disk).",
        "raft_differences_received",
      ],
      [
        "Whether a snapshot is being written, and its last entry.",
        "raft_snapshot_in_progress raft_snapshot_in_progress_last_idx raft_snapshot_in_progress_last_term",
      ],
    ],
  },
  {
    name: "raft_clients",
    fields: [
      [
        "The commands that this node has forwarded to a leader, and those that wait for a reply.",
        "raft_proxy_reqs raft_proxy_outstanding_reqs",
      ],
      ["Reads that this node has answered as a follower.", "raft_proxy_answered_reads"],
      [
        "Commands that could not be forwarded, and forwarded commands that got no reply.",
        "raft_proxy_failed_reqs raft_proxy_failed_responses",
      ],
    ],
  },
  {
    name: "raft_stats",
    fields: [
      [
        "The AppendEntries messages that the node has received, those with entries, and the InstallSnapshot messages.",
        "raft_appendreq_received raft_appendreq_with_entry_received raft_snapshotreq_received",
      ],
      ["How often the node has interrupted applying, to let other work run.", "raft_exec_throttled"],
      ["Always 0, for tools that were written for RedisRaft.", "raft_num_sessions"],
    ],
  },
  {
    name: "raft_machine",
    about: "`INFO everything` has this section. A figure that the system does not report is left out.",
    fields: [
      ["The number of processors, and the limit on open files.", "machine_processors machine_open_files_max"],
      ["The setting of transparent huge pages.", "machine_huge_pages"],
      [
        "The size and the free space of the volume of `dir`.",
        "machine_disk_total_bytes machine_disk_free_bytes",
      ],
      [
        "The smallest memory limit of the node's cgroup and its ancestors, including `memory.high`.",
        "machine_memory_limit_bytes",
      ],
    ],
  },
  {
    name: "gateways",
    about: "A node returns this section only if it is named.",
    fields: [
      ["The [gateways](gateway.md) that have a link to this node.", "connected_gateways"],
      [
        "Each gateway: its `id`, which is the same on all nodes; its `addr`, `version`, `user` and `clients`; the member that relays the link (`via`, or 0); `connected_seconds`; and the id of its `token`. The one node to which it [reports](monitoring.md#the-clients-of-gateways) adds its `commands` and `errors` since that link opened, and for about the last second `ops_per_sec`, `errors_per_sec`, the mean `latency_usec`, and the upper bound `latency_p99_usec`.",
        "gateway<n>",
      ],
      [
        "The `host` and `user` of each gateway whose login was refused within the last minute.",
        "refused_gateway<n>",
      ],
    ],
  },
  {
    name: "gateway_clients",
    about:
      "A node returns this section only if it is named. It has what gateways have [reported](monitoring.md#the-clients-of-gateways) to this node since its start or `CONFIG RESETSTAT`, so add up all nodes.",
    fields: [
      [
        "Connections that gateways have accepted, and refused.",
        "gateways_connections_received gateways_rejected_connections",
      ],
      [
        "The commands of their clients, without those that a node counts itself, and all errors.",
        "gateways_commands_processed gateways_error_replies",
      ],
      [
        "The latency of those commands: its sum, and how many took at most each number of microseconds.",
        "gateways_latency_usec gateways_latency_buckets",
      ],
      [
        "Each command's `calls` and execution time, and the `count` of each error code, without what a node counts itself.",
        "gateways_cmdstat_<name> gateways_errorstat_<name>",
      ],
    ],
  },
  {
    name: "gateway",
    about: "Only a gateway has this section.",
    fields: [
      ["1 while the gateway has a link to the leader of every shard with slots.", "gateway_ready"],
      ["The shards that it knows, and its open links.", "gateway_shards gateway_links"],
      ["Leaders that it reaches only through another node.", "gateway_relayed_leaders"],
      [
        "The commands that it has sent to a leader, and those that wait for a reply.",
        "gateway_forwarded_commands gateway_open_commands",
      ],
      [
        "Commands whose outcome no node could tell. This includes the gateway's own calls, which it repeats.",
        "gateway_unknown_outcomes",
      ],
      ["The resident size of the process.", "gateway_memory_rss"],
      [
        "Each shard: its `id`, its `leader`, the `links` to it, and whether it is the gateway's `home`.",
        "gateway_shard<n>",
      ],
    ],
  },
  {
    name: "workload_history",
    about:
      "A node returns this section only if it is named. It keeps the figures in memory, for the console's charts.",
    fields: [
      [
        "The node's counts of commands and syncs, and those that gateways have reported to it, at that Unix time, every ten seconds of the last hour.",
        "at_<n>",
      ],
    ],
  },
] as const satisfies readonly DescribedSection[];
