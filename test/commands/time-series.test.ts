// The time series commands. The replies in time-series-replies.txt are those of RedisTimeSeries 8.8.

import { expect, test } from "bun:test";
import { SeededRandom } from "../../src/base/random.ts";
import { elementCommands } from "../../src/engine/effects/rebuilding.ts";
import { stateDigest } from "../../src/keyspace/snapshots/snapshot.ts";
import { dumpOf } from "../../src/rdb/dump.ts";
import { seriesRound } from "../differential/generator/series-calls.ts";
import { replay } from "../differential/reply-script.ts";
import { InProcessTarget } from "../differential/targets/in-process-target.ts";
import { recount } from "../keyspace/recount.ts";
import { reloaded } from "../keyspace/reloaded.ts";
import { CommandHarness, startMs } from "./harness.ts";
import { parseCompactionPolicy } from "../../src/config/time-series-options.ts";
import { aggregations } from "../../src/values/time-series/aggregations.ts";

const valueOf = (h, key) => h.keyspace.db(0).peek(key).value;
const samplesOf = (h, key) => h.run(`TS.RANGE ${key} - +`);

function withRule() {
  const h = new CommandHarness();
  for (const line of [
    "TS.CREATE s LABELS a b",
    "TS.CREATE d",
    "TS.CREATERULE s d AGGREGATION sum 10",
    "TS.ADD s 1 1",
  ])
    h.run(line);
  return h;
}

test("commands answer as in time-series-replies.txt", async () => {
  const script = await Bun.file(`${import.meta.dir}/time-series-replies.txt`).text();
  expect(await replay(script, { resp2: new InProcessTarget(), resp3: new InProcessTarget() })).toBe(script);
});

test("samples of any distance and value come back exactly, in whatever order they are added", () => {
  const h = new CommandHarness();
  const random = new SeededRandom(1);
  const model = new Map();
  h.run("TS.CREATE k CHUNK_SIZE 128 DUPLICATE_POLICY LAST");
  for (let left = 1500; left > 0; left--) {
    const time = Math.floor(2 ** random.below(53) * (1 + random.below(50) / 51));
    const value = [random.below(3), random.below(1e9) / 7, -(2 ** (random.below(2000) - 1000))][
      random.below(3)
    ];
    model.set(time, value);
    h.run(`TS.ADD k ${time} ${value}`);
  }
  const texts = samplesOf(h, "k")
    .replaceAll(/\d+\) |\(integer\) /g, "")
    .trim()
    .split(/\s+/);
  expect(texts.map(Number)).toEqual([...model].sort(([one], [other]) => one - other).flat());
});

test("random series survive a snapshot, are counted exactly, and are rebuilt by their effects", () => {
  const [h, replica] = [new CommandHarness(), new CommandHarness()];
  const effects = [];
  h.effects.consumers.push({ wantsEffects: true, stepEnded: (step) => effects.push(...step) });
  for (const args of seriesRound(new SeededRandom(2), 600)) h.runArgs(args);
  const loaded = reloaded(h.keyspace);
  expect([stateDigest(loaded), loaded.dataBytes]).toEqual([stateDigest(h.keyspace), recount(h.keyspace)]);
  expect([...loaded.db(0).labels.keysWith("e", "1")].sort()).toEqual(
    [...h.keyspace.db(0).labels.keysWith("e", "1")].sort(),
  );
  for (const { args } of effects) replica.runArgs(args);
  for (const key of ["s0", "s1", "d0", "d2", "d3", "p0", "p1"])
    expect(samplesOf(replica, key)).toBe(samplesOf(h, key));
});

test("the effects of a write have the entry's time, and the bucket that a rule has written", () => {
  const h = withRule();
  const effects = [];
  h.effects.consumers.push({ wantsEffects: true, stepEnded: (step) => effects.push(...step) });
  const { version } = h.keyspace.db(0).peek("d");
  h.run("TS.ADD s * 2");
  h.run("TS.INCRBY s 3");
  expect(effects.map(({ args }) => args.join(" "))).toEqual([
    `TS.ADD s ${startMs} 2`,
    "TS.ADD d 0 1 ON_DUPLICATE LAST",
    `TS.INCRBY s 3 TIMESTAMP ${startMs}`,
  ]);
  expect(h.keyspace.db(0).peek("d").version).toBeGreaterThan(version);
});

test("a copy and a DUMP payload have no rules and are independent; an import's payload keeps the rules", () => {
  const h = withRule();
  h.run("COPY s copy");
  h.runArgs(["RESTORE", "restored", "0", h.replyTo(["DUMP", "s"]).text]);
  for (const args of elementCommands("rebuilt", valueOf(h, "copy"), 16)) h.runArgs(args);
  const before = samplesOf(h, "s");
  const payloads = ["s", "d"].map((key) => [key, "0", dumpOf(valueOf(h, key))]);
  h.run("TS.ADD s 2 5");
  for (const key of ["copy", "restored", "rebuilt"])
    expect([samplesOf(h, key), valueOf(h, key).rules]).toEqual([before, []]);
  expect(h.run("TS.QUERYINDEX a=b").split("\n")).toHaveLength(4);
  h.run("FLUSHALL");
  for (const payload of payloads) h.runArgs(["RESTORE", ...payload]);
  h.run("TS.ADD s 15 1");
  expect(valueOf(h, "d").lastValue).toBe(1);
});

