// The sections of INFO that only vlot has, as metrics. Their fields begin with `archive_`, `tier_` and `cross_shard_`.

import type { InfoFields } from "../../health/info-fields.ts";
import type { FieldMetric, MetricText } from "./metric-text.ts";

const archiveMetrics: readonly FieldMetric[] = [
  ["enabled", "1 if archive-url is set."],
  ["interval_seconds", "The option archive-interval.", "interval_ms"],
  ["restorable_index", "Index of the newest entry that can be restored."],
  ["oldest_restorable_timestamp_seconds", "The oldest time that can be restored.", "oldest_restorable_time"],
  [
    "newest_restorable_timestamp_seconds",
    "Time of the newest entry that can be restored.",
    "newest_restorable_time",
  ],
  ["lag_entries", "Applied entries that cannot be restored yet; 0 on a follower."],
  ["lag_seconds", "Age of the oldest entry that cannot be restored yet; 0 on a follower.", "lag_ms"],
  ["gaps_total", "Gaps that this node has recorded in the archive."],
  ["uploaded_objects_total", "Objects uploaded to the archive."],
  ["uploaded_bytes_total", "Bytes uploaded to the archive."],
  ["failures_total", "Failed attempts to read or write the archive."],
];

const tierMetrics: readonly FieldMetric[] = [
  ["budget_bytes", "The option tier-memory.", "memory"],
  ["hot_bytes", "Size of the values in memory."],
  ["cold_values", "Values that are only on disk."],
  ["cold_bytes", "Size of the values that are only on disk."],
  ["cold_pages", "Pages of large values that are only on disk."],
  ["resident_bytes", "Size of the keys and of all else that cannot leave memory."],
  ["max_resident_bytes", "The resident size from which writes are refused.", "max_resident"],
  ["file_bytes", "Size of the tier's files."],
  ["dead_bytes", "Bytes in the tier's files that no key refers to."],
  ["retained_bytes", "Size of the files that only the checkpoint still needs."],
  ["scrubbed_bytes_total", "Bytes that the scrub has verified."],
  ["corrupt_pages", "Pages in use whose checksum is wrong."],
  ["corrupt_keys", "Keys whose values cannot be read on this node."],
  ["lost_keys", "Corrupt keys that no member can read any more."],
  ["hits_total", "Uses of keys that needed no value from disk."],
  ["misses_total", "Uses of keys that needed a value from disk."],
  ["reads_total", "Reads of values for commands."],
  ["read_seconds_total", "Time of the reads for commands.", "read_usec"],
  ["blocking_reads_total", "Reads for commands that were not prefetched."],
  ["scan_reads_total", "Reads for snapshots, indexes and migrations."],
  ["written_bytes_total", "Bytes written to the tier's files."],
];

const crossShardMetrics: readonly FieldMetric[] = [
  ["commands_total", "Commands on several shards that this node has coordinated."],
  ["commands_seconds_total", "Time that those commands took, without blocking.", "commands_usec"],
  ["reads_total", "Reads of several shards that needed no locks."],
  ["commits_total", "Two-phase commits that this node has coordinated."],
  ["retries_total", "Attempts that were given up and repeated."],
  ["lock_waits_total", "Times that this node has held a command back for a lock."],
  ["lock_wait_seconds_total", "Time during which some command waited for a lock.", "lock_wait_usec"],
  ["prepared", "Transactions that hold locks in this shard."],
  ["decisions", "Commits that another shard may not have finished."],
  ["oldest_seconds", "For how long the oldest transaction has held its locks.", "oldest_usec"],
];

/** A node without `archive-url` has only `vlot_archive_enabled`. */
export function addArchiveMetrics(text: MetricText, fields: InfoFields): void {
  text.fields("vlot_archive_", archiveMetrics, (field) => valueOf(fields, `archive_${field}`));
  const state = fields.get("archive_state");
  if (state === undefined) return;
  const help = "1 while this node's latest attempt to read or write the archive has failed.";
  text.single("vlot_archive_failing", help, Number(state === "failing"));
}

/** A node without a tier has none. */
export function addTierMetrics(text: MetricText, fields: InfoFields): void {
  if (fields.get("tier_memory") === undefined) return;
  text.fields("vlot_tier_", tierMetrics, (field) => valueOf(fields, `tier_${field}`));
  const help = "1 while the tier's files cannot be written, and values stay in memory.";
  text.single("vlot_tier_failing", help, Number(fields.get("tier_write_error") !== ""));
}

/** A cluster of one shard has none. */
export function addCrossShardMetrics(text: MetricText, fields: InfoFields): void {
  text.fields("vlot_cross_shard_", crossShardMetrics, (field) => valueOf(fields, `cross_shard_${field}`));
}

/** Durations are in seconds. An unknown time is left out, so that no graph shows 1970. */
function valueOf(fields: InfoFields, field: string): number | null {
  const value = fields.get(field);
  if (value === undefined || (field.endsWith("_time") && value === "0")) return null;
  return Number(value) / (field.endsWith("_ms") ? 1000 : field.endsWith("_usec") ? 1e6 : 1);
}
