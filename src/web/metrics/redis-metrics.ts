// What vlot has in common with Redis, under the names that redis_exporter gives it: dashboards and alerts made for Redis work
// as they are. The values are those of INFO; a field that INFO leaves out is left out here too.

import { type InfoSections, partsOf } from "../../health/info-fields.ts";
import type { FieldMetric, MetricText } from "./metric-text.ts";
import type { ClusterPort } from "../../engine/ports/cluster-port.ts";
import { clusterFields } from "../../shard-state/views/shard-views.ts";
import type { SlowLogPort } from "../../engine/ports/diagnosis-ports.ts";

/** Fields that are one number, or a word that stands for one. */
const rows: readonly FieldMetric[] = [
  ["uptime_in_seconds", "Seconds since the process began to serve."],
  ["process_id", "Process id."],
  ["connected_clients", "Clients that are connected."],
  ["cluster_connections", "Connections that came from other nodes."],
  ["max_clients", "Maximum number of connected clients.", "maxclients"],
  ["client_recent_max_input_buffer_bytes", "Largest client input buffer.", "client_recent_max_input_buffer"],
  [
    "client_recent_max_output_buffer_bytes",
    "Largest client output buffer.",
    "client_recent_max_output_buffer",
  ],
  ["blocked_clients", "Clients that wait in a blocking command."],
  ["tracking_clients", "Clients with CLIENT TRACKING enabled."],
  ["memory_used_bytes", "The size of the data, which maxmemory limits.", "used_memory"],
  ["memory_used_process_bytes", "Memory in use: data, buffers, scripts and garbage.", "used_memory_process"],
  ["memory_used_rss_bytes", "Resident set size of the process.", "used_memory_rss"],
  ["memory_used_peak_bytes", "Peak size of the data.", "used_memory_peak"],
  ["memory_used_startup_bytes", "Memory counted for an empty database.", "used_memory_startup"],
  ["memory_max_bytes", "What maxmemory allows; 0 for no limit.", "maxmemory"],
  ["mem_fragmentation_ratio", "Ratio of resident memory to memory in use."],
  ["mem_fragmentation_bytes", "Resident memory that is not in use."],
  ["mem_clients_normal", "Bytes in client input and output buffers."],
  ["number_of_cached_scripts", "Scripts in the script cache."],
  ["number_of_functions", "Loaded functions."],
  ["number_of_libraries", "Loaded function libraries."],
  ["loading_dump_file", "1 while the node loads its data.", "loading"],
  ["rdb_changes_since_last_save", "Changes since the last snapshot; they are durable in the log."],
  ["rdb_bgsave_in_progress", "1 while a snapshot is made."],
  [
    "rdb_last_save_timestamp_seconds",
    "When the last snapshot was made, seconds since 1970.",
    "rdb_last_save_time",
  ],
  ["rdb_last_bgsave_status", "1 when the last snapshot succeeded."],
  [
    "rdb_last_bgsave_duration_sec",
    "Duration of the last snapshot; -1 if there was none.",
    "rdb_last_bgsave_time_sec",
  ],
  [
    "rdb_current_bgsave_duration_sec",
    "Duration so far of the snapshot in progress; -1 if there is none.",
    "rdb_current_bgsave_time_sec",
  ],
  ["rdb_saves_total", "Snapshots that were made.", "rdb_saves", "gauge"],
  ["aof_enabled", "1: each write is in the log."],
  ["aof_last_write_status", "0 while the node cannot append to its log because the disk is full."],
  ["connections_received_total", "Connections that were accepted.", "total_connections_received"],
  ["commands_processed_total", "Commands that were executed.", "total_commands_processed"],
  ["instantaneous_ops_per_sec", "Recent commands per second."],
  ["net_input_bytes_total", "Bytes that clients have sent.", "total_net_input_bytes"],
  ["net_output_bytes_total", "Bytes that were sent to clients.", "total_net_output_bytes"],
  ["rejected_connections_total", "Connections refused because of maxclients."],
  ["expired_keys_total", "Keys that have expired."],
  ["evicted_keys_total", "Keys removed to stay within maxmemory."],
  [
    "eviction_exceeded_time_ms_total",
    "Total milliseconds for which the data exceeded maxmemory.",
    "total_eviction_exceeded_time",
  ],
  [
    "current_eviction_exceeded_time_ms",
    "Milliseconds for which the data has currently exceeded maxmemory.",
    "current_eviction_exceeded_time",
  ],
  ["keyspace_hits_total", "Reads that found their key."],
  ["keyspace_misses_total", "Reads that did not find their key."],
  ["pubsub_channels", "Channels with subscribers."],
  ["pubsub_patterns", "Patterns with subscribers."],
  ["pubsubshard_channels", "Shard channels with subscribers."],
  ["tracking_total_keys", "Keys that clients are known to cache."],
  ["total_error_replies", "Error replies sent.", "total_error_replies", "counter"],
  ["total_reads_processed", "Reads from client connections.", "total_reads_processed", "counter"],
  ["total_writes_processed", "Writes to client connections.", "total_writes_processed", "counter"],
  ["client_query_buffer_limit_disconnections_total", "Clients closed because of client-query-buffer-limit."],
  [
    "client_output_buffer_limit_disconnections_total",
    "Clients closed because of client-output-buffer-limit.",
  ],
  ["acl_access_denied_auth_total", "Logins that failed."],
  ["acl_access_denied_cmd_total", "Commands denied by ACL command rules."],
  ["acl_access_denied_key_total", "Commands denied by ACL key rules."],
  ["acl_access_denied_channel_total", "Commands denied by ACL channel rules."],
  ["acl_access_denied_db_total", "Commands denied by ACL database rules."],
  ["connected_slaves", "Followers that the leader is connected to, and Redis replicas of the node."],
  ["connected_redis_replicas", "Redis replicas of the node."],
  ["replica_resyncs_full", "Full syncs of Redis replicas.", "sync_full", "counter"],
  [
    "replica_partial_resync_accepted",
    "Times that a Redis replica continued from the backlog.",
    "sync_partial_ok",
    "counter",
  ],
  [
    "replica_partial_resync_denied",
    "Times that a Redis replica could not continue.",
    "sync_partial_err",
    "counter",
  ],
  [
    "master_repl_offset",
    "Log position that the node has applied; with Redis replicas, the replication offset.",
  ],
  ["cpu_sys_seconds_total", "System CPU time of the process.", "used_cpu_sys"],
  ["cpu_user_seconds_total", "User CPU time of the process.", "used_cpu_user"],
  ["total_system_memory_bytes", "Memory of the machine.", "total_system_memory"],
  ["cluster_enabled", "1 when clients see a node of Redis Cluster."],
];