test.each(["DEL d", "PEXPIRE d 1", "SET d v", "MOVE d 1"])(
  "a rule ends with %s, and writes no new key of that name",
  (line) => {
    const h = withRule();
    h.run(line);
    h.nowMs += 5;
    for (const next of ["TS.ADD s 15 1", "DEL d", "TS.CREATE d", "TS.ADD s 25 1"])
      expect(h.run(next)).not.toContain("error");
    expect(valueOf(h, "d").size).toBe(0);
    expect(h.run("TS.CREATERULE s d AGGREGATION max 5")).toBe("OK");
  },
);

test("the index of labels follows expiry, a swap and a rollback", () => {
  const h = withRule();
  const savepoint = h.keyspace.beginSavepoint();
  h.run("TS.ALTER s LABELS a c");
  h.run("TS.CREATE t LABELS a b");
  savepoint.rollBack();
  expect([h.run("TS.QUERYINDEX a=b"), h.run("TS.QUERYINDEX a=c")]).toEqual(['1) "s"', "(empty array)"]);
  h.run("SWAPDB 0 1");
  expect(h.run("TS.QUERYINDEX a=b")).toBe("(empty array)");
  h.dbIndex = 1;
  h.run("PEXPIRE s 5");
  expect(h.run("TS.QUERYINDEX a=b")).toBe('1) "s"');
  h.nowMs += 5;
  expect(h.run("TS.QUERYINDEX a=b")).toBe("(empty array)");
});

test("TS.DEL computes the buckets in its range again, even if it deletes nothing", () => {
  const h = new CommandHarness();
  const lines =
    "TS.ADD s 1 3, TS.CREATE d, TS.CREATERULE s d AGGREGATION sum 10, TS.ADD s 2 4, TS.DEL s 5 6, TS.ADD s 11 1";
  for (const line of lines.split(", ")) h.run(line);
  expect(valueOf(h, "d").lastValue).toBe(7);
});

test("an average is finite when the sum is not", () => {
  const h = new CommandHarness();
  for (const time of [1, 2, 3]) h.run(`TS.ADD k ${time} ${Number.MAX_VALUE}`);
  expect(h.run("TS.RANGE k - + AGGREGATION avg 5")).toContain("1.7976931348623157E308");
});

test("a command beyond a limit gets an error, and changes nothing", () => {
  const h = new CommandHarness();
  h.run("TS.ADD k 0 1");
  h.run("TS.ADD k 9007199254740991 1");
  expect(h.run("TS.ADD k 9007199254740992 1")).toContain("limited to 9007199254740991");
  expect(h.run("TS.RANGE k - + AGGREGATION sum 1 EMPTY")).toContain("empty buckets");
  expect(h.run("TS.RANGE k - + COUNT 2 AGGREGATION sum 1 EMPTY")).toContain("(integer) 1");
  const late = Array.from({ length: 12_000 }, (_, at) => ["k", `${20_000 - at}`, "1"]).flat();
  expect(h.runArgs(["TS.MADD", ...late])).toContain("more work than one command may do");
  expect(valueOf(h, "k").size).toBe(2);
});

test("ts-compaction-policy takes every aggregation, and no malformed rule", () => {
  const all = aggregations.map(({ name }) => `${name.toUpperCase()}:2M:0:5m`).join(";");
  expect(parseCompactionPolicy(all)).toEqual(
    aggregations.map(({ name }) => ({
      aggregation: name,
      durationMs: 120_000,
      retentionMs: 0,
      alignmentMs: 5,
    })),
  );
  const malformed = [
    "max:1s",
    "max:0:0",
    "max:5:0",
    "top:1s:0",
    "max:1S:0",
    "max:1s:0:0:0",
    "max:999999999999d:0",
  ];
  for (const text of [...malformed, "max:1s:0;".repeat(1001)]) expect(parseCompactionPolicy(text)).toBeNull();
});

test("effects give the same series on a server that has the default options", () => {
  const [h, replica] = [new CommandHarness(), new CommandHarness()];
  h.effects.consumers.push({
    wantsEffects: true,
    stepEnded: (step) => step.forEach(({ args }) => expect(replica.runArgs(args)).not.toContain("error")),
  });
  h.run("RAFT.SETTINGS SET ts-duplicate-policy sum ts-retention-policy 99 ts-compaction-policy max:10m:0");
  for (const line of [
    "TS.CREATE c",
    "TS.ADD c 1 1",
    "TS.ADD c 1 2",
    "TS.ADD s 1 4",
    "TS.ADD s 1 3",
    "TS.ADD s 11 1",
  ])
    h.run(line);
  h.run("TS.MADD s_MAX_10 0 10");
  expect([valueOf(h, "c").lastValue, valueOf(h, "s_MAX_10").lastValue]).toEqual([3, 17]);
  for (const key of ["c", "s"]) expect(replica.run(`TS.INFO ${key}`)).toBe(h.run(`TS.INFO ${key}`));
  for (const key of ["c", "s", "s_MAX_10"]) expect(samplesOf(replica, key)).toBe(samplesOf(h, key));
  expect(h.keyspace.dataBytes).toBe(recount(h.keyspace));
});

test("automatic rules beyond maxmemory or the budget create nothing", () => {
  const h = new CommandHarness();
  const policy = Array.from({ length: 1000 }, (_, at) => `max:${at + 1}s:0`).join(";");
  h.run(`RAFT.SETTINGS SET ts-compaction-policy ${policy}`);
  expect(h.run(`TS.ADD s 1 1 LABELS ${"a b ".repeat(5000)}`)).toContain("has changed nothing");
  h.keyspace.limits = { ...h.keyspace.limits, memoryBytes: 200_000 };
  expect(h.run("TS.INCRBY s 1")).toContain("OOM");
  expect(h.run("DBSIZE")).toBe("(integer) 0");
});
