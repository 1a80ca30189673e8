import { expect, test } from "bun:test";
import { transactionArgs } from "../../../src/engine/transactions/codec.ts";
import { stateDigest } from "../../../src/keyspace/snapshots/snapshot.ts";
import { reloaded } from "../../keyspace/reloaded.ts";
import { markOf, mayHaveChanged } from "../../../src/keyspace/key-marks.ts";
import { CommandHarness } from "../harness.ts";
import { long } from "../../support/long-tests.ts";

/** Watches `key`; the result tells whether a transaction would still run. */
function watch(harness, key) {
  const token = /\d+:[01]:\d+:\d+/.exec(harness.run(`raft.tokens ${key}`))[0];
  const args = transactionArgs([{ dbIndex: 0, key, token }], [{ dbIndex: 0, args: ["EXISTS", "x"] }], true);
  return () => harness.runArgs(args) !== "(nil)";
}

/** A number advances the time by so many milliseconds. */
function runAll(harness, steps) {
  for (const step of steps)
    if (typeof step === "number") harness.nowMs += step;
    else harness.run(step);
}

test.each([
  ["DEL", ["SET k v", "DEL k"]],
  ["its last element", ["ZADD k 1 x", "ZPOPMIN k"]],
  ["expiry", ["SET k v PX 10", 10]],
  ["the expiry of its last field", ["HSET k f v", "HPEXPIRE k 10 FIELDS 1 f", 10]],
  ["eviction", ["SET k v", "raft.evict 1000 k"]],
  ["FLUSHDB", ["SET k v", "FLUSHDB"]],
  [
    "FLUSHALL after many other keys",
    ["SET k v", "EVAL \"for i = 1, 1000 do redis.call('SET', i, 1) end\" 0", "FLUSHALL"],
  ],
  ["RENAME", ["SET from v", "RENAME from k", "RENAME k to"]],
  ["MOVE", ["SET k v", "MOVE k 1"]],
  ["SWAPDB", ["SET k v", "SWAPDB 0 1"]],
])("a missing key that was created and removed by %s fails the transaction", (_name, steps) => {
  const harness = new CommandHarness();
  const runs = watch(harness, "k");
  runAll(harness, steps);
  expect(harness.run("EXISTS k")).toBe("(integer) 0");
  expect(runs()).toBe(false);
});

test("a key that was swapped out and back fails the transaction", () => {
  const harness = new CommandHarness();
  harness.run("SET k v");
  const runs = watch(harness, "k");
  runAll(harness, ["SWAPDB 0 1", "SWAPDB 0 1"]);
  expect(runs()).toBe(false);
});

test.each([
  ["other keys", [], ["SET other v", "DEL other", "SET other v", "FLUSHALL", "DEL k"]],
  ["the same name in another database", ["SET k v", "MOVE k 1"], ["FLUSHALL"]],
  ["its removal before WATCH", ["SET k v", "DEL k"], []],
  ["a flush of many older keys", ["EVAL \"for i = 1, 1000 do redis.call('SET', i, 1) end\" 0"], ["FLUSHDB"]],
])("a missing key is not changed by %s", (_name, before, after) => {
  const harness = new CommandHarness();
  runAll(harness, before);
  const runs = watch(harness, "k");
  runAll(harness, after);
  expect(runs()).toBe(true);
});

long(test)(
  "under heavy churn, changes are never missed, others rarely count, and a snapshot gives the same answers",
  () => {
    const harness = new CommandHarness();
    const { keyspace } = harness;
    harness.run("SET first v");
    const database = keyspace.db(0);
    const churn = (prefix, count) => {
      for (let at = 0; at < count; at++) {
        database.put(prefix + at, "v");
        database.remove(prefix + at);
      }
    };
    for (let at = 0; at < 200_000; at++) database.put(`old${at}`, "v");
    const mark = markOf(keyspace, 0, "missing");
    const changedCount = (state, prefix) =>
      Array.from({ length: 2000 }).filter((_, at) => mayHaveChanged(state, 0, prefix + at, mark)).length;
    for (let at = 0; at < 200_000; at++) database.remove(`old${at}`);
    expect(changedCount(keyspace, "never")).toBe(0);
    churn("early", 50_000);
    expect(changedCount(keyspace, "never")).toBeLessThan(30);
    churn("late", 200_000);
    expect(changedCount(keyspace, "early")).toBe(2000);
    const copy = reloaded(keyspace);
    expect(stateDigest(copy)).toBe(stateDigest(keyspace));
    expect(changedCount(copy, "never")).toBe(changedCount(keyspace, "never"));
  },
);

test("a change of the pinned databases fails the transaction", () => {
  const harness = new CommandHarness();
  const runs = watch(harness, "k");
  runAll(harness, ["CLUSTER PINDB 3", "CLUSTER UNPINDB 3"]);
  expect(runs()).toBe(false);
});
