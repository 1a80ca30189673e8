// The figures of `INFO archive` as metrics. A node without `archive-url` has only `vlot_archive_enabled`.

import type { InfoFields } from "../../health/info-fields.ts";
import type { MetricKind, MetricText } from "./metric-text.ts";

/** `field` follows `archive_` in INFO, and `name` follows `vlot_archive_`. */
type Row = readonly [field: string, name: string, kind: MetricKind, help: string];

const rows: readonly Row[] = [
  ["enabled", "enabled", "gauge", "1 if archive-url is set."],
  ["interval_ms", "interval_seconds", "gauge", "The option archive-interval."],
  ["restorable_index", "restorable_index", "gauge", "Index of the newest entry that can be restored."],
  [
    "oldest_restorable_time",
    "oldest_restorable_timestamp_seconds",
    "gauge",
    "The oldest time that can be restored.",
  ],
  [
    "newest_restorable_time",
    "newest_restorable_timestamp_seconds",
    "gauge",
    "Time of the newest entry that can be restored.",
  ],
  ["lag_entries", "lag_entries", "gauge", "Applied entries that cannot be restored yet; 0 on a follower."],
  ["lag_ms", "lag_seconds", "gauge", "Age of the oldest entry that cannot be restored yet; 0 on a follower."],
  ["gaps", "gaps_total", "counter", "Gaps that this node has recorded in the archive."],
  ["uploaded_objects", "uploaded_objects_total", "counter", "Objects uploaded to the archive."],
  ["uploaded_bytes", "uploaded_bytes_total", "counter", "Bytes uploaded to the archive."],
  ["failures", "failures_total", "counter", "Failed attempts to read or write the archive."],
];

const prefix = "vlot_archive_";

/** `fields` are those of INFO's section. An unknown time is left out, so that no graph shows 1970. */
export function addArchiveMetrics(text: MetricText, fields: InfoFields): void {
  for (const [field, name, kind, help] of rows) {
    const value = fields.get(`archive_${field}`);
    if (value === undefined || (field.endsWith("_time") && value === "0")) continue;
    text.single({ name: prefix + name, kind, help }, Number(value) / (field.endsWith("_ms") ? 1000 : 1));
  }
  const state = fields.get("archive_state");
  if (state === undefined) return;
  const help = "1 while this node's latest attempt to read or write the archive has failed.";
  text.single({ name: `${prefix}failing`, kind: "gauge", help }, Number(state === "failing"));
}
