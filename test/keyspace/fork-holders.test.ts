// Queries and snapshots whose forks leave their node without memory. test/shard-state/stepwise.test.ts has slot migrations.

import { afterEach, expect, test } from "bun:test";
import { Budget } from "../../src/base/budget.ts";
import { holdForks, limitForks } from "../../src/keyspace/snapshots/fork-holders.ts";
import { indexesOf } from "../../src/search/indexes.ts";
import { StoredDocuments } from "../../src/search/stored-documents.ts";
import { announceCopy, reportCopiesTo } from "../../src/values/pages/before-copy.ts";
import { freeValue } from "../../src/values/pages/forkable.ts";
import { pageGrowth } from "../../src/values/pages/page.ts";
import { range } from "../commands/growth/stored.ts";
import { NodeState } from "../search/node-state.ts";
import { Talk } from "../sim/cases/talk.ts";
import { VirtualWorld } from "../sim/world/virtual-world.ts";
import { adjustableMemory } from "../support/adjustable-memory.ts";

const megabyte = 2 ** 20;

afterEach(() => reportCopiesTo(null));

/** A node whose memory is used up by the copies from now on. */
function nodeWith(...commands) {
  const state = new NodeState();
  for (const args of commands) state.ask(args);
  const { copiedBytes } = pageGrowth;
  const copiedMegabytes = () => (pageGrowth.copiedBytes - copiedBytes) / megabyte;
  const memory = adjustableMemory(() => copiedMegabytes() * megabyte);
  limitForks(state.keyspace, memory.budget);
  reportCopiesTo(memory.budget);
  return { state, memory, copiedMegabytes };
}

test.each([
  [200, true],
  [10, false],
])("with %d MB left after a write to all of a document, a query can still read it: %p", (left, canRead) => {
  const { state, memory, copiedMegabytes } = nodeWith(
    ["HSET", "doc", ...range(4000, (at) => [`f${at}`, "v".repeat(1000)]).flat()],
    ["FT.CREATE", "i", "SCHEMA", "n", "NUMERIC"],
  );
  const stored = new StoredDocuments(state.keyspace, 0, indexesOf(state.keyspace).all[0].schema);
  const write = (from) => state.ask(["HDEL", "doc", ...range(750, (at) => `f${from + 4 * at}`)]);
  expect(write(0)).toBe(750);
  expect(copiedMegabytes()).toBeGreaterThan(2);
  memory.leave(left);
  expect(write(3000)).toBe(250);
  const read = () => stored.load("doc", new Budget()).select("f0");
  if (canRead) expect(read()).toEqual(["v".repeat(1000)]);
  else expect(read).toThrow(/^TRYAGAIN .* no memory for the old values/);
  stored.close();
});

test("a query gives way if it keeps a database that was flushed, and not if it keeps nothing", () => {
  const { state, memory } = nodeWith(
    ["HSET", "doc", "n", "1", "v", "v".repeat(3 * megabyte)],
    ["FT.CREATE", "i", "SCHEMA", "n", "NUMERIC"],
  );
  const stored = new StoredDocuments(state.keyspace, 0, indexesOf(state.keyspace).all[0].schema);
  const readWithoutMemory = () => {
    memory.leave(10);
    announceCopy();
    return stored.load("doc", new Budget()).select("n");
  };
  expect(readWithoutMemory()).toEqual(["1"]);
  state.ask(["FLUSHALL"]);
  expect(readWithoutMemory).toThrow(/no memory for the old values/);
  stored.close();
});

test.each([
  ["one long array", range(1_000_000, () => 1), "$[5]", 1],
  ["many arrays", range(20_000, () => [[[[1]]]]), "$[*][0][0][0][0]", 20_000],
])("a job gives way within a write to a JSON document of %s", (_name, document, path, count) => {
  const { state, memory, copiedMegabytes } = nodeWith(["JSON.SET", "doc", "$", JSON.stringify(document)]);
  const fork = state.keyspace.db(0).peek("doc").value.fork();
  let hasGivenWay = false;
  holdForks(state.keyspace, { giveWay: () => ((hasGivenWay = true), freeValue(fork)) });
  memory.leave(24);
  expect(hasGivenWay).toBe(false);
  expect(state.ask(["JSON.SET", "doc", path, "7"])).toBe("OK");
  expect(hasGivenWay).toBe(true);
  expect(copiedMegabytes()).toBeLessThan(7);
  const text = state.ask(["JSON.GET", "doc"]);
  expect([text.replaceAll("7", "1"), text.split("7").length - 1]).toEqual([JSON.stringify(document), count]);
});

test.each([{}, { "tier-memory": "100mb" }])("a query of time series gives way, with %j", (settings) => {
  const world = new VirtualWorld({ seed: 1, machines: 1, settings, isWatched: false });
  const { memory } = world.machine("n1");
  memory.limitBytes = 512 * megabyte;
  world.formCluster();
  const keys = range(4, (at) => `s${at}`);
  const label = "x".repeat(2000);
  const others = range(800, (at) => `t${at}`);
  const writer = new Talk(world, "n1");
  for (const key of keys)
    writer.ask(
      `TS.CREATE ${key} CHUNK_SIZE 48 ENCODING UNCOMPRESSED LABELS k v`,
      `TS.MADD ${range(900, (at) => `${key} ${at} 1`).join(" ")}`,
    );
  writer.ask(...others.map((key) => `TS.CREATE ${key} LABELS k v long ${label}`));
  const reader = new Talk(world, "n1");
  const query = "TS.MRANGE - + AGGREGATION twa 1000 FILTER k=v GROUPBY k REDUCE count";
  reader.send(query);
  world.run(2);
  expect(writer.ask(`DEL ${others.join(" ")}`)).toEqual(["800"]);
  memory.otherBytes = 512 * megabyte - 24 * megabyte - world.leader.process.node.keyspace.residentBytes;
  writer.ask("INFO");
  // Requests make the node check its memory.
  writer.ask(...range(20, () => `EXISTS ${"x".repeat(50_000)}`));
  expect(writer.ask("DEL s0", "DEL s1")).toEqual(["1", "1"]);
  expect(reader.ask()[0]).toMatch(/^-TRYAGAIN .* no memory for the old values/);
  memory.otherBytes = 0;
  expect(reader.ask(query)[0]).toContain("[[0, 2]]");
});