/** Adds all metrics that Redis also has. `info` is the reply to INFO everything. */
export function addRedisMetrics(text: MetricText, info: InfoSections): void {
  text.single("redis_up", "1: the node answers.", 1);
  text.fields("redis_", rows, (field) => numberOf(info.get(field)));
  const startedAt = numberOf(info.get("server_time_usec")) ?? 0;
  const uptime = numberOf(info.get("uptime_in_seconds")) ?? 0;
  text.single(
    "redis_start_time_seconds",
    "When the process began to serve, seconds since 1970.",
    Math.floor(startedAt / 1e6) - uptime,
  );
  addInstance(text, info);
  addFollowers(text, info);
  addDatabases(text, info);
  addCommands(text, info);
  const errors = linesOf(info, "Errorstats", "err", "errorstat_");
  text.each(errors, "redis_errors_total", "Error replies, by error code.", part("count"));
}

/** The identity of the node: labels to join with. */
function addInstance(text: MetricText, info: InfoSections): void {
  const labels: Record<string, string> = {};
  for (const name of ["role", "redis_version", "redis_build_id", "redis_mode", "os", "maxmemory_policy"])
    labels[name] = info.get(name);
  for (const name of ["tcp_port", "run_id", "process_id", "master_replid"]) labels[name] = info.get(name);
  text.single("redis_instance_info", "Always 1; the labels describe the node.", 1, labels);
}

/** The links between leader and followers, each as the node at its end knows it. */
function addFollowers(text: MetricText, info: InfoSections): void {
  const replication = info.section("Replication");
  const link = replication.get("master_link_status");
  if (link !== undefined) {
    const labels = { master_host: info.get("master_host"), master_port: info.get("master_port") };
    const help = "1 while this follower is connected to its leader.";
    text.single("redis_master_link_up", help, link === "up" ? 1 : 0, labels);
    const silence = numberOf(info.get("master_last_io_seconds_ago")) ?? -1;
    text.single(
      "redis_master_last_io_seconds_ago",
      "Seconds since this follower last heard from its leader.",
      silence,
      labels,
    );
    text.single("redis_slave_info", "Always 1, on followers.", 1, {
      ...labels,
      read_only: info.get("slave_read_only"),
    });
  }
  const followers = [...replication].filter(([field]) => /^slave\d+$/.test(field));
  if (followers.length === 0) return;
  const name = "redis_connected_slave_offset_bytes";
  text.begin(name, "Log position that the follower has stored.");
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
  const databases = linesOf(info, "Keyspace", "db", "");
  text.each(databases, "redis_db_keys", "Keys in the database.", part("keys"));
  text.each(databases, "redis_db_keys_expiring", "Keys in the database that have a TTL.", part("expires"));
  const help = "Estimated average TTL of the keys that have one.";
  text.each(databases, "redis_db_avg_ttl_seconds", help, part("avg_ttl", 1000));
}

