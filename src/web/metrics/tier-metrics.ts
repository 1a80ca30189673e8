// The figures of `INFO tier` as metrics. A node without a tier has none.

import type { InfoFields } from "../../health/info-fields.ts";
import type { MetricKind, MetricText } from "./metric-text.ts";

/** `field` follows `tier_` in INFO, and `name` follows `vlot_tier_`. */
type Row = readonly [field: string, name: string, kind: MetricKind, help: string];

const rows: readonly Row[] = [
  ["memory", "budget_bytes", "gauge", "The option tier-memory."],
  ["hot_bytes", "hot_bytes", "gauge", "Size of the values in memory."],
  ["cold_values", "cold_values", "gauge", "Values that are only on disk."],
  ["cold_bytes", "cold_bytes", "gauge", "Size of the values that are only on disk."],
  ["cold_pages", "cold_pages", "gauge", "Pages of large values that are only on disk."],
  ["resident_bytes", "resident_bytes", "gauge", "Size of the keys and of all else that cannot leave memory."],
  ["max_resident", "max_resident_bytes", "gauge", "The resident size from which writes are refused."],
  ["file_bytes", "file_bytes", "gauge", "Size of the tier's files."],
  ["dead_bytes", "dead_bytes", "gauge", "Bytes in the tier's files that no key refers to."],
  ["retained_bytes", "retained_bytes", "gauge", "Size of the files that only the checkpoint still needs."],
  ["scrubbed_bytes", "scrubbed_bytes_total", "counter", "Bytes that the scrub has verified."],
  ["corrupt_pages", "corrupt_pages", "gauge", "Pages in use whose checksum is wrong."],
  ["hits", "hits_total", "counter", "Uses of keys that needed no value from disk."],
  ["misses", "misses_total", "counter", "Uses of keys that needed a value from disk."],
  ["reads", "reads_total", "counter", "Reads of values for commands."],
  ["read_usec", "read_seconds_total", "counter", "Time of the reads for commands."],
  ["blocking_reads", "blocking_reads_total", "counter", "Reads for commands that were not prefetched."],
  ["scan_reads", "scan_reads_total", "counter", "Reads for snapshots, indexes and migrations."],
  ["written_bytes", "written_bytes_total", "counter", "Bytes written to the tier's files."],
];

const prefix = "vlot_tier_";

/** `fields` are those of INFO's section. */
export function addTierMetrics(text: MetricText, fields: InfoFields): void {
  if (fields.get("tier_memory") === undefined) return;
  for (const [field, name, kind, help] of rows) {
    const value = Number(fields.get(`tier_${field}`));
    text.single({ name: prefix + name, kind, help }, field.endsWith("_usec") ? value / 1e6 : value);
  }
  const help = "1 while the tier's files cannot be written, and values stay in memory.";
  text.single(
    { name: `${prefix}failing`, kind: "gauge", help },
    Number(fields.get("tier_write_error") !== ""),
  );
}
