// Cuckoo filters, count-min sketches, Top-K sketches and t-digests. The replies in sketch-replies.txt were recorded from RedisBloom 8.8.

import { expect, test } from "bun:test";
import { Budget } from "../../src/base/budget.ts";
import { SeededRandom } from "../../src/base/random.ts";
import { elementCommands } from "../../src/engine/effects/rebuilding.ts";
import { stateDigest } from "../../src/keyspace/snapshots/snapshot.ts";
import { completed } from "../../src/base/slices.ts";
import { sortingNodes } from "../../src/values/t-digest/sorting.ts";
import { decayed } from "../../src/values/top-k/decay.ts";
import { replay } from "../differential/reply-script.ts";
import { InProcessTarget } from "../differential/targets/in-process-target.ts";
import { EffectLog } from "../engine/effects/effect-log.ts";
import { reloaded } from "../keyspace/reloaded.ts";
import { CommandHarness } from "./harness.ts";
import { long } from "../support/long-tests.ts";

const outOfMemory = "(error) OOM command not allowed when used memory > 'maxmemory'.";
const numbers = (length, from = 0) => Array.from({ length }, (_, at) => `${from + at}`);
const dumpOf = (h, key) => h.replyTo(["DUMP", key]).text;
const valueOf = (h, key) => h.keyspace.db(0).peek(key).value;
const mean = (draw) => Array.from({ length: 2000 }, draw).reduce((sum, count) => sum + count) / 2000;
const budgetOf = (stepsMax) => new Budget({ stepsMax, bytesMax: Infinity });

/** How a sketch of several pages is created in the key `k`, and how numbers are added to it. */
const kinds = {
  cuckoo: ["CF.RESERVE k 500 EXPANSION 128", (key, all) => ["CF.INSERT", key, "ITEMS", ...all]],
  cms: ["CMS.INITBYDIM k 5000 4", (key, all) => ["CMS.INCRBY", key, ...all.flatMap((item) => [item, "2"])]],
  topk: ["TOPK.RESERVE k 1500 2000 4 0.9", (key, all) => ["TOPK.ADD", key, ...all]],
  tdigest: ["TDIGEST.CREATE k COMPRESSION 700", (key, all) => ["TDIGEST.ADD", key, ...all]],
};

function filled(kind) {
  const h = new CommandHarness();
  h.run(kinds[kind][0]);
  h.runArgs(kinds[kind][1]("k", numbers(2000)));
  return h;
}

test("commands answer as in sketch-replies.txt", async () => {
  const script = await Bun.file(`${import.meta.dir}/sketch-replies.txt`).text();
  expect(await replay(script, { resp2: new InProcessTarget(), resp3: new InProcessTarget() })).toBe(script);
});

test.each(Object.keys(kinds))(
  "%s survives COPY, RESTORE, rebuilding and a snapshot, and copies are independent",
  (kind) => {
    const h = filled(kind);
    const adding = kinds[kind][1];
    const payload = dumpOf(h, "k");
    h.run("COPY k copy");
    h.runArgs(["RESTORE", "restored", "0", payload]);
    // A t-digest always fits into one payload.
    if (kind === "tdigest") h.run("COPY k loaded");
    else
      for (const args of elementCommands("loaded", valueOf(h, "k"), 16)) expect(h.runArgs(args)).toBe("OK");
    h.runArgs(adding("k", numbers(100, 5000)));
    const changed = dumpOf(h, "k");
    expect(changed).not.toBe(payload);
    for (const key of ["copy", "restored", "loaded"]) expect(dumpOf(h, key)).toBe(payload);
    h.runArgs(adding("copy", numbers(100, 6000)));
    expect(dumpOf(h, "k")).toBe(changed);
    const loaded = reloaded(h.keyspace);
    expect([stateDigest(loaded), loaded.dataBytes]).toEqual([stateDigest(h.keyspace), h.keyspace.dataBytes]);
  },
);

