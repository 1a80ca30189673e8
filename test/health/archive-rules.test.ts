// What doctor, status and the console say about the archive.

import { expect, test } from "bun:test";
import { differentArchives } from "../../src/health/archive-rules.ts";
import { archiveLines, archiveSummary } from "../../src/health/archive-view.ts";
import { type MadeUpNode, seen, well } from "./made-up-cluster.ts";

function archiving(info: MadeUpNode["info"] = {}, url: string | null = "s3://b/p"): MadeUpNode {
  const usual = {
    archive_enabled: 1,
    archive_state: "archiving",
    archive_interval_ms: 1000,
    archive_oldest_restorable_time: 1_790_000_000,
  };
  return { info: { ...usual, ...info }, settings: url === null ? {} : { "archive-url": url } };
}

const standby = archiving({ archive_state: "standby" });
const failing = archiving({ archive_state: "failing", archive_last_error: "cannot list /caf\xc3\xa9" });
const lagging = (lagMs: number, info: MadeUpNode["info"] = {}): MadeUpNode =>
  archiving({ archive_lag_ms: lagMs, archive_lag_entries: 7, ...info });

async function findingsOf(...nodes: readonly MadeUpNode[]): Promise<string[]> {
  const view = await seen(nodes);
  return [...view.findings, ...differentArchives(view.nodes)].map(
    ({ severity, text, command }) => `${severity} | ${text} | ${command}`,
  );
}

async function linesOf(...leaders: readonly MadeUpNode[]): Promise<readonly string[]> {
  return archiveLines(archiveSummary(await Promise.all(leaders.map((leader) => seen([leader])))));
}

test("a cluster without an archive gets no finding and no line", async () => {
  const without = { info: { archive_enabled: 0 }, settings: { "archive-url": "" } };
  expect(await findingsOf(without, without, well)).toEqual([]);
  expect(await linesOf(without, well)).toEqual([]);
});

test("the lag is judged by archive-interval", async () => {
  expect(await findingsOf(lagging(12_000), standby, standby)).toEqual([]);
  expect(await findingsOf(lagging(60_000, { archive_interval_ms: 60_000 }), standby, standby)).toEqual([]);
  expect(await findingsOf(lagging(13_000), standby, standby)).toEqual([
    expect.stringMatching(/^risk .* leader 10.0.0.1:1 is 13 seconds \(7 log entries\) behind/),
  ]);
});

test("a failing leader or follower is reported with its error", async () => {
  expect(await findingsOf(failing, standby, failing)).toEqual([
    expect.stringMatching(
      /^risk \| Archiving fails on the leader 10.0.0.1:1 \(and on 10.0.0.1:3\).*: cannot list \/café/,
    ),
  ]);
  expect(await findingsOf(archiving(), standby, failing)).toEqual([
    expect.stringMatching(/^risk \| 10.0.0.1:3 cannot read the archive.*: cannot list \/café/),
  ]);
});

test("a gap is a hint, also on a former leader", async () => {
  expect(
    await findingsOf(archiving(), archiving({ archive_gaps: 2 }, "file:///caf\xc3\xa9"), standby),
  ).toEqual([
    expect.stringMatching(/^hint \| 10.0.0.1:2 has recorded 2 gaps.*\| vlot archive list 'file:\/\/\/café'$/),
    expect.stringContaining("different values of archive-url"),
  ]);
});

test("nodes with another archive-url, or without one, are named", async () => {
  expect(await findingsOf(archiving(), archiving({}, "s3://b/p/"), archiving({}, null))).toEqual([]);
  expect(await findingsOf(archiving(), archiving({}, "s3://b/q"), well)).toEqual([
    expect.stringMatching(/^risk .* but not on 10.0.0.1:3\./),
    expect.stringMatching(/^risk .* s3:\/\/b\/p on 10.0.0.1:1; s3:\/\/b\/q on 10.0.0.1:2\./),
  ]);
  expect((await findingsOf(archiving(), standby, { isAway: true })).join()).not.toContain("archive");
});

test("the line has the worst lag and the latest of the oldest times of all shards", async () => {
  expect(await linesOf(lagging(400), archiving({ archive_oldest_restorable_time: 1_790_000_060 }))).toEqual([
    "Archive: 0.4 seconds (7 log entries) behind; oldest restorable time 2026-09-21T14:14:20Z.",
  ]);
  expect(await linesOf(failing, archiving({ archive_oldest_restorable_time: 0 }))).toEqual([
    "Archive: failing, up to date; no restorable time is known yet.",
  ]);
  expect(await linesOf(archiving(), { isAway: true })).toEqual([expect.stringContaining("lag unknown")]);
  expect(await linesOf(archiving({ archive_state: "idle" }))).toEqual([expect.stringContaining("empty")]);
});
