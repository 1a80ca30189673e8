// INFO: Redis 7.2's sections and fields, as far as they have a meaning here. A field whose value would have to be made
// up is left out: what reads INFO copes with a missing field, and not with a wrong one.

import { lazily } from "../../base/lazily.ts";
import { humanBytes } from "../../base/numbers/human-bytes.ts";
import { redisVersion, vlotVersion } from "../../base/version.ts";
import type { Config } from "../../config/config.ts";
import { formatPercentile } from "../../config/parse-value.ts";
import type { LoadingStatus } from "../../node/replica/data-loading.ts";
import type { KeyspaceStatus, RaftStatus, StatusSource } from "../../node/status/status.ts";
import { emptyKeyspaceBytes } from "../../keyspace/memory-limit.ts";
import { platform } from "../../platform/platform.ts";
import { archiveSection } from "./info-archive.ts";
import { moduleSections } from "./info-modules.ts";
import { crossShardSection, prefixFields } from "./info-cross-shard.ts";
import { raftSections } from "./info-raft.ts";
import { replicationFields, type StreamFigures } from "./info-replication.ts";
import { type Field, renderSections, type Section, selectSections } from "./info-section.ts";
import type { MachineFigures } from "./machine.ts";
import type { MemoryUsage } from "./memory-usage.ts";
import type { Messaging } from "../messaging/messaging.ts";
import type { Statistics } from "./statistics.ts";
import type { ClusterNodeView } from "../../shard-state/views/node-view.ts";
import { tierSection } from "./info-tier.ts";

/** What INFO shows of the server besides its counters: a picture of the moment. */
export interface ServerFigures extends StreamFigures {
  readonly runId: string;
  readonly port: number;
  /** Clients are to see a node of Redis Cluster. */
  /** 0 without one; the same as `port` when there is no other. */
  readonly tlsPort: number;
  /** Null without one. */
  readonly certificateExpiresInSeconds: number | null;
  /** Why the certificate files on disk are not in use; "" when they are. */
  readonly certificateReloadError: string;
  readonly isClusterEnabled: boolean;
  /** A new connection has to log in. */
  readonly isPasswordRequired: boolean;
  readonly isNodePasswordIgnored: boolean;
  readonly tokenIds: readonly string[];
  readonly isTokenRequired: boolean;
  /** `follower-mode standalone`. */
  readonly isStandalone: boolean;
  readonly recentPlainRedirects: number;
  readonly bind: readonly string[];
  /** "" when there is none. */
  readonly unixSocket: string;
  /** "" when there is none. */
  readonly configFile: string;
  /** Who was told that the node serves, in the words of `supervised`. */
  readonly supervisor: string;
  readonly wallMicros: number;
  readonly startedAtSeconds: number;
  readonly uptimeSeconds: number;
  readonly connectedClients: number;
  readonly blockedClients: number;
  readonly timedClients: number;
  readonly blockingKeys: number;
  readonly blockingKeysOnNoKey: number;
  readonly messaging: Messaging;
  readonly peerConnections: number;
  readonly maxClients: number;
  readonly inputBytesMax: number;
  readonly outputBytesMax: number;
  readonly clientBytes: number;
  /** The replicated size of the data, which maxmemory limits. */
  readonly usedMemoryBytes: number;
  /** 0 for no limit. */
  readonly maxMemoryBytes: number;
  readonly maxMemoryPolicy: string;
  /** Which percentiles of the commands' durations Latencystats shows. */
  readonly latencyPercentiles: readonly number[];
  /** Lines that the log lacks. */
  readonly lostLogLines: number;
  /** Looked up when it is asked for. */
  readonly machine: () => MachineFigures;
}

export interface InfoSources {
  readonly config: Config;
  readonly statistics: Statistics;
  readonly status: StatusSource;
  readonly figures: () => ServerFigures;
  readonly memoryUsage: () => MemoryUsage;
  readonly history: readonly Field[];
  /** The members, with their addresses for the client that asks. */
  readonly nodes: () => readonly ClusterNodeView[];
  readonly gateways?: Section["fields"];
  readonly gatewayClients?: Section["fields"];
  /** Those of all shards, where they are to be shown. */
  readonly databases?: KeyspaceStatus["databases"] | undefined;
}

/** The text of INFO with these section names as arguments. */
export function infoText(sources: InfoSources, names: readonly string[]): string {
  return renderSections(selectSections(sectionsOver(sources), names));
}

