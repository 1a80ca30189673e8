// The field `effect` of change feeds with VALUES. SEED=n repeats the random test.

import { expect, test } from "bun:test";
import { ruleLevels } from "../../src/base/level-rules.ts";
import { guaranteesLevel } from "../../src/base/version.ts";
import { streamAt } from "../../src/engine/feeds/streams.ts";
import { matchesKey } from "../../src/keyspace/feeds/feed.ts";
import type { Keyspace } from "../../src/keyspace/keyspace.ts";
import { noReply } from "../../src/resp/no-reply.ts";
import { ownContent } from "../differential/effects/contents.ts";
import { EffectSource } from "../differential/effects/effect-source.ts";
import { Workload } from "../differential/effects/workload.ts";
import { sized } from "../support/long-tests.ts";
import { entriesOf, harnessAfter, harnessAt, runAll } from "./feed-streams.ts";
import { type CommandHarness, startMs } from "./harness.ts";

const feed = "CHANGEFEED CREATE f MATCH a* VALUES";
const sources = [
  `SET text v PXAT ${startMs + 9}`,
  "SADD set x",
  "RPUSH list x y",
  "SADD aset y",
  "RPUSH alist z",
];

/** With `<dump>` for a payload. */
function effectsOf(h: CommandHarness): string[] {
  return Array.from(streamAt(h.keyspace, "f")!.entries(), ({ fields }) =>
    fields.at(-2) === "effect"
      ? (JSON.parse(fields.at(-1)!) as string[][])
          .flat()
          .join(" ")
          .replace(/(?<=^RESTORE \S+ 0 ).*(?= REPLACE)/s, "<dump>")
      : `(${fields.at(-2)})`,
  );
}

test.each([
  ["RENAME text a", [`SET a v PXAT ${startMs + 9}`]],
  ["RENAMENX aset other", ["DEL aset"]],
  ["RENAME aset a", ["DEL aset", "RESTORE a 0 <dump> REPLACE ABSTTL"]],
  ["COPY text a DB 3", [`SET a v PXAT ${startMs + 9}`]],
  ["MOVE aset 3", ["DEL aset", "RESTORE aset 0 <dump> REPLACE ABSTTL"]],
  ["SUNIONSTORE a set aset", ["RESTORE a 0 <dump> REPLACE ABSTTL"]],
  ["SINTERSTORE aset set aset", ["DEL aset"]],
  ["BITOP OR a text", ["SET a v"]],
  ["LMOVE list alist RIGHT LEFT", ["LPUSH alist y"]],
  ["RPOPLPUSH alist a", ["LPUSH a z", "RPOP alist", "(key)"]],
  ["LMOVE alist alist LEFT RIGHT", ["LMOVE alist alist LEFT RIGHT", "(key)"]],
  ["SMOVE set aset x", ["SADD aset x"]],
  ["SMOVE aset set y", ["SREM aset y", "(key)"]],
  ["DEL set aset", ["DEL aset"]],
])("the effects of %s name no other key", (line, expected) => {
  expect(effectsOf(harnessAfter(...sources, feed, line))).toEqual(expected);
});

test("below feature level 15, a command on several keys is the effect of each", () => {
  const h = harnessAt(guaranteesLevel - 1, ...sources, feed, "RENAME text a", "LMOVE alist ab LEFT LEFT");
  expect(effectsOf(h)).toEqual(["RENAME text a", ...Array(2).fill("LMOVE alist ab LEFT LEFT"), "(key)"]);
});

test("a large key is not rebuilt, and the results of one script are limited", () => {
  const h = harnessAfter("SETRANGE large 300000 v", "SETRANGE medium 250000 v", feed, "RENAME large a");
  const renames =
    "for n = 1, 140 do redis.call('rename', 'medium', 'ab') redis.call('rename', 'ab', 'medium') end";
  runAll(h, `EVAL "${renames}" 0`, "RENAME medium ab");
  const sizes = entriesOf(h).flatMap((entry) => /rename_to 0 \w+ (\d+)$/.exec(entry)?.[1] ?? []);
  // The size of the arguments shows that the effect was built, and the size in memory that it was not.
  const [large, medium] = ["a", "ab"].map((key) => String(h.keyspace.db(0).peek(key)!.recordBytes));
  expect([sizes[0], sizes[1], sizes.at(-2), sizes.at(-1)]).toEqual([large, "250006", medium, "250006"]);
});

test("repeating the effects gives the counts of a Top-K sketch, unless it is too large for them", () => {
  const h = harnessAfter(feed, "TOPK.RESERVE a 5", "PEXPIRE a 5000", "TOPK.RESERVE ab 5 2000 7 0.9");
  const copy = harnessAfter("DBSIZE");
  for (let round = 0; round < 20; round++)
    h.runArgs(["TOPK.ADD", "a", ...Array.from({ length: 50 }, (_, at) => `i${(at * at + round) % 41}`)]);
  runAll(h, "TOPK.INCRBY a i1 30 new 20", "TOPK.ADD ab x");
  for (const { fields } of streamAt(h.keyspace, "f")!.entries())
    if (fields.at(-2) === "effect") for (const args of JSON.parse(fields.at(-1)!)) copy.runArgs(args);
  for (const line of ["DUMP a", "PEXPIRETIME a"]) expect(copy.run(line)).toBe(h.run(line));
  expect(effectsOf(h).at(-1)).toBe("(effect-omitted)");
});

