// The home of a cross-shard transaction has a key of another shard's name, which a slot migration has staged or left there.

import { expect, test } from "bun:test";
import { Gathering } from "../../src/shard-entries/cross-shard/gathering.ts";
import { addMemoryTier } from "../support/memory-tier.ts";
import { CommandHarness } from "./harness.ts";

const texts = Array.from({ length: 100 }, (_, at) => `${at}`.padEnd(500, "x"));
const pairs = texts.flatMap((text, at) => [String(at), text]);
const writes = [
  ["HSET", "k", ...pairs],
  ["RPUSH", "k", ...texts],
  ["SADD", "k", ...texts],
  ["ZADD", "k", ...pairs],
  ["XADD", "k", "1-1", ...pairs],
  ["JSON.SET", "k", "$", JSON.stringify(texts)],
  ["SETRANGE", "k", "50000", "x"],
];

/** Runs a transaction that displaces the key, and in which the tier frees the values without a key. */
function displaced(write, isFlushed) {
  const h = new CommandHarness();
  const { tier } = addMemoryTier(h.keyspace, 1e6);
  const keys = [{ dbIndex: 0, key: "k" }];
  h.serve(write);
  const dump = h.serve(["DUMP", "k"]);
  const gathered = [{ shardId: "other", keys, pieces: [], existing: [] }];
  const gathering = new Gathering(h.keyspace, gathered, { id: "id", keys: [], isWhole: false }, []);
  gathering.begin({});
  h.keyspace.openCollections.freeDropped();
  gathering.end({}, () => isFlushed);
  return { dump, h, tier };
}

test.each(writes.map((write) => [write[0], write]))("the value of %s is put back whole", (_, write) => {
  const { dump, h } = displaced(write, false);
  expect(dump.length).toBeGreaterThan(500);
  expect(h.serve(["DUMP", "k"])).toBe(dump);
});

test("a value that is not put back leaves no pages", () => {
  expect(displaced(writes[0], false).tier.pages.pageCount).toBeGreaterThan(0);
  expect(displaced(writes[0], true).tier.pages.pageCount).toBe(0);
});