test.each(Object.keys(kinds))("%s needs its size within maxmemory, and feature level 16", (kind) => {
  const h = filled(kind);
  const payload = dumpOf(h, "k");
  h.run("DEL k");
  h.run("RAFT.LIMITS 30000 none 5000000000");
  expect(h.runArgs(["RESTORE", "k", "0", payload])).toBe(outOfMemory);
  if (kind === "cuckoo") {
    h.run(kinds.cuckoo[0]);
    const before = stateDigest(h.keyspace);
    expect(h.runArgs(kinds.cuckoo[1]("k", numbers(2000)))).toBe(outOfMemory);
    expect(stateDigest(h.keyspace)).toBe(before);
  } else expect(h.run(kinds[kind][0])).toBe(outOfMemory);
  h.keyspace.level = 15;
  expect(h.runArgs(["RESTORE", "new", "0", payload])).toBe("(error) ERR Bad data format");
  expect(h.run(`ACL SETUSER u +@${kind}`)).toContain("feature level 16");
});

test("sizes beyond the limits are refused", () => {
  const target = new InProcessTarget();
  const run = (line) => target.run(line.split(" "));
  for (const line of [
    "CF.RESERVE k 1000000000",
    "CF.INSERT k CAPACITY 1000000000 ITEMS a",
    "CMS.INITBYDIM k 100000 100000",
    "CMS.INITBYPROB k 1e-12 0.01",
    "TOPK.RESERVE k 1000001",
    "TOPK.RESERVE k 1 4294967295 4294967295 0.9",
    "TDIGEST.CREATE k COMPRESSION 100001",
  ])
    expect(run(line)).toContain("is limited to");
  expect(run("DBSIZE")).toBe(":0\r\n");
  run("CMS.INITBYDIM k 100000000 1");
  expect(run("CMS.MERGE k 2 k k")).toContain("more work");
  run("CF.RESERVE f 100000 EXPANSION 32768");
  expect(run("CF.INSERT f ITEMS a a a a a")).toContain("is limited to");
  expect(run("CF.COUNT f a")).toBe(":0\r\n");
});

test.each([
  [
    "cuckoo",
    (value, all, budget) => value.addAll(all, { isUnique: false, budget, checkGrowth() {} }),
    30_000,
  ],
  [
    "topk",
    (value, all, budget) =>
      value.addAll(
        all.map((item) => [item, 50]),
        { budget, random: new SeededRandom(1) },
      ),
    1_800_000,
  ],
  ["tdigest", (value, all, budget) => value.addAll(all.map(Number), budget), 30_000],
])("adding to %s stops at the budget, and takes back what it has added", (kind, add, stepsMax) => {
  const h = filled(kind);
  const before = stateDigest(h.keyspace);
  expect(() => add(valueOf(h, "k"), numbers(5000, 9000), budgetOf(stepsMax))).toThrow("more work");
  expect(stateDigest(h.keyspace)).toBe(before);
});

test("a change of a forked sketch copies only the pages that it touches", () => {
  const h = new CommandHarness();
  h.run("CMS.INITBYDIM k 100000 2");
  h.runArgs(kinds.cms[1]("k", numbers(3000)));
  valueOf(h, "k").fork();
  h.run("CMS.INCRBY k a 1");
  expect([...valueOf(h, "k").counters.table.pages()].filter(({ holders }) => holders === 1)).toHaveLength(2);
});

test("a large increment wears a count down as its units would, one by one", () => {
  const chance = { random: new SeededRandom(1), budget: new Budget() };
  const unitByUnit = () => {
    let count = 40;
    for (let left = 200; left > 0; left--) if (chance.random.below(1e9) < 1e9 * 0.9 ** count) count--;
    return count;
  };
  expect(Math.abs(mean(() => decayed(40, 200, 0.9, chance)) - mean(unitByUnit))).toBeLessThan(0.25);
});

