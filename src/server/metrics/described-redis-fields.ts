// The sections of INFO that Redis has too, with a description of each field. See described-fields.ts.

import type { DescribedSection } from "./described-fields.ts";

const asInRedis = "As in Redis.";
const constant = "Constant, for tools that expect the field.";

export const redisSections = [
  {
    name: "server",
    fields: [
      ["Always 7.4.0, because clients check it before they use that version's commands.", "redis_version"],
      [
        "`standalone` in [standalone mode](clients.md#standalone-mode) and with `cluster-enabled no`; otherwise `cluster`.",
        "redis_mode",
      ],
      ["The version of vlot.", "vlot_version"],
      ["The version of the JavaScript runtime.", "bun_version"],
      ["`yes` if a new connection has to log in.", "password_required"],
      [
        "`yes` if the cluster's [passwords](security.md#passwords) for `default` override this node's `requirepass`.",
        "requirepass_ignored",
      ],
      [
        "The ids of the node's [tokens](security.md#the-token), if it has any. An id is no secret.",
        "cluster_token_ids",
      ],
      [
        "`no` while the node also has a `cluster-password`, and so accepts links without the token.",
        "cluster_token_required",
      ],
      ["The time until the node's certificate expires, if it has one.", "tls_server_cert_expires_in_seconds"],
      [
        "Why the node has refused [a new certificate](security.md#renew-a-certificate), if it has.",
        "tls_reload_error",
      ],
      [
        asInRedis,
        "os arch_bits multiplexing_api process_id process_supervised run_id tcp_port server_time_usec",
        "uptime_in_seconds uptime_in_days lru_clock executable config_file listener<n>",
      ],
      [constant, "redis_git_sha1 redis_git_dirty io_threads_active"],
    ],
  },
  {
    name: "clients",
    about: "The figures cover the clients of this node.",
    fields: [
      ["Connections from other nodes.", "cluster_connections"],
      ["Blocked clients that have a timeout, except those in `WAIT`.", "clients_in_timeout_table"],
      [
        asInRedis,
        "connected_clients maxclients client_recent_max_input_buffer client_recent_max_output_buffer",
        "blocked_clients tracking_clients total_blocking_keys total_blocking_keys_on_nokey",
      ],
    ],
  },
  {
    name: "memory",
    fields: [
      [
        "[The size of the data](memory.md#the-size-of-the-data), which `maxmemory` limits. All nodes of a shard have the same figure.",
        "used_memory",
      ],
      ["The memory in use, with buffers, the script engine and garbage.", "used_memory_process"],
      ["The resident size of the process, with the mapped pages of the log.", "used_memory_rss"],
      ["What `used_memory` counts for empty databases.", "used_memory_overhead used_memory_startup"],
      ["`used_memory` minus `used_memory_overhead`.", "used_memory_dataset"],
      [
        "The buffers of clients. They are a part of `used_memory_process`, and `maxmemory-clients` limits them.",
        "mem_clients_normal",
      ],
      [
        "They compare `used_memory_rss` with `used_memory_process`.",
        "mem_fragmentation_ratio mem_fragmentation_bytes",
      ],
      [
        "The compiled scripts and functions, which share one engine.",
        "used_memory_lua used_memory_vm_eval used_memory_vm_total",
      ],
      [
        "The same figures with a unit.",
        "used_memory_human used_memory_rss_human used_memory_peak_human used_memory_process_human",
        "total_system_memory_human maxmemory_human used_memory_lua_human used_memory_vm_total_human",
        "used_memory_scripts_human",
      ],
      [
        asInRedis,
        "used_memory_peak used_memory_peak_perc used_memory_dataset_perc total_system_memory maxmemory",
        "maxmemory_policy used_memory_scripts_eval number_of_cached_scripts number_of_functions",
        "number_of_libraries used_memory_functions used_memory_scripts",
      ],
      [
        constant,
        "mem_not_counted_for_evict mem_replication_backlog mem_total_replication_buffers",
        "mem_clients_slaves mem_aof_buffer active_defrag_running lazyfree_pending_objects",
        "lazyfreed_objects used_memory_vm_functions",
      ],
    ],
  },
  {
    name: "persistence",
    about: "The `rdb_` fields describe snapshots, and the `aof_` fields the Raft log.",
    fields: [
      ["1 while the node loads its data, from its disk or from the leader.", "loading"],
      [
        "The keys that have changed since the last snapshot; Redis counts elements. The changes are durable in the log.",
        "rdb_changes_since_last_save",
      ],
      ["Always 1.", "aof_enabled"],
      ["`err` while the disk is so full that the log takes no entries.", "aof_last_write_status"],
      [
        asInRedis,
        "rdb_bgsave_in_progress rdb_last_save_time rdb_last_bgsave_status rdb_last_bgsave_time_sec",
        "rdb_current_bgsave_time_sec rdb_saves loading_start_time loading_total_bytes loading_loaded_bytes",
        "loading_loaded_perc loading_eta_seconds",
      ],
      [
        constant,
        "async_loading current_cow_peak current_cow_size current_cow_size_age current_fork_perc",
        "current_save_keys_processed current_save_keys_total rdb_last_cow_size rdb_last_load_keys_expired",
        "rdb_last_load_keys_loaded aof_rewrite_in_progress aof_rewrite_scheduled aof_last_rewrite_time_sec",
        "aof_current_rewrite_time_sec aof_last_bgrewrite_status aof_rewrites",
        "aof_rewrites_consecutive_failures aof_last_cow_size module_fork_in_progress",
        "module_fork_last_cow_size",
      ],
    ],
  },
  {
    name: "stats",
    fields: [
      ["Keys that were evicted since the node started.", "evicted_keys"],
      [
        "The full, continued and refused syncs of [Redis replicas](redis-replicas.md).",
        "sync_full sync_partial_ok sync_partial_err",
      ],
      [
        "Commands that a user's [list of databases](security.md#restrict-users-to-databases) has denied.",
        "acl_access_denied_db",
      ],
      ["Lines that the node has dropped from [its log](cli.md#log).", "lost_log_lines"],
      [
        "`MOVED` replies to clients that are no cluster clients, in the last two minutes.",
        "recent_plain_client_redirects",
      ],
      [
        asInRedis,
        "total_connections_received total_commands_processed instantaneous_ops_per_sec",
        "total_net_input_bytes total_net_output_bytes instantaneous_input_kbps instantaneous_output_kbps",
        "rejected_connections expired_keys evicted_clients total_eviction_exceeded_time",
        "current_eviction_exceeded_time keyspace_hits keyspace_misses pubsub_channels pubsub_patterns",
        "pubsubshard_channels tracking_total_keys tracking_total_items tracking_total_prefixes",
        "total_error_replies total_reads_processed total_writes_processed",
        "client_query_buffer_limit_disconnections client_output_buffer_limit_disconnections",
        "acl_access_denied_auth acl_access_denied_cmd acl_access_denied_key acl_access_denied_channel",
      ],
      [
        constant,
        "latest_fork_usec total_forks migrate_cached_sockets slave_expires_tracked_keys active_defrag_hits",
        "active_defrag_misses active_defrag_key_hits active_defrag_key_misses total_active_defrag_time",
        "current_active_defrag_time unexpected_error_replies dump_payload_sanitizations",
        "io_threaded_reads_processed io_threaded_writes_processed",
      ],
    ],
  },
  {
    name: "replication",
    about:
      "The leader appears as the master, and its followers as replicas. In standalone mode, every data node is a master without followers.",
    fields: [
      [
        "One for each follower, and then one with `type=redis` for each [Redis replica](redis-replicas.md) of this node. `master_repl_offset` minus `offset` is the lag: in log entries for a follower, in bytes for a Redis replica.",
        "slave<n>",
      ],
      ["The number of those lines.", "connected_slaves"],
      ["The Redis replicas of this node.", "connected_redis_replicas"],
      [
        "The id and the offset of the stream for Redis replicas, while that is on. Otherwise the cluster id and the applied log index.",
        "master_replid master_repl_offset",
      ],
      ["0 on a node that cannot become the leader; otherwise 100.", "slave_priority"],
      [
        asInRedis,
        "role master_host master_port master_link_status master_last_io_seconds_ago",
        "master_sync_in_progress slave_read_repl_offset slave_repl_offset repl_backlog_active",
        "repl_backlog_size repl_backlog_first_byte_offset repl_backlog_histlen",
      ],
      [constant, "master_failover_state master_replid2 second_repl_offset slave_read_only replica_announced"],
    ],
  },
  {
    name: "cpu",
    fields: [
      [asInRedis, "used_cpu_sys used_cpu_user"],
      [constant, "used_cpu_sys_children used_cpu_user_children"],
    ],
  },
  {
    name: "modules",
    fields: [["One line for each Redis module whose commands are built in.", "module"]],
  },
  {
    name: "commandstats, errorstats, latencystats",
    about:
      "`INFO all` adds `commandstats` and `latencystats`. Commands inside scripts and transactions count on the node that runs them, which is usually the leader.",
    fields: [
      [
        "As in Redis. Inside scripts and transactions, only one in 17 calls of a command with the flag `fast` is timed, unless `slowlog-log-slower-than` is 0 to 100. The counts are exact.",
        "cmdstat_<name>",
      ],
      [asInRedis, "errorstat_<name> latency_percentiles_usec_<name>"],
    ],
  },
  {
    name: "hotkeys",
    about: "The section exists from `HOTKEYS START` until `HOTKEYS RESET`.",
    fields: [["1 while `HOTKEYS` is tracking.", "hotkeys-tracking-active"]],
  },
  {
    name: "keyspace",
    fields: [
      [
        "As in Redis. In standalone mode, it is the sum of the shards that answer within 250 ms, and approximate while slots migrate. `INFO keyspace raft_general` counts only the node's shard, as the metrics do.",
        "db<n>",
      ],
    ],
  },
  {
    name: "cluster",
    about: "The counts begin at the node's start, or at `CONFIG RESETSTAT`.",
    fields: [
      ["1 if clients see a node of a Redis Cluster.", "cluster_enabled"],
      [
        "The commands that [Redis Cluster's rules](sharding.md#what-changes-for-clients) would refuse on several shards, as in `mget=12,exec=3`.",
        "cluster_one_shard_calls",
      ],
      [
        "A prefix that [should be pinned](cross-shard.md#pinned-prefixes), and how often scripts have used its keys `undeclared` or on several shards (`travelled`). With one shard, the node checks only a sample of the scripts.",
        "cluster_unpinned_prefix<n>",
      ],
    ],
  },
] as const satisfies readonly DescribedSection[];
