// What vlot has in common with Redis, under the names that redis_exporter gives it: dashboards and alerts made for Redis work
// as they are. The values are those of INFO; a field that INFO leaves out is left out here too.

import { type InfoSections, partsOf } from "../../health/info-fields.ts";
import type { Metric, MetricKind, MetricText } from "./metric-text.ts";

type Row = readonly [field: string, name: string, kind: MetricKind, help: string];

/** Fields that are one number, or a word that stands for one. */
const rows: readonly Row[] = [
  ["uptime_in_seconds", "uptime_in_seconds", "gauge", "Seconds since the process began to serve."],
  ["process_id", "process_id", "gauge", "Process id."],
  ["connected_clients", "connected_clients", "gauge", "Clients that are connected."],
  ["cluster_connections", "cluster_connections", "gauge", "Connections that came from other nodes."],
  ["maxclients", "max_clients", "gauge", "Maximum number of connected clients."],
  [
    "client_recent_max_input_buffer",
    "client_recent_max_input_buffer_bytes",
    "gauge",
    "Largest client input buffer.",
  ],
  [
    "client_recent_max_output_buffer",
    "client_recent_max_output_buffer_bytes",
    "gauge",
    "Largest client output buffer.",
  ],
  ["blocked_clients", "blocked_clients", "gauge", "Clients that wait in a blocking command."],
  ["tracking_clients", "tracking_clients", "gauge", "Clients with CLIENT TRACKING enabled."],
  ["used_memory", "memory_used_bytes", "gauge", "The size of the data, which maxmemory limits."],
  [
    "used_memory_process",
    "memory_used_process_bytes",
    "gauge",
    "Memory in use: data, buffers, scripts and garbage.",
  ],
  ["used_memory_rss", "memory_used_rss_bytes", "gauge", "Resident set size of the process."],
  ["used_memory_peak", "memory_used_peak_bytes", "gauge", "Peak size of the data."],
  ["used_memory_startup", "memory_used_startup_bytes", "gauge", "Memory counted for an empty database."],
  ["maxmemory", "memory_max_bytes", "gauge", "What maxmemory allows; 0 for no limit."],
  [
    "mem_fragmentation_ratio",
    "mem_fragmentation_ratio",
    "gauge",
    "Ratio of resident memory to memory in use.",
  ],
  ["mem_fragmentation_bytes", "mem_fragmentation_bytes", "gauge", "Resident memory that is not in use."],
  ["mem_clients_normal", "mem_clients_normal", "gauge", "Bytes in client input and output buffers."],
  ["number_of_cached_scripts", "number_of_cached_scripts", "gauge", "Scripts in the script cache."],
  ["number_of_functions", "number_of_functions", "gauge", "Loaded functions."],
  ["number_of_libraries", "number_of_libraries", "gauge", "Loaded function libraries."],
  ["loading", "loading_dump_file", "gauge", "1 while the node loads its data."],
  [
    "rdb_changes_since_last_save",
    "rdb_changes_since_last_save",
    "gauge",
    "Changes since the last snapshot; they are durable in the log.",
  ],
  ["rdb_bgsave_in_progress", "rdb_bgsave_in_progress", "gauge", "1 while a snapshot is made."],
  [
    "rdb_last_save_time",
    "rdb_last_save_timestamp_seconds",
    "gauge",
    "When the last snapshot was made, seconds since 1970.",
  ],
  ["rdb_last_bgsave_status", "rdb_last_bgsave_status", "gauge", "1 when the last snapshot succeeded."],
  [
    "rdb_last_bgsave_time_sec",
    "rdb_last_bgsave_duration_sec",
    "gauge",
    "Duration of the last snapshot; -1 if there was none.",
  ],
  [
    "rdb_current_bgsave_time_sec",
    "rdb_current_bgsave_duration_sec",
    "gauge",
    "Duration so far of the snapshot in progress; -1 if there is none.",
  ],
  ["rdb_saves", "rdb_saves_total", "gauge", "Snapshots that were made."],
  ["aof_enabled", "aof_enabled", "gauge", "1: each write is in the log."],
  [
    "aof_last_write_status",
    "aof_last_write_status",
    "gauge",
    "0 while the node cannot append to its log because the disk is full.",
  ],
  ["total_connections_received", "connections_received_total", "counter", "Connections that were accepted."],
  ["total_commands_processed", "commands_processed_total", "counter", "Commands that were executed."],
  ["instantaneous_ops_per_sec", "instantaneous_ops_per_sec", "gauge", "Recent commands per second."],
  ["total_net_input_bytes", "net_input_bytes_total", "counter", "Bytes that clients have sent."],
  ["total_net_output_bytes", "net_output_bytes_total", "counter", "Bytes that were sent to clients."],
  [
    "rejected_connections",
    "rejected_connections_total",
    "counter",
    "Connections refused because of maxclients.",
  ],
  ["expired_keys", "expired_keys_total", "counter", "Keys that have expired."],
  ["evicted_keys", "evicted_keys_total", "counter", "Keys removed to stay within maxmemory."],
  [
    "total_eviction_exceeded_time",
    "eviction_exceeded_time_ms_total",
    "counter",
    "Total milliseconds for which the data exceeded maxmemory.",
  ],
  [
    "current_eviction_exceeded_time",
    "current_eviction_exceeded_time_ms",
    "gauge",
    "Milliseconds for which the data has currently exceeded maxmemory.",
  ],
  ["keyspace_hits", "keyspace_hits_total", "counter", "Reads that found their key."],
  ["keyspace_misses", "keyspace_misses_total", "counter", "Reads that did not find their key."],
  ["pubsub_channels", "pubsub_channels", "gauge", "Channels with subscribers."],
  ["pubsub_patterns", "pubsub_patterns", "gauge", "Patterns with subscribers."],
  ["pubsubshard_channels", "pubsubshard_channels", "gauge", "Shard channels with subscribers."],
  ["tracking_total_keys", "tracking_total_keys", "gauge", "Keys that clients are known to cache."],
  ["total_error_replies", "total_error_replies", "counter", "Error replies sent."],
  ["total_reads_processed", "total_reads_processed", "counter", "Reads from client connections."],
  ["total_writes_processed", "total_writes_processed", "counter", "Writes to client connections."],
  [
    "client_query_buffer_limit_disconnections",
    "client_query_buffer_limit_disconnections_total",
    "counter",
    "Clients closed because of client-query-buffer-limit.",
  ],
  [
    "client_output_buffer_limit_disconnections",
    "client_output_buffer_limit_disconnections_total",
    "counter",
    "Clients closed because of client-output-buffer-limit.",
  ],
  ["acl_access_denied_auth", "acl_access_denied_auth_total", "counter", "Logins that failed."],
  [
    "acl_access_denied_cmd",
    "acl_access_denied_cmd_total",
    "counter",
    "Commands denied by ACL command rules.",
  ],
  ["acl_access_denied_key", "acl_access_denied_key_total", "counter", "Commands denied by ACL key rules."],
  [
    "acl_access_denied_channel",
    "acl_access_denied_channel_total",
    "counter",
    "Commands denied by ACL channel rules.",
  ],
  [
    "connected_slaves",
    "connected_slaves",
    "gauge",
    "Followers that the leader is connected to, and Redis replicas of the node.",
  ],
  ["connected_redis_replicas", "connected_redis_replicas", "gauge", "Redis replicas of the node."],
  ["sync_full", "replica_resyncs_full", "counter", "Full syncs of Redis replicas."],
  [
    "sync_partial_ok",
    "replica_partial_resync_accepted",
    "counter",
    "Times that a Redis replica continued from the backlog.",
  ],
  [
    "sync_partial_err",
    "replica_partial_resync_denied",
    "counter",
    "Times that a Redis replica could not continue.",
  ],
  [
    "master_repl_offset",
    "master_repl_offset",
    "gauge",
    "Log position that the node has applied; with Redis replicas, the replication offset.",
  ],
  ["used_cpu_sys", "cpu_sys_seconds_total", "counter", "System CPU time of the process."],
  ["used_cpu_user", "cpu_user_seconds_total", "counter", "User CPU time of the process."],
  ["total_system_memory", "total_system_memory_bytes", "gauge", "Memory of the machine."],
  ["cluster_enabled", "cluster_enabled", "gauge", "1 when clients see a node of Redis Cluster."],
];

