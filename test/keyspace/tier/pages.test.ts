// Large values in a tier: what stays in memory, and what a change or a walk costs.

import { describe, expect, test } from "bun:test";
import { KeyJournal } from "../../../src/engine/slots/key-journal.ts";
import { keyspaceChunks } from "../../../src/keyspace/snapshots/snapshot.ts";
import { Staging } from "../../../src/keyspace/staging.ts";
import { pageGrowth } from "../../../src/values/pages/page.ts";
import { CommandHarness } from "../../commands/harness.ts";
import { addMemoryTier } from "../../support/memory-tier.ts";
import { long } from "../../support/long-tests.ts";

const budgetBytes = 200_000;
const pageBytes = 8192;
const textOf = (at) => `${at}:`.padEnd(100, "x");
const range = (count) => Array.from({ length: count }, (_, at) => at);

/** By type: what adds a hundred elements from `at` on, a small change, and a walk through all of the value. */
const types = {
  list: [
    (at) => ["RPUSH", "k", ...range(100).map((each) => textOf(at + each))],
    "LSET k 777 new",
    "LPOS k none",
  ],
  stream: [
    (at) => ["XADD", "k", `${at + 1}-1`, "f", "x".repeat(10_000)],
    "XADD k 999999-1 f v",
    "XTRIM k MINID 1",
  ],
  hash: [
    (at) => ["HSET", "k", ...range(100).flatMap((each) => [at + each, textOf(each)])],
    "HSET k new 1",
    "HRANDFIELD k -5000",
  ],
  set: [
    (at) => ["SADD", "k", ...range(100).map((each) => textOf(at + each))],
    "SADD k new",
    "SINTERCARD 2 k k",
  ],
  zset: [
    (at) => ["ZADD", "k", ...range(100).flatMap((each) => [each, textOf(at + each)])],
    `ZINCRBY k 50 ${textOf(777)}`,
    "ZINTERCARD 2 k k",
  ],
  string: [() => ["APPEND", "k", "x".repeat(10_000)], "SETBIT k 777 0", "BITCOUNT k"],
};

/** With a value `k` of ten times the budget. */
function filled(add, budget = budgetBytes) {
  const h = new CommandHarness();
  const parts = addMemoryTier(h.keyspace, budget);
  const run = (...args) => {
    h.nowMs++;
    const reply = h.serve(args.map(String));
    parts.disk.completeAllSyncs();
    return reply;
  };
  for (let at = 0; at < 20_000; at += 100) run(...add(at));
  return { ...parts, keyspace: h.keyspace, run };
}

/** Moves everything to the tier, and returns the bytes that were stored for that. */
function flush({ files, tier }) {
  const { end } = files.segments;
  tier.budgetBytes = 1;
  for (let left = 20; left > 0; left--) tier.step();
  tier.budgetBytes = budgetBytes;
  return files.segments.end - end;
}

describe.each(Object.entries(types))("a large %s", (_, [add, change, walk]) => {
  long(test)(
    "stays within the budget while it grows, is walked through, and is written to a snapshot",
    () => {
      const { keyspace, run, tier } = filled(add);
      let peakBytes = 0;
      const load = tier.pages.load.bind(tier.pages);
      tier.pages.load = (page) => ((peakBytes = Math.max(peakBytes, tier.pages.hotBytes)), load(page));
      run(...walk.split(" "));
      expect(Array.from(keyspaceChunks(keyspace)).length).toBeGreaterThan(5);
      expect(peakBytes).toBeWithin(1, 1.2 * budgetBytes);
      expect(tier.cold.bytes).toBeGreaterThan(1.7e6);
    },
  );

  long(test)("stores its tables and at most three pages for a small change", () => {
    const parts = filled(add);
    flush(parts);
    expect(parts.tier.cold.count).toBe(1);
    expect(parts.run(...change.split(" "))).not.toStartWith("(error)");
    const tablesBytes = 0.02 * parts.keyspace.dataBytes;
    expect(flush(parts)).toBeWithin(1, 3 * pageBytes + tablesBytes);
  });

  test("needs memory for a few pages when it changes during a snapshot without a tier", () => {
    const { keyspace, run } = filled(add, Infinity);
    const chunks = keyspaceChunks(keyspace);
    chunks.next();
    const before = keyspace.tier.pages.hotBytes + pageGrowth.bytes;
    run(...change.split(" "));
    expect(keyspace.tier.pages.hotBytes + pageGrowth.bytes - before + keyspace.keptBytes).toBeWithin(
      1,
      4 * pageBytes,
    );
    chunks.return();
  });
});