/** All sections. What several of them show is asked for once, so that they show one moment. */
function sectionsOver(sources: InfoSources): readonly Section[] {
  const { statistics, status } = sources;
  const figures = lazily(() => sources.figures());
  const raft = lazily(() => status.raftStatus());
  const keys = lazily(() => status.keyspaceStatus());
  return [
    section("Server", "default", () => server(figures())),
    section("Clients", "default", () => clients(figures())),
    section("Memory", "default", () => [
      ...memory(figures(), statistics, sources.memoryUsage()),
      ...(raft().loading === null ? scriptMemory(keys(), figures().machine()) : []),
    ]),
    section("Persistence", "default", () => persistence(raft(), figures())),
    section("Stats", "default", () => stats(statistics, keys(), figures())),
    section("Replication", "default", () =>
      replicationFields(
        figures().isStandalone && !raft().isWitness ? asOnlyNode(raft()) : raft(),
        sources.nodes(),
        figures(),
      ),
    ),
    section("CPU", "default", () => cpu(figures().machine())),
    section("Hotkeys", "default", () => {
      const { hasTracked, isActive } = statistics.traffic.hotKeys;
      return hasTracked ? [["hotkeys-tracking-active", Number(isActive)]] : null;
    }),
    ...moduleSections(() => keys().search),
    section("Commandstats", "all", () => commandStats(statistics)),
    section("Errorstats", "default", () => errorStats(statistics)),
    section("Latencystats", "all", () => latencyStats(statistics, figures().latencyPercentiles)),
    section("Cluster", "default", () => [
      ["cluster_enabled", Number(figures().isClusterEnabled)],
      ...oneShardCalls(statistics),
      ...(raft().loading === null ? prefixFields(keys().prefixes) : []),
    ]),
    tierSection(() => keys().tier),
    archiveSection(sources.config, () => raft().archive),
    crossShardSection(() => raft().crossShard ?? null),
    section("Keyspace", "default", () =>
      raft().loading === null ? keyspace(sources.databases ?? keys().databases) : null,
    ),
    section("raft_machine", "everything", () => machine(figures().machine())),
    ...raftSections(raft),
    section("Gateways", "named", () => sources.gateways?.() ?? null),
    section("gateway_clients", "named", () => sources.gatewayClients?.() ?? null),
    section("workload_history", "named", () => sources.history),
  ];
}

function server(figures: ServerFigures): readonly Field[] {
  const { bind, port, tlsPort, unixSocket, uptimeSeconds, certificateExpiresInSeconds: expiry } = figures;
  const { executable, processId, system } = figures.machine();
  const reloadError = Buffer.from(figures.certificateReloadError.replace(/[\r\n]/g, " ")).toString("latin1");
  const addresses = bind.map((address) => `,bind=${address}`).join("");
  const listeners = [
    ...(port === tlsPort ? [] : [`name=tcp${addresses},port=${port}`]),
    ...(unixSocket === "" ? [] : [`name=unix,bind=${unixSocket}`]),
    ...(tlsPort === 0 ? [] : [`name=tls${addresses},port=${tlsPort}`]),
  ];
  return [
    ["redis_version", redisVersion],
    ["redis_git_sha1", "00000000"],
    ["redis_git_dirty", 0],
    ["redis_mode", figures.isClusterEnabled && !figures.isStandalone ? "cluster" : "standalone"],
    ["vlot_version", vlotVersion],
    ["bun_version", Bun.version],
    ["os", system],
    ["arch_bits", 64],
    ["multiplexing_api", platform.multiplexingApi],
    ["process_id", processId],
    ["process_supervised", figures.supervisor],
    ["run_id", figures.runId],
    ["tcp_port", port],
    ["server_time_usec", figures.wallMicros],
    ["uptime_in_seconds", uptimeSeconds],
    ["uptime_in_days", Math.floor(uptimeSeconds / 86_400)],
    ["lru_clock", Math.floor(figures.wallMicros / 1e6) & 0xff_ffff],
    ["executable", executable],
    ["config_file", figures.configFile],
    ["io_threads_active", 0],
    ["password_required", figures.isPasswordRequired ? "yes" : "no"],
    ["requirepass_ignored", figures.isNodePasswordIgnored ? "yes" : "no"],
    ...(figures.tokenIds.length === 0
      ? []
      : ([
          ["cluster_token_ids", figures.tokenIds.join()],
          ["cluster_token_required", figures.isTokenRequired ? "yes" : "no"],
        ] as const)),
    ...listeners.map((listener, at) => [`listener${at}`, listener] as const),
    ...(expiry === null ? [] : [["tls_server_cert_expires_in_seconds", expiry] as const]),
    ...(reloadError === "" ? [] : [["tls_reload_error", reloadError] as const]),
  ];
}