const prefix = "redis_";

/** Adds them all; `info` is INFO everything. */
export function addRedisMetrics(text: MetricText, info: InfoSections): void {
  text.single(metric("up", "gauge", "1: the node answers."), 1);
  for (const [field, name, kind, help] of rows) {
    const value = numberOf(info.get(field));
    if (value !== null) text.single(metric(name, kind, help), value);
  }
  const startedAt = numberOf(info.get("server_time_usec")) ?? 0;
  const uptime = numberOf(info.get("uptime_in_seconds")) ?? 0;
  text.single(
    metric("start_time_seconds", "gauge", "When the process began to serve, seconds since 1970."),
    Math.floor(startedAt / 1e6) - uptime,
  );
  addInstance(text, info);
  addFollowers(text, info);
  addDatabases(text, info);
  addCommands(text, info);
  addErrors(text, info);
}

function metric(name: string, kind: MetricKind, help: string): Metric {
  return { name: prefix + name, kind, help };
}

/** Who the node is: labels to join with. */
function addInstance(text: MetricText, info: InfoSections): void {
  const labels: Record<string, string> = {};
  for (const name of ["role", "redis_version", "redis_build_id", "redis_mode", "os", "maxmemory_policy"])
    labels[name] = info.get(name);
  for (const name of ["tcp_port", "run_id", "process_id", "master_replid"]) labels[name] = info.get(name);
  text.single(
    { name: "redis_instance_info", kind: "gauge", help: "Always 1; the labels describe the node." },
    1,
    labels,
  );
}