test("a large value leaves no pages behind when its migration ends during a snapshot", () => {
  const { keyspace, run, tier } = filled(types.stream[0]);
  const staging = new Staging([{ first: 0, last: 0 }]);
  const { value } = keyspace.db(0).find("k");
  keyspace.stagings.set("id", staging);
  staging.putLarge(keyspace.db(0), { key: "k", value, expireAtMs: 0, version: 1 });
  keyspace.packCollections();
  const chunks = keyspaceChunks(keyspace);
  chunks.next();
  staging.moveTo(keyspace);
  keyspace.endStaging("id");
  expect(run("DEL", "k")).toBe("(integer) 1");
  expect(tier.pages.pageCount).toBeGreaterThan(100);
  expect(Array.from(chunks).length).toBeGreaterThan(5);
  while (keyspace.defragment());
  expect(tier.pages.pageCount).toBe(0);
});

test("a string that is too long to move whole moves by pages", () => {
  const { run, tier } = filled(() => ["DBSIZE"]);
  run("SET", "long", "y".repeat(9e6));
  while (tier.step());
  expect([tier.memoryBytes < 2 * budgetBytes, run("GETRANGE", "long", -2, -1)]).toEqual([true, '"yy"']);
});

test("values in use keep a part of the budget beside those that cannot leave", () => {
  const { keyspace, run, tier } = filled((at) => [
    "MSET",
    ...range(100).flatMap((each) => [`tiny${at + each}`, "t".repeat(40)]),
  ]);
  for (const at of range(200)) run("SET", `k${at}`, "v".repeat(1000));
  for (const _ of range(5)) for (const at of range(20)) run("GETRANGE", `k${at}`, 0, 1);
  expect(range(20).filter((at) => keyspace.db(0).peek(`k${at}`).isCold)).toEqual([]);
  expect([tier.cold.count > 130, tier.residentBytes > 20_000 * (72 + 40)]).toEqual([true, true]);
});

test("the journal of a migrating key stays within the budget, and gives its commands back in order", () => {
  const { keyspace, tier } = filled(types.list[0]);
  const { pageCount } = tier.pages;
  const journal = new KeyJournal(keyspace, 0, keyspace.db(0).peek("k"));
  const calls = range(2000).map((at) => [
    "RPUSH",
    "k",
    `${at}`,
    textOf(at).repeat(at % 500 === 0 ? 200 : 10),
  ]);
  for (const args of calls) journal.record({ args });
  expect(journal.bytes).toBeGreaterThan(10 * budgetBytes);
  expect(tier.pages.hotBytes).toBeLessThan(2 * budgetBytes);
  const taken = journal.take(journal.bytes / 2, 0).slice(3);
  const args = taken.filter((_, at) => at % 5 !== 0);
  expect(args.length).toBeGreaterThan(3000);
  expect(args).toEqual(calls.flat().slice(0, args.length));
  journal.free();
  expect(tier.pages.pageCount).toBe(pageCount);
});

test("the tables of a value that cannot leave count as resident, also after a copy of it has changed", () => {
  const { run, tier } = filled(() => ["RPUSH", "k", ...range(50).map(() => "x".repeat(1000))], 1_000_000);
  for (const args of [
    ["COPY", "k", "copy"],
    ["LSET", "copy", 5, "new"],
    ["DEL", "k"],
  ]) {
    run(...args);
    tier.step();
    expect(tier.residentBytes).toBeGreaterThan(0.9 * tier.pages.tableBytes);
  }
});
