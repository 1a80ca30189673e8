// Change feeds under maxmemory.

import { expect, test } from "bun:test";
import { guaranteesLevel } from "../../src/base/version.ts";
import { streamAt } from "../../src/engine/feeds/streams.ts";
import { evictDownTo } from "../../src/keyspace/immediate-eviction.ts";
import { usedMemory } from "../../src/keyspace/memory-limit.ts";
import { feedErrors } from "../../src/resp/feed-errors.ts";
import { entriesOf, harnessAfter, harnessAt, runAll } from "./feed-streams.ts";
import type { CommandHarness } from "./harness.ts";

const limit = "RAFT.LIMITS 100000 none 0";
const groups = ["XGROUP CREATE f stuck 0", "XGROUP CREATE f good 0"];
const readStuck = "XREADGROUP GROUP stuck c STREAMS f >";

function change(h: CommandHarness, count: number): void {
  expect(h.runArgs(["MSET", ...Array.from({ length: count }, () => ["k", "v"]).flat()])).toBe("OK");
}

/** Reads and acknowledges until nothing is left. Returns how many entries it got. */
function consume(h: CommandHarness, group: string): number {
  const ids = h.run(`XREADGROUP GROUP ${group} c STREAMS f >`).match(/\d{13}-\d+/g) ?? [];
  if (ids.length === 0) return 0;
  h.runArgs(["XACK", "f", group, ...ids]);
  return ids.length + consume(h, group);
}

function countAfterStuckReads(h: CommandHarness, rounds: number): number {
  let count = 0;
  for (let round = 0; round < rounds; round++) {
    change(h, 125);
    h.run(readStuck);
    count += consume(h, "good");
  }
  return count;
}

test("a group that never acknowledges costs the others no entry, and gets an error before memory runs out", () => {
  const h = harnessAfter("CHANGEFEED CREATE f", limit, ...groups);
  expect(countAfterStuckReads(h, 3)).toBe(375);
  expect([h.run("XLEN f"), h.run("XPENDING f stuck").split("\n")[0]]).toEqual([
    "(integer) 375",
    "1) (integer) 375",
  ]);
  expect(countAfterStuckReads(h, 10)).toBe(1250);
  expect(usedMemory(h.keyspace)).toBeLessThan(100_000);
  expect(h.run(readStuck)).toContain(feedErrors.tooManyPending);
  runAll(
    h,
    "XREADGROUP GROUP stuck c COUNT 1 STREAMS f 0",
    "XREADGROUP GROUP stuck c COUNT 1 NOACK STREAMS f >",
  );
  runAll(h, "XGROUP DELCONSUMER f stuck c", readStuck);
});

test("when memory is short, the groups together get the feed's share, and each at least its equal part", () => {
  const h = harnessAfter("CHANGEFEED CREATE f", "SETRANGE filler 70000 v", ...groups);
  change(h, 300);
  runAll(h, limit);
  const pendingBytes = ["stuck", "good"].map(
    (group) => 120 * h.run(`XREADGROUP GROUP ${group} c STREAMS f >`).match(/\d{13}-\d+/g)!.length,
  );
  // The groups themselves take a little of the share.
  expect(pendingBytes[0]).toBeWithin(23_000, 25_001);
  expect(pendingBytes[1]).toBeWithin(11_000, 12_501);
});

test("below feature level 15, pending entries count towards the feed's share", () => {
  const h = harnessAt(guaranteesLevel - 1, "CHANGEFEED CREATE f", limit, ...groups);
  expect(countAfterStuckReads(h, 8)).toBeLessThan(1000);
  runAll(h, readStuck);
});

test("the pending entries of an ordinary stream are not limited", () => {
  const h = harnessAfter("CHANGEFEED CREATE f", ...groups);
  change(h, 1000);
  runAll(h, "RENAME f copy", limit);
  expect(h.run("XREADGROUP GROUP good c STREAMS copy >").match(/\d{13}-\d+/g)).toHaveLength(1000);
});

test("streams are trimmed at once when maxmemory is lowered or a feed is added", () => {
  const h = harnessAfter("CHANGEFEED CREATE f");
  change(h, 1500);
  const stream = streamAt(h.keyspace, "f")!;
  runAll(h, limit);
  expect(stream.entryBytes).toBeWithin(21_000, 25_001);
  runAll(h, "CHANGEFEED CREATE g MATCH none");
  expect(stream.entryBytes).toBeWithin(8500, 12_501);
});

test("a change is appended although memory is full", () => {
  const h = harnessAfter("SET a v", "CHANGEFEED CREATE f", "RAFT.LIMITS 1 none 0", "DEL a");
  expect([h.run("SET b v").slice(0, 11), entriesOf(h)]).toEqual(["(error) OOM", ["1 del 0 a"]]);
});

test("eviction within a log entry leaves the stream too", () => {
  const h = harnessAfter("CHANGEFEED CREATE f", "SET a v");
  h.keyspace.limits = { ...h.keyspace.limits, evicts: "all" };
  evictDownTo(h.keyspace, 0, new Set());
  expect([h.run("EXISTS a"), entriesOf(h)]).toEqual(["(integer) 0", ["1 set 0 a", "2 evicted 0 a"]]);
});

test("a stream with a TTL can be evicted, and the numbering shows it", () => {
  const h = harnessAfter("CHANGEFEED CREATE f", "SET a v", "EXPIRE f 100", "RAFT.EVICT 1000 f", "SET b v");
  expect(entriesOf(h)).toEqual(["2 set 0 b"]);
});