function clients(figures: ServerFigures): readonly Field[] {
  return [
    ["connected_clients", figures.connectedClients],
    ["cluster_connections", figures.peerConnections],
    ["maxclients", figures.maxClients],
    ["client_recent_max_input_buffer", figures.inputBytesMax],
    ["client_recent_max_output_buffer", figures.outputBytesMax],
    ["blocked_clients", figures.blockedClients],
    ["tracking_clients", figures.messaging.tracking.clientCount],
    ["clients_in_timeout_table", figures.timedClients],
    ["total_blocking_keys", figures.blockingKeys],
    ["total_blocking_keys_on_nokey", figures.blockingKeysOnNoKey],
  ];
}

/** Tools subtract the `mem_` fields that are 0 here from `used_memory`, which has no part that `maxmemory` does not limit. */
function memory(figures: ServerFigures, statistics: Statistics, usage: MemoryUsage): readonly Field[] {
  const used = figures.usedMemoryBytes;
  const { used: processBytes, rss } = usage;
  statistics.noteMemory(used, processBytes);
  const peak = statistics.peakMemoryBytes;
  const total = figures.machine().memoryBytes;
  return [
    ["used_memory", used],
    ["used_memory_human", humanBytes(used)],
    ["used_memory_rss", rss],
    ["used_memory_rss_human", humanBytes(rss)],
    ["used_memory_peak", peak],
    ["used_memory_peak_human", humanBytes(peak)],
    ["used_memory_peak_perc", `${((used / peak) * 100).toFixed(2)}%`],
    ["used_memory_overhead", emptyKeyspaceBytes],
    ["used_memory_startup", emptyKeyspaceBytes],
    ["used_memory_dataset", used - emptyKeyspaceBytes],
    ["used_memory_dataset_perc", used > emptyKeyspaceBytes ? "100.00%" : "0.00%"],
    ["used_memory_process", processBytes],
    ["used_memory_process_human", humanBytes(processBytes)],
    ["total_system_memory", total],
    ["total_system_memory_human", humanBytes(total)],
    ["maxmemory", figures.maxMemoryBytes],
    ["maxmemory_human", humanBytes(figures.maxMemoryBytes)],
    ["maxmemory_policy", figures.maxMemoryPolicy],
    ["mem_fragmentation_ratio", (rss / processBytes).toFixed(2)],
    ["mem_fragmentation_bytes", rss - processBytes],
    ["mem_not_counted_for_evict", 0],
    ["mem_replication_backlog", 0],
    ["mem_total_replication_buffers", 0],
    ["mem_clients_normal", figures.clientBytes],
    ["mem_clients_slaves", 0],
    ["mem_aof_buffer", 0],
    ["active_defrag_running", 0],
    ["lazyfree_pending_objects", 0],
    ["lazyfreed_objects", 0],
  ];
}

/** Scripts and functions share one engine. */
function scriptMemory({ scripts }: KeyspaceStatus, { compiledBytes }: MachineFigures): readonly Field[] {
  const textBytes = scripts.scriptBytes + scripts.libraryBytes;
  return [
    ["used_memory_lua", compiledBytes],
    ["used_memory_vm_eval", compiledBytes],
    ["used_memory_lua_human", humanBytes(compiledBytes)],
    ["used_memory_scripts_eval", scripts.scriptBytes],
    ["number_of_cached_scripts", scripts.scripts],
    ["number_of_functions", scripts.functions],
    ["number_of_libraries", scripts.libraries],
    ["used_memory_vm_functions", 0],
    ["used_memory_vm_total", compiledBytes],
    ["used_memory_vm_total_human", humanBytes(compiledBytes)],
    ["used_memory_functions", scripts.libraryBytes],
    ["used_memory_scripts", textBytes],
    ["used_memory_scripts_human", humanBytes(textBytes)],
  ];
}

