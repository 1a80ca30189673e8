// The Bloom filter commands. The replies in bloom-replies.txt were recorded from RedisBloom 8.8.

import { expect, test } from "bun:test";
import { Budget } from "../../src/base/budget.ts";
import { elementCommands } from "../../src/engine/effects/rebuilding.ts";
import { stateDigest } from "../../src/keyspace/snapshots/snapshot.ts";
import { replay } from "../differential/reply-script.ts";
import { InProcessTarget } from "../differential/targets/in-process-target.ts";
import { EffectLog } from "../engine/effects/effect-log.ts";
import { reloaded } from "../keyspace/reloaded.ts";
import { CommandHarness } from "./harness.ts";

const outOfMemory = "(error) OOM command not allowed when used memory > 'maxmemory'.";
const items = (length, prefix = "item") => Array.from({ length }, (_, at) => prefix + at);
const dumpOf = (h, key) => h.replyTo(["DUMP", key]).text;
const filterOf = (h, key) => h.keyspace.db(0).peek(key).value;
const headerOf = (h, key) => [...elementCommands(key, filterOf(h, key), 15)][0][3];

test("commands answer as in bloom-replies.txt", async () => {
  const script = await Bun.file(`${import.meta.dir}/bloom-replies.txt`).text();
  expect(await replay(script, { resp2: new InProcessTarget(), resp3: new InProcessTarget() })).toBe(script);
});

test("a filter of several pages survives COPY, RESTORE, its chunks and a snapshot, and its copies are independent", () => {
  const h = new CommandHarness();
  h.runArgs(["BF.INSERT", "k", "CAPACITY", "100", "EXPANSION", "700", "ITEMS", ...items(2000)]);
  const payload = dumpOf(h, "k");
  expect(payload.length).toBeGreaterThan(100_000);
  h.run("COPY k copy");
  h.runArgs(["RESTORE", "restored", "0", payload]);
  for (const args of elementCommands("loaded", filterOf(h, "k"), 15)) expect(h.runArgs(args)).toBe("OK");
  h.runArgs(["BF.MADD", "k", ...items(100, "later")]);
  const changed = dumpOf(h, "k");
  expect(changed).not.toBe(payload);
  for (const key of ["copy", "restored", "loaded"]) expect(dumpOf(h, key)).toBe(payload);
  h.runArgs(["BF.MADD", "copy", ...items(100, "other")]);
  expect(dumpOf(h, "k")).toBe(changed);
  const loaded = reloaded(h.keyspace);
  expect([stateDigest(loaded), loaded.dataBytes]).toEqual([stateDigest(h.keyspace), h.keyspace.dataBytes]);
});

test("a size beyond maxmemory or the limit is refused, and changes nothing", () => {
  const h = new CommandHarness();
  h.run("BF.RESERVE large 0.01 1000000");
  const [header, payload] = [headerOf(h, "large"), dumpOf(h, "large")];
  h.run("DEL large");
  h.run("BF.INSERT k CAPACITY 50 EXPANSION 30000 ITEMS a");
  h.run("BF.INSERT huge CAPACITY 20000 EXPANSION 30000 ITEMS a");
  const before = stateDigest(h.keyspace);
  for (const args of [
    ["BF.RESERVE", "new", "0.01", "1000000000"],
    ["BF.MADD", "huge", ...items(21_000)],
  ])
    expect(h.runArgs(args)).toEndWith("limited to 500 MB");
  expect(stateDigest(h.keyspace)).toBe(before);

  h.run("RAFT.LIMITS 1000000 none 5000000000");
  const limited = stateDigest(h.keyspace);
  for (const args of [
    ["BF.RESERVE", "new", "0.01", "1000000"],
    ["BF.INSERT", "new", "CAPACITY", "50", "EXPANSION", "30000", "ITEMS", ...items(60)],
    ["BF.MADD", "k", ...items(60)],
    ["BF.LOADCHUNK", "new", "1", header],
    ["RESTORE", "new", "0", payload],
  ])
    expect(h.runArgs(args)).toBe(outOfMemory);
  expect(stateDigest(h.keyspace)).toBe(limited);

  // With eviction, only the filter itself must fit.
  h.run("RAFT.LIMITS 1000000 all 5000000000");
  for (const key of ["a", "b"]) expect(h.run(`BF.RESERVE ${key} 0.01 500000`)).toBe("OK");
  expect(h.run("BF.RESERVE c 0.01 1000000")).toBe(outOfMemory);
});

test("adding stops at the budget, and takes back what it has added", () => {
  const h = new CommandHarness();
  h.run("BF.INSERT k CAPACITY 20 EXPANSION 1 ITEMS a");
  const before = dumpOf(h, "k");
  const budget = new Budget({ stepsMax: 20_000, bytesMax: Infinity });
  expect(() => filterOf(h, "k").addAll(items(1000), budget, () => undefined)).toThrow("more work");
  expect(dumpOf(h, "k")).toBe(before);
});

test("the effect of a write is its call, and an item that is present has none", () => {
  const h = new CommandHarness();
  const log = new EffectLog(h.effects);
  for (const line of ["BF.RESERVE k 0.01 1000", "BF.ADD k a", "BF.ADD k a", "BF.MADD k a b"]) h.run(line);
  expect(log.takeSteps()).toEqual(["BF.RESERVE k 0.01 1000", "BF.ADD k a", "BF.MADD k a b"]);
  // RedisBloom has no COPY.
  h.run("COPY k copy");
  expect(log.takeSteps()).toEqual(["RESTORE copy 0 <bytes> REPLACE ABSTTL"]);
});

test("feature level 14 has no filters, no suggestions and no category for them", () => {
  const h = new CommandHarness();
  h.run("BF.ADD filter a");
  h.run("FT.SUGADD dictionary a 1");
  const payloads = ["filter", "dictionary"].map((key) => dumpOf(h, key));
  h.run("RAFT.LIMITS 2500 none 5000000000");
  h.run("FLUSHALL");
  h.keyspace.level = 14;
  for (const payload of payloads)
    expect(h.runArgs(["RESTORE", "k", "0", payload])).toBe("(error) ERR Bad data format");
  expect(h.run("ACL SETUSER u +@bloom")).toContain("feature level 15");
  expect(h.run("ACL SETUSER u +@json +@search")).toBe("OK");
  expect(h.runArgs(["EVAL", "return redis.call('BF.ADD', 'k', 'a')", "0"])).toContain(
    "Unknown Redis command",
  );
});
