// Time series together with feeds and a tier.

import { describe, expect, test } from "bun:test";
import { ruleLevels } from "../../src/base/level-rules.ts";
import { streamAt } from "../../src/engine/feeds/streams.ts";
import { addMemoryTier } from "../support/memory-tier.ts";
import { harnessAfter, runAll } from "./feed-streams.ts";
import { CommandHarness } from "./harness.ts";

const range = (count: number): number[] => Array.from({ length: count }, (_, at) => at);

function withRules(durationMs: number, name = "d"): CommandHarness {
  return harnessAfter(
    "TS.CREATE s",
    ...range(100).flatMap((at) => [
      `TS.CREATE ${name}${at}`,
      `TS.CREATERULE s ${name}${at} AGGREGATION sum ${durationMs}`,
    ]),
  );
}
const add = (h: CommandHarness, count: number): string =>
  h.runArgs(["TS.MADD", ...range(count).flatMap((at) => ["s", `${at}`, `${at % 7}`])]);
const feedOf = (h: CommandHarness) => streamAt(h.keyspace, "f")!;
const limitMemory = ({ keyspace }: CommandHarness): void => {
  keyspace.limits = { ...keyspace.limits, memoryBytes: 100e6 };
};

const long = (at: number): string => `${at}`.padStart(5000, "x");

describe("a TS.MADD to a series with 100 rules", () => {
  test("gives an entry for each of some buckets", () => {
    const h = runAll(withRules(10), "CHANGEFEED CREATE f VALUES");
    add(h, 300);
    expect(feedOf(h).size).toBe(300 + 100 * 29);
  });

  test("gives one entry for each destination of many buckets, with all its effects", () => {
    const h = runAll(withRules(1), "CHANGEFEED CREATE f MATCH d* VALUES");
    const copy = harnessAfter("TS.CREATE d42");
    add(h, 300);
    expect(feedOf(h).size).toBe(100);
    const { fields } = Array.from(feedOf(h).entries()).find((entry) => entry.fields.includes("d42"))!;
    for (const args of JSON.parse(fields.at(-1)!) as string[][]) copy.runArgs(args);
    expect(copy.run("TS.GET d42")).toContain("298");
    expect(copy.run("TS.RANGE d42 - +")).toBe(h.run("TS.RANGE d42 - +"));
  });

  test("counts long names of destinations as many buckets", () => {
    const h = runAll(withRules(1, "d".repeat(10_000)), "CHANGEFEED CREATE f");
    add(h, 20);
    expect(feedOf(h).size).toBe(20 + 100);
  });

  test("gives an entry for each bucket below feature level 17", () => {
    const h = runAll(withRules(1), "CHANGEFEED CREATE f MATCH d42");
    h.keyspace.level = ruleLevels.boundsBucketWrites - 1;
    add(h, 300);
    expect(feedOf(h).size).toBe(299);
  });

  test("is refused if the effects need too much memory, and only then", () => {
    const h = runAll(withRules(1), "CHANGEFEED CREATE f VALUES");
    limitMemory(h);
    const dump = h.run("DUMP s");
    expect(add(h, 3000)).toContain("needs more than 64 MB of temporary memory");
    expect([h.run("DUMP s"), feedOf(h).size]).toEqual([dump, 0]);
    runAll(h, "CHANGEFEED DROP f", "CHANGEFEED CREATE f");
    expect(add(h, 3000)).not.toContain("error");
  });
});

describe("the index of labels", () => {
  test("keeps no long texts, counts as resident, and finds cold series", () => {
    const h = new CommandHarness();
    const { disk, files, tier } = addMemoryTier(h.keyspace, 50_000);
    for (const at of range(300)) runAll(h, `TS.CREATE s${at} LABELS a b ${long(0)} ${long(at)}`);
    disk.completeAllSyncs();
    const { labels } = h.keyspace.db(0);
    expect(labels.memoryBytes).toBeWithin(300 * 300, 300 * 600);
    expect(tier.residentBytes).toBeGreaterThan(labels.memoryBytes);
    const read = files.read.bind(files);
    let readCount = 0;
    files.read = (number, isScan) => (readCount++, read(number, isScan));
    expect(h.run(`TS.QUERYINDEX ${long(0)}=${long(7)}`)).toBe('1) "s7"');
    expect(h.run(`TS.QUERYINDEX a=b ${long(0)}=`)).toBe("(empty array)");
    expect(h.run(`TS.QUERYINDEX ${long(0)}=(${long(7)},${long(8)}) ${long(0)}!=${long(7)}`)).toBe('1) "s8"');
    expect(readCount).toBe(0);
    expect(h.run(`TS.MGET WITHLABELS FILTER ${long(0)}=${long(7)}`)).toContain(long(7));
  });

  test("is empty again when its keys have gone", () => {
    const h = harnessAfter(
      "TS.CREATE a LABELS k v k v x y",
      "TS.CREATE b LABELS k v",
      "TS.CREATE c LABELS u 1 u 1",
    );
    runAll(h, "TS.ALTER a LABELS k w", "RENAME b d", "SET c text");
    expect(h.run("TS.QUERYINDEX k=(v,w)")).toBe('1) "a"\n2) "d"');
    runAll(h, "DEL a d");
    expect(h.keyspace.db(0).labels.memoryBytes).toBe(0);
  });

  test("tells a name with an equals sign from a value with one", () => {
    const h = harnessAfter("TS.CREATE one LABELS k v a=b c", "TS.CREATE two LABELS k v a b=c");
    expect([h.run("TS.QUERYINDEX k=v a!="), h.run("TS.QUERYINDEX k=v a=")]).toEqual(['1) "two"', '1) "one"']);
  });
});

test("a query by label does not keep all its series in memory", () => {
  const h = new CommandHarness();
  const { tier } = addMemoryTier(h.keyspace, 50_000);
  for (const at of range(300)) runAll(h, `TS.ADD s${at} 1 1 LABELS a b c ${"x".repeat(2000)}`);
  expect(h.run("TS.MGET FILTER a=b")).toContain("s299");
  expect(tier.cold.count).toBeGreaterThan(250);
});