/** Snapshots and log in the words of RDB and AOF. Changes since the last snapshot are safe in the log; nothing forks. */
function persistence(raft: RaftStatus, { startedAtSeconds, wallMicros }: ServerFigures): readonly Field[] {
  return [
    ["loading", raft.loading === null ? 0 : 1],
    ["async_loading", 0],
    ["current_cow_peak", 0],
    ["current_cow_size", 0],
    ["current_cow_size_age", 0],
    ["current_fork_perc", "0.00"],
    ["current_save_keys_processed", 0],
    ["current_save_keys_total", 0],
    ["rdb_changes_since_last_save", raft.snapshot.changesSince],
    ["rdb_bgsave_in_progress", raft.snapshot.inProgress === null ? 0 : 1],
    // As in Redis before its first save.
    ["rdb_last_save_time", raft.snapshot.madeAtSeconds ?? startedAtSeconds],
    ["rdb_last_bgsave_status", raft.snapshot.isLastGood ? "ok" : "err"],
    ["rdb_last_bgsave_time_sec", raft.snapshot.tookSeconds],
    ["rdb_current_bgsave_time_sec", raft.snapshot.inProgress?.forSeconds ?? -1],
    ["rdb_saves", raft.snapshot.created],
    ["rdb_last_cow_size", 0],
    ["rdb_last_load_keys_expired", 0],
    ["rdb_last_load_keys_loaded", 0],
    ["aof_enabled", 1],
    ["aof_rewrite_in_progress", 0],
    ["aof_rewrite_scheduled", 0],
    ["aof_last_rewrite_time_sec", -1],
    ["aof_current_rewrite_time_sec", -1],
    ["aof_last_bgrewrite_status", "ok"],
    ["aof_rewrites", 0],
    ["aof_rewrites_consecutive_failures", 0],
    ["aof_last_write_status", raft.log.isFull ? "err" : "ok"],
    ["aof_last_cow_size", 0],
    ["module_fork_in_progress", 0],
    ["module_fork_last_cow_size", 0],
    ...(raft.loading === null ? [] : loading(raft.loading, Math.floor(wallMicros / 1e6))),
  ];
}

function loading(status: LoadingStatus, nowSeconds: number): readonly Field[] {
  const { startedAtSeconds, totalBytes, loadedBytes } = status;
  const elapsedSeconds = nowSeconds - startedAtSeconds;
  // As Redis estimates it: a second where there is nothing to go by.
  const leftSeconds =
    elapsedSeconds <= 0 ? 1 : Math.floor((elapsedSeconds * (totalBytes - loadedBytes)) / (loadedBytes + 1));
  return [
    ["loading_start_time", startedAtSeconds],
    ["loading_total_bytes", totalBytes],
    ["loading_loaded_bytes", loadedBytes],
    ["loading_loaded_perc", (totalBytes === 0 ? 0 : (loadedBytes / totalBytes) * 100).toFixed(2)],
    ["loading_eta_seconds", leftSeconds],
  ];
}

function stats(statistics: Statistics, keys: KeyspaceStatus, figures: ServerFigures): readonly Field[] {
  const { subscriptions, tracking } = figures.messaging;
  return [
    ["total_connections_received", statistics.connectionsReceived],
    ["total_commands_processed", statistics.commandsProcessed],
    ["instantaneous_ops_per_sec", Math.round(statistics.commandRate.perSecond)],
    ["total_net_input_bytes", statistics.netInputBytes],
    ["total_net_output_bytes", statistics.netOutputBytes],
    ["instantaneous_input_kbps", kilobytes(statistics.inputRate.perSecond)],
    ["instantaneous_output_kbps", kilobytes(statistics.outputRate.perSecond)],
    ["rejected_connections", statistics.connectionsRejected],
    ["sync_full", statistics.fullSyncs],
    ["sync_partial_ok", statistics.partialSyncs],
    ["sync_partial_err", statistics.refusedPartialSyncs],
    ["expired_keys", keys.expiredKeys],
    ["evicted_keys", keys.evictedKeys],
    ["evicted_clients", statistics.evictedClients],
    ["total_eviction_exceeded_time", keys.shortMs],
    ["current_eviction_exceeded_time", keys.shortNowMs],
    ["keyspace_hits", keys.hits],
    ["keyspace_misses", keys.misses],
    ["pubsub_channels", subscriptions.count("channel")],
    ["pubsub_patterns", subscriptions.count("pattern")],
    ["pubsubshard_channels", subscriptions.count("shard")],
    ["latest_fork_usec", 0],
    ["total_forks", 0],
    ["migrate_cached_sockets", 0],
    ["slave_expires_tracked_keys", 0],
    ["active_defrag_hits", 0],
    ["active_defrag_misses", 0],
    ["active_defrag_key_hits", 0],
    ["active_defrag_key_misses", 0],
    ["total_active_defrag_time", 0],
    ["current_active_defrag_time", 0],
    ["tracking_total_keys", tracking.keyCount],
    ["tracking_total_items", tracking.itemCount],
    ["tracking_total_prefixes", tracking.prefixCount],
    ["unexpected_error_replies", 0],
    ["total_error_replies", statistics.commands.totalErrors],
    ["dump_payload_sanitizations", 0],
    ["total_reads_processed", statistics.readsProcessed],
    ["total_writes_processed", statistics.writesProcessed],
    ["io_threaded_reads_processed", 0],
    ["io_threaded_writes_processed", 0],
    ["client_query_buffer_limit_disconnections", statistics.queryBufferDisconnections],
    ["client_output_buffer_limit_disconnections", statistics.outputBufferDisconnections],
    ["acl_access_denied_auth", statistics.denied.auth],
    ["acl_access_denied_cmd", statistics.denied.command],
    ["acl_access_denied_key", statistics.denied.key],
    ["acl_access_denied_channel", statistics.denied.channel],
    ["acl_access_denied_db", statistics.denied.database],
    ["lost_log_lines", figures.lostLogLines],
    ["recent_plain_client_redirects", figures.recentPlainRedirects],
  ];
}