test("Top-K finds the frequent items, and keeps their zero bytes", () => {
  const h = new CommandHarness();
  const random = new SeededRandom(1);
  h.run("TOPK.RESERVE k 3 50 4 0.9");
  const stream = numbers(6000).map((_, at) => (at % 4 === 0 ? `hot\0${at % 3}` : `${random.below(2000)}`));
  h.runArgs(["TOPK.ADD", "k", ...stream]);
  h.runArgs(["RESTORE", "k", "0", dumpOf(h, "k"), "REPLACE"]);
  const listed = h.replyTo(["TOPK.LIST", "k"]).elements.map(({ text }) => text);
  expect(listed.sort()).toEqual(["hot\x000", "hot\x001", "hot\x002"]);
});

test("TOPK.INCRBY answers each item after a bad increment", () => {
  const target = new InProcessTarget();
  target.run(["TOPK.RESERVE", "k", "3"]);
  const reply = target.run("TOPK.INCRBY k a 1 b x c 1".split(" "));
  expect(reply).toMatch(/^\*3\r\n\$-1\r\n(-TopK: increment[^\r]*\r\n){2}$/);
  expect(target.run(["TOPK.LIST", "k"])).toBe("*1\r\n$1\r\na\r\n");
});

test.each([
  ["equal", () => 1],
  ["two values", (at) => at % 2],
  ["rising and falling", (at) => Math.min(at, 20_000 - at)],
])("sorting a t-digest's nodes is not quadratic: %s", (_name, meanAt) => {
  const nodes = Float64Array.from({ length: 40_000 }, (_, at) => meanAt(at >> 1) + (at % 2));
  const expected = nodes.filter((_, at) => at % 2 === 0).sort();
  expect(completed(sortingNodes(nodes, 20_000))).toBeLessThan(4_000_000);
  expect(nodes.filter((_, at) => at % 2 === 0)).toEqual(expected);
  expect(nodes.every((number, at) => at % 2 === 0 || number === nodes[at - 1] + 1)).toBe(true);
});

long(test)("the largest t-digest is compressed within the budget, also in a bad order", () => {
  const h = new CommandHarness();
  h.run("TDIGEST.CREATE k COMPRESSION 100000");
  valueOf(h, "k").addAll(
    Array.from({ length: 600_009 }, (_, at) => Math.min(at, 600_000 - at)),
    new Budget(),
  );
  expect(h.run("TDIGEST.ADD k 1")).toBe("OK");
});

test("reading a t-digest does not change it, and one observation or extreme ones have estimates", () => {
  const h = new CommandHarness();
  const read = (line) => h.run(line).replace("1) ", "");
  h.run("TDIGEST.CREATE k COMPRESSION 1");
  h.run("TDIGEST.ADD k 7");
  expect([read("TDIGEST.QUANTILE k 0.9"), read("TDIGEST.RANK k 7")]).toEqual(['"7"', "(integer) 0"]);
  h.run(`TDIGEST.ADD k ${"1.7e308 -1.7e308 ".repeat(20)}`);
  const before = stateDigest(h.keyspace);
  expect(read("TDIGEST.RANK k 1e308")).toMatch(/^\(integer\) \d+$/);
  expect(h.runArgs(["RESTORE", "k", "0", dumpOf(h, "k")])).toContain("BUSYKEY");
  expect([stateDigest(h.keyspace), stateDigest(reloaded(h.keyspace))]).toEqual([before, before]);
  const replies = numbers(70).map(() => h.run("TDIGEST.MERGE k 1 k"));
  expect(replies.at(-1)).toContain("overflow detected");
  expect(h.runArgs(["RESTORE", "copy", "0", dumpOf(h, "k")])).toBe("OK");
});

test("the effect of a write is its call, and that of a merge its result", () => {
  const h = new CommandHarness();
  const log = new EffectLog(h.effects);
  const lines = ["CF.ADD f a", "CF.DEL f a", "CMS.INITBYDIM c 9 2", "TOPK.RESERVE t 1", "TOPK.ADD t a"];
  for (const line of [...lines, "CF.DEL f a", "CMS.MERGE c 1 c"]) h.run(line);
  expect(log.takeSteps()).toEqual([...lines, "RESTORE c 0 <bytes> REPLACE ABSTTL"]);
});
