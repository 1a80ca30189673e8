// INFO archive, and the metrics that are made from it.

import { expect, test } from "bun:test";
import { InfoSections } from "../../src/health/info-fields.ts";
import { archiveSection } from "../../src/server/metrics/info-archive.ts";
import { renderSections } from "../../src/server/metrics/info-section.ts";
import { addArchiveMetrics } from "../../src/web/metrics/section-metrics.ts";
import { MetricText } from "../../src/web/metrics/metric-text.ts";
import { Config } from "../../src/config/config.ts";
import type { ArchiveStatus } from "../../src/node/archiving/archive-progress.ts";

function infoOf(status: ArchiveStatus | null): string {
  const config = new Config();
  config.load("archive-url", "file:///archive", { kind: "flag", detail: "test" });
  return renderSections([archiveSection(config, () => status)]);
}

function samplesOf(info: string): string[] {
  const text = new MetricText();
  addArchiveMetrics(text, new InfoSections(info).section("Archive"));
  return text.text.split("\n").filter((line) => line.startsWith("vlot_"));
}

const failing: ArchiveStatus = {
  state: "failing",
  restorableIndex: 40,
  oldestRestorableMs: 1_790_000_000_200,
  newestRestorableMs: 1_790_000_060_900,
  lagEntries: 7,
  lagMs: 2500,
  gaps: 1,
  uploadedObjects: 3,
  uploadedBytes: 900,
  failures: 5,
  lastError: "cannot write\r\nrole:master\u001b[2J\u010a",
};

test("the last error stays on one line, without control characters", () => {
  expect(infoOf(failing)).toEndWith("\r\narchive_last_error:cannot write role:master [2J\xc4\x8a\r\n");
});

test("the metrics are in seconds, and both times lie within the restorable range", () => {
  expect(samplesOf(infoOf(failing))).toEqual([
    "vlot_archive_enabled 1",
    "vlot_archive_interval_seconds 1",
    "vlot_archive_restorable_index 40",
    "vlot_archive_oldest_restorable_timestamp_seconds 1790000001",
    "vlot_archive_newest_restorable_timestamp_seconds 1790000060",
    "vlot_archive_lag_entries 7",
    "vlot_archive_lag_seconds 2.5",
    "vlot_archive_gaps_total 1",
    "vlot_archive_uploaded_objects_total 3",
    "vlot_archive_uploaded_bytes_total 900",
    "vlot_archive_failures_total 5",
    "vlot_archive_failing 1",
  ]);
});

test("a node that is in no cluster yet is idle, and has no metric for unknown times", () => {
  const info = infoOf(null);
  expect(info).toContain("archive_enabled:1\r\narchive_state:idle\r\n");
  expect(info).toContain("archive_oldest_restorable_time:0\r\n");
  expect(samplesOf(info).join()).not.toContain("timestamp");
});
