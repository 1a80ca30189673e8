// The figures of `INFO crossshard` as metrics. A cluster of one shard has none.

import type { InfoFields } from "../../health/info-fields.ts";
import type { MetricKind, MetricText } from "./metric-text.ts";

/** `field` follows `cross_shard_` in INFO, and `name` follows `vlot_cross_shard_`. */
type Row = readonly [field: string, name: string, kind: MetricKind, help: string];

const rows: readonly Row[] = [
  ["commands", "commands_total", "counter", "Commands on several shards that this node has coordinated."],
  ["commands_usec", "commands_seconds_total", "counter", "Time that those commands took, without blocking."],
  ["reads", "reads_total", "counter", "Reads of several shards that needed no locks."],
  ["commits", "commits_total", "counter", "Two-phase commits that this node has coordinated."],
  ["retries", "retries_total", "counter", "Attempts that were given up and repeated."],
  ["lock_waits", "lock_waits_total", "counter", "Times that this node has held a command back for a lock."],
  [
    "lock_wait_usec",
    "lock_wait_seconds_total",
    "counter",
    "Time during which some command waited for a lock.",
  ],
  ["prepared", "prepared", "gauge", "Transactions that hold locks in this shard."],
  ["decisions", "decisions", "gauge", "Commits that another shard may not have finished."],
  ["oldest_usec", "oldest_seconds", "gauge", "For how long the oldest transaction has held its locks."],
];

/** `fields` are those of INFO's section. */
export function addCrossShardMetrics(text: MetricText, fields: InfoFields): void {
  for (const [field, name, kind, help] of rows) {
    const value = fields.get(`cross_shard_${field}`);
    if (value === undefined) continue;
    text.single(
      { name: `vlot_cross_shard_${name}`, kind, help },
      Number(value) / (field.endsWith("_usec") ? 1e6 : 1),
    );
  }
}
