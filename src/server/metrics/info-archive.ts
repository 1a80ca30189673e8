// INFO's section about the continuous archive.

import type { Config } from "../../config/config.ts";
import type { ArchiveStatus } from "../../node/archiving/archive-progress.ts";
import type { Field, Section } from "./info-section.ts";

/** Of a node that is not part of a cluster yet. */
const notStarted: ArchiveStatus = {
  state: "idle",
  restorableIndex: 0,
  oldestRestorableMs: null,
  newestRestorableMs: null,
  lagEntries: 0,
  lagMs: 0,
  gaps: 0,
  uploadedObjects: 0,
  uploadedBytes: 0,
  failures: 0,
  lastError: "",
  keyId: "",
};

const errorLengthMax = 1000;

/** Without `archive-url`, the section appears only when it is asked for by name. */
export function archiveSection(config: Config, status: () => ArchiveStatus | null): Section {
  const isEnabled = config.get("archive-url") !== "";
  return {
    name: "archive",
    title: "Archive",
    level: isEnabled ? "default" : "named",
    fields: () =>
      isEnabled ? fieldsOf(status() ?? notStarted, config.get("archive-interval")) : [["archive_enabled", 0]],
  };
}

function fieldsOf(archive: ArchiveStatus, intervalMs: number): readonly Field[] {
  return [
    ["archive_enabled", 1],
    ["archive_state", archive.state],
    ["archive_interval_ms", intervalMs],
    ["archive_restorable_index", archive.restorableIndex],
    // Rounded up, because a restore to the start of that second would be refused.
    ["archive_oldest_restorable_time", Math.ceil((archive.oldestRestorableMs ?? 0) / 1000)],
    ["archive_newest_restorable_time", Math.floor((archive.newestRestorableMs ?? 0) / 1000)],
    ["archive_lag_entries", archive.lagEntries],
    ["archive_lag_ms", Math.round(archive.lagMs)],
    ["archive_gaps", archive.gaps],
    ["archive_uploaded_objects", archive.uploadedObjects],
    ["archive_uploaded_bytes", archive.uploadedBytes],
    ["archive_failures", archive.failures],
    ["archive_key_id", archive.keyId],
    ["archive_last_error", oneLine(archive.lastError)],
  ];
}

/** A byte string without control characters. The store's client has already removed credentials from `text`. */
function oneLine(text: string): string {
  const line = text.slice(0, errorLengthMax).replace(/[\p{Cc}\p{Zl}\p{Zp}]+/gu, " ");
  return Buffer.from(line).toString("latin1");
}