/** The links between leader and followers, each as the node at its end knows it. */
function addFollowers(text: MetricText, info: InfoSections): void {
  const replication = info.section("Replication");
  const link = replication.get("master_link_status");
  if (link !== undefined) {
    const labels = { master_host: info.get("master_host"), master_port: info.get("master_port") };
    const help = "1 while this follower is connected to its leader.";
    text.single({ name: "redis_master_link_up", kind: "gauge", help }, link === "up" ? 1 : 0, labels);
    const silence = metric(
      "master_last_io_seconds_ago",
      "gauge",
      "Seconds since this follower last heard from its leader.",
    );
    text.single(silence, numberOf(info.get("master_last_io_seconds_ago")) ?? -1, labels);
    const about = { name: "redis_slave_info", kind: "gauge", help: "Always 1, on followers." } as const;
    text.single(about, 1, { ...labels, read_only: info.get("slave_read_only") });
  }
  const followers = [...replication].filter(([field]) => /^slave\d+$/.test(field));
  if (followers.length === 0) return;
  const name = "redis_connected_slave_offset_bytes";
  text.begin({ name, kind: "gauge", help: "Log position that the follower has stored." });
  for (const [, value] of followers) {
    const parts = partsOf(value);
    const labels = {
      slave_ip: parts.get("ip") ?? "",
      slave_port: parts.get("port") ?? "",
      slave_state: parts.get("state") ?? "",
    };
    text.sample(name, Number(parts.get("offset")), labels);
  }
}

function addDatabases(text: MetricText, info: InfoSections): void {
  const databases = [...info.section("Keyspace")].map(([db, value]) => ({ db, parts: partsOf(value) }));
  const add = (name: string, help: string, valueOf: (parts: ReadonlyMap<string, string>) => number): void => {
    if (databases.length === 0) return;
    text.begin({ name, kind: "gauge", help });
    for (const { db, parts } of databases) text.sample(name, valueOf(parts), { db });
  };
  add("redis_db_keys", "Keys in the database.", (parts) => Number(parts.get("keys")));
  add("redis_db_keys_expiring", "Keys in the database that have a TTL.", (parts) =>
    Number(parts.get("expires")),
  );
  add(
    "redis_db_avg_ttl_seconds",
    "Estimated average TTL of the keys that have one.",
    (parts) => Number(parts.get("avg_ttl")) / 1000,
  );
}

function addCommands(text: MetricText, info: InfoSections): void {
  const commandPrefix = "cmdstat_";
  const commands = [...info.section("Commandstats")].map(([field, value]) => ({
    cmd: field.slice(commandPrefix.length),
    parts: partsOf(value),
  }));
  const add = (name: string, help: string, part: string, divisor = 1): void => {
    if (commands.length === 0) return;
    text.begin({ name, kind: "counter", help });
    for (const { cmd, parts } of commands) text.sample(name, Number(parts.get(part)) / divisor, { cmd });
  };
  add("redis_commands_total", "Calls of the command.", "calls");
  add(
    "redis_commands_duration_seconds_total",
    "Time spent executing the command, excluding waits for other nodes.",
    "usec",
    1e6,
  );
  add("redis_commands_rejected_calls_total", "Calls refused before the command ran.", "rejected_calls");
  add("redis_commands_failed_calls_total", "Calls answered with an error.", "failed_calls");
  addPercentiles(text, info, commands);
}

/** Latencystats as summaries. */
function addPercentiles(
  text: MetricText,
  info: InfoSections,
  commands: readonly { readonly cmd: string; readonly parts: ReadonlyMap<string, string> }[],
): void {
  const name = "redis_latency_percentiles_usec";
  const latencies = info.section("Latencystats");
  if (latencies.size === 0) return;
  text.begin({ name, kind: "summary", help: "How long calls of the command took, microseconds." });
  for (const { cmd, parts } of commands) {
    const percentiles = latencies.get(`latency_percentiles_usec_${cmd}`);
    if (percentiles === undefined) continue;
    for (const [percentile, micros] of partsOf(percentiles))
      text.sample(name, Number(micros), {
        cmd,
        quantile: Number((Number(percentile.slice(1)) / 100).toPrecision(12)),
      });
    text.sample(`${name}_sum`, Number(parts.get("usec")), { cmd });
    text.sample(`${name}_count`, Number(parts.get("calls")), { cmd });
  }
}

function addErrors(text: MetricText, info: InfoSections): void {
  const errors = info.section("Errorstats");
  if (errors.size === 0) return;
  const name = "redis_errors_total";
  text.begin({ name, kind: "counter", help: "Error replies, by error code." });
  for (const [field, value] of errors)
    text.sample(name, Number(partsOf(value).get("count")), { err: field.slice("errorstat_".length) });
}

/** Null for what is no number, nor a word for one. */
function numberOf(value: string): number | null {
  if (value === "ok") return 1;
  if (value === "err") return 0;
  const number = Number(value);
  return value === "" || Number.isNaN(number) ? null : number;
}