test("each change of a Top-K sketch that outgrows the limit is its result or says that it is omitted", () => {
  const h = harnessAfter(feed, "TOPK.RESERVE a 100 400 7 0.9");
  const copy = harnessAfter("DBSIZE");
  const kinds: string[] = [];
  for (let round = 0; round < 12; round++) {
    const items = Array.from({ length: 10 }, (_, at) => `${round}.${at}`.padEnd(100, "x"));
    const script = ["EVAL", "return redis.call('TOPK.ADD', KEYS[1], unpack(ARGV))", "1"];
    const { size } = streamAt(h.keyspace, "f")!;
    h.runArgs([...(round % 2 === 0 ? ["TOPK.ADD"] : script), "a", ...items]);
    const added = Array.from(streamAt(h.keyspace, "f")!.entries()).slice(size);
    expect(added).toHaveLength(1);
    const [kind, text] = added[0]!.fields.slice(-2);
    if (kinds.at(-1) !== kind) kinds.push(kind!);
    if (kind !== "effect") continue;
    for (const args of JSON.parse(text!)) copy.runArgs(args);
    expect(copy.run("DUMP a")).toBe(h.run("DUMP a"));
  }
  expect(kinds).toEqual(["effect", "effect-omitted"]);
});

test("below feature level 17, TOPK.ADD is its own effect", () => {
  const h = harnessAt(ruleLevels.feedsRandomResults - 1, "TOPK.RESERVE a 5", feed, "TOPK.ADD a x");
  expect(effectsOf(h)).toEqual(["TOPK.ADD a x"]);
});

test("a long key is replaced by its length, and bytes above 127 are not escaped", () => {
  const h = harnessAfter("CHANGEFEED CREATE f VALUES");
  h.runArgs(["SET", "k".repeat(65_537), "v"]);
  h.runArgs(["SET", "k", "\xff"]);
  expect(Array.from(streamAt(h.keyspace, "f")!.entries(), ({ fields }) => fields.slice(6))).toEqual([
    ["key-omitted", "65537", "effect-omitted", "65541"],
    ["key", "k", "effect", '[["SET","k","\xff"]]'],
  ]);
});

const seed = Number(process.env["SEED"] ?? 1);
const count = sized({ quick: 1000, long: 20_000 });

test(`repeating the effects of random commands gives the matching keys, and no others (SEED=${seed})`, () => {
  const [source, copy] = [new EffectSource(), new EffectSource()];
  const workload = new Workload(source.keyspace, seed);
  source.apply(
    { stampMs: 1, dbIndex: 0, args: ["CHANGEFEED", "CREATE", "f:", "MATCH", "*[aks13]", "VALUES"] },
    noReply,
  );
  const isMatched = (key: string): boolean => matchesKey(source.keyspace.feeds.all[0]!, key);
  // Long before the workload's clock, so that only effects remove the copy's keys.
  const copyMs = Date.now();
  let repeatedCount = 0;
  for (let done = 0; done < count; done++) {
    const entry = workload.next();
    // These change the stream or the feed, or keep expired keys.
    if (entry.args.some((arg) => /^(f:|flushall|flushdb|swapdb|changefeed|raft\.settings)$/i.test(arg)))
      continue;
    source.apply(entry, noReply);
    for (const { fields } of streamAt(source.keyspace, "f:")?.entries() ?? []) {
      const dbIndex = Number(fields[5]);
      const [key, name, text] = fields.slice(7) as [string, string?, string?];
      const calls = name === "effect" ? (JSON.parse(text!) as string[][]) : [];
      for (const args of calls) copy.apply({ stampMs: copyMs, dbIndex, args }, noReply);
      repeatedCount += calls.length;
      if (name === "effect-omitted") for (const each of [source, copy]) each.keyspace.db(dbIndex).remove(key);
    }
    source.apply({ ...entry, dbIndex: 0, args: ["XTRIM", "f:", "MAXLEN", "0"] }, noReply);
    if (done % 10 !== 0) continue;
    expect(
      contentsOf(copy.keyspace, () => true),
      `entry ${done}`,
    ).toEqual(contentsOf(source.keyspace, isMatched));
  }
  expect(repeatedCount).toBeGreaterThan(count / 20);
});

function contentsOf({ databases }: Keyspace, isWanted: (key: string) => boolean): Record<string, unknown> {
  const contents: Record<string, unknown> = {};
  for (const database of databases)
    for (const entry of database.listing.entries())
      if (isWanted(entry.key)) contents[`${database.index} ${entry.key}`] = ownContent(entry, "redis-8.8");
  return contents;
}