/** In `standalone` mode every node is a master without replicas. */
function asOnlyNode(raft: RaftStatus): RaftStatus {
  return { ...raft, role: "leader", peers: [] };
}

function cpu({ cpuTime: { system, user } }: MachineFigures): readonly Field[] {
  return [
    ["used_cpu_sys", (system / 1e6).toFixed(6)],
    ["used_cpu_user", (user / 1e6).toFixed(6)],
    ["used_cpu_sys_children", "0.000000"],
    ["used_cpu_user_children", "0.000000"],
  ];
}

function commandStats(statistics: Statistics): readonly Field[] {
  const fields: Field[] = [];
  for (const { name, calls, micros, rejectedCalls, failedCalls } of statistics.commands.used()) {
    const perCall = calls === 0 ? 0 : micros / calls;
    fields.push([
      `cmdstat_${name}`,
      `calls=${calls},usec=${Math.round(micros)},usec_per_call=${perCall.toFixed(2)},rejected_calls=${rejectedCalls},failed_calls=${failedCalls}`,
    ]);
  }
  return fields;
}

/** What would have been refused if there were several shards, where that is to come. */
function oneShardCalls(statistics: Statistics): readonly Field[] {
  const counted = [...statistics.commands.used()].filter((command) => command.oneShardCalls > 0);
  const calls = counted.map((command) => `${command.name}=${command.oneShardCalls}`);
  return calls.length === 0 ? [] : [["cluster_one_shard_calls", calls.join()]];
}

/** `percentiles` of each command's durations, in microseconds. */
function latencyStats(statistics: Statistics, percentiles: readonly number[]): readonly Field[] {
  const fields: Field[] = [];
  for (const { name, latency } of statistics.commands.used()) {
    if (latency === null) continue;
    const figures = percentiles.map(
      (percent) => `p${formatPercentile(percent)}=${(latency.percentile(percent) / 1000).toFixed(3)}`,
    );
    fields.push([`latency_percentiles_usec_${name}`, figures.join(",")]);
  }
  return fields;
}

function errorStats(statistics: Statistics): readonly Field[] {
  return statistics.commands
    .errorCounts()
    .map(([code, count]): Field => [`errorstat_${code}`, `count=${count}`]);
}

function keyspace(databases: KeyspaceStatus["databases"]): readonly Field[] {
  return databases.map(({ index, keys, expires, averageTtlMs }): Field => [
    `db${index}`,
    `keys=${keys},expires=${expires},avg_ttl=${averageTtlMs}`,
  ]);
}

/** What operators would look up on the machine itself; what it does not tell is left out. */
function machine({
  processors,
  openFilesMax,
  hugePages,
  disk,
  memoryLimitBytes,
}: MachineFigures): readonly Field[] {
  return [
    ["machine_processors", processors],
    ...known("machine_open_files_max", openFilesMax),
    ...(hugePages === "" ? [] : [["machine_huge_pages", hugePages] as const]),
    ...known("machine_disk_total_bytes", disk?.totalBytes ?? null),
    ...known("machine_disk_free_bytes", disk?.freeBytes ?? null),
    ...known("machine_memory_limit_bytes", memoryLimitBytes),
  ];
}

function section(title: string, level: Section["level"], fields: Section["fields"]): Section {
  return { name: title.toLowerCase(), title, level, fields };
}

function kilobytes(bytes: number): string {
  return (bytes / 1024).toFixed(2);
}

function known(name: Field[0], value: number | null): readonly Field[] {
  return value === null ? [] : [[name, value]];
}