function addCommands(text: MetricText, info: InfoSections): void {
  const commands = linesOf(info, "Commandstats", "cmd", "cmdstat_");
  for (const [name, help, valueOf] of [
    ["total", "Calls of the command.", part("calls")],
    [
      "duration_seconds_total",
      "Time spent executing the command, excluding waits for other nodes.",
      part("usec", 1e6),
    ],
    ["rejected_calls_total", "Calls refused before the command ran.", part("rejected_calls")],
    ["failed_calls_total", "Calls answered with an error.", part("failed_calls")],
  ] as const)
    text.each(commands, `redis_commands_${name}`, help, valueOf);
  addPercentiles(text, info, commands);
}

/** Latencystats as summaries. */
function addPercentiles(text: MetricText, info: InfoSections, commands: readonly Line[]): void {
  const name = "redis_latency_percentiles_usec";
  const latencies = info.section("Latencystats");
  if (latencies.size === 0) return;
  text.begin(name, "How long calls of the command took, microseconds.", "summary");
  for (const { labels, parts } of commands) {
    const percentiles = latencies.get(`latency_percentiles_usec_${labels["cmd"]}`);
    if (percentiles === undefined) continue;
    for (const [percentile, micros] of partsOf(percentiles))
      text.sample(name, Number(micros), {
        ...labels,
        quantile: Number((Number(percentile.slice(1)) / 100).toPrecision(12)),
      });
    text.sample(`${name}_sum`, Number(parts.get("usec")), labels);
    text.sample(`${name}_count`, Number(parts.get("calls")), labels);
  }
}

/** A field of INFO whose value has parts, such as `keys=1,expires=0`. */
export interface Line {
  readonly labels: Readonly<Record<string, string>>;
  readonly parts: ReadonlyMap<string, string>;
}

/** The name of each field that begins with `prefix`, without that, becomes the value of `label`. */
export function linesOf(info: InfoSections, section: string, label: string, prefix: string): Line[] {
  return [...info.section(section)]
    .filter(([field]) => field.startsWith(prefix))
    .map(([field, value]) => ({
      labels: { [label]: field.slice(prefix.length) },
      parts: partsOf(value),
    }));
}

/** Reads one part of a line as a number. */
export function part(name: string, divisor = 1): (line: Line) => number {
  return ({ parts }) => Number(parts.get(name)) / divisor;
}

/** Null for what is no number, nor a word for one. */
function numberOf(value: string): number | null {
  if (value === "ok") return 1;
  if (value === "err") return 0;
  const number = Number(value);
  return value === "" || Number.isNaN(number) ? null : number;
}

const helpByField: ReadonlyMap<string, string> = new Map([
  ["cluster_state", "1 while every slot has an owner and the node knows its leader."],
  ["cluster_slots_assigned", "Slots that have an owner."],
  ["cluster_slots_ok", "Slots for which the node serves or redirects."],
  ["cluster_slots_pfail", "Always 0: Raft has no suspected failures."],
  ["cluster_slots_fail", "Slots that have an owner, while the state is not ok."],
  ["cluster_known_nodes", "Nodes of all shards."],
  ["cluster_size", "Shards that own slots."],
]);

/** Which cluster and shard the node belongs to, and CLUSTER INFO. */
export function addClusterMetrics(text: MetricText, cluster: ClusterPort): void {
  const { clusterId, keyspace, nodeId } = cluster;
  if (clusterId !== "") {
    const help = "Always 1; the labels name the cluster, the shard and the node, to join other metrics with.";
    const labels = {
      cluster_id: keyspace?.shard?.shardedClusterId || clusterId,
      shard: clusterId,
      node: nodeId,
    };
    text.single("vlot_raft_info", help, 1, labels);
  }
  for (const [field, value] of clusterFields(cluster)) {
    const help = helpByField.get(field);
    const number = typeof value === "number" ? value : Number(value === "ok");
    if (help !== undefined) text.single(`redis_${field}`, help, number);
  }
}

/** The slow log in numbers. */
export function addSlowCommands(text: MetricText, slowLog: SlowLogPort): void {
  const [newest] = slowLog.newest(1);
  text.single("redis_slowlog_length", "Entries in the slow log.", slowLog.length);
  if (newest === undefined) return;
  text.single(
    "redis_slowlog_last_id",
    "Id of the latest slow log entry; it increases with each entry.",
    newest.id,
  );
  text.single(
    "redis_last_slow_execution_duration_seconds",
    "How long the last slow call took.",
    newest.micros / 1e6,
  );
}
