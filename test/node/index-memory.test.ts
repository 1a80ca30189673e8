// The limit on the memory of search indexes, and the guard against deaths in a build.

import { expect, test } from "bun:test";
import { Config } from "../../src/config/config.ts";
import { IndexMemory } from "../../src/node/search/index-memory.ts";
import { IndexContents } from "../../src/search/index-contents.ts";
import { indexesOf } from "../../src/search/indexes.ts";
import { IndexMarkerFile } from "../../src/storage/notes/index-marker.ts";
import { InProcessTarget } from "../differential/targets/in-process-target.ts";
import { Talk } from "../sim/cases/talk.ts";
import { VirtualWorld } from "../sim/world/virtual-world.ts";
import { MemoryDisk } from "../storage/memory-disk.ts";

const megabyte = 2 ** 20;
const names = ["a", "b", "c", "d"];

/** 8 MB of vectors, and four indexes over them. */
function vectors() {
  const target = new InProcessTarget();
  const vector = "\x01".repeat(64 * 1024);
  for (let at = 0; at < 128; at++) target.run(["HSET", `v:${at}`, "v", vector]);
  for (const name of names)
    target.run(
      `FT.CREATE ${name} SCHEMA v VECTOR FLAT 6 TYPE FLOAT32 DIM 16384 DISTANCE_METRIC L2`.split(" "),
    );
  return target;
}

/** Builds the indexes as a new process does, which dies when they exceed `deadlyBytes`. Returns the suspended ones, or "died". */
function build({ keyspace }, options, deadlyBytes = Infinity) {
  const warnings = [];
  const logger = { warning: (text) => warnings.push(text) };
  const memory = new IndexMemory({ config: new Config(), logger, ...options });
  const indexes = indexesOf(keyspace);
  for (const index of indexes.all) index.startFrom(new IndexContents(index.schema));
  while (indexes.all.some(({ hasKeysToIndex }) => hasKeysToIndex)) {
    for (const index of indexes.all) index.advance(() => 0, 1, 8);
    if (indexes.bytes > deadlyBytes) return "died";
    memory.check(keyspace);
  }
  const suspended = indexes.all.filter(({ suspension }) => suspension !== null).map(({ name }) => name);
  expect(warnings.map((text) => /"(.)"/.exec(text)[1]).sort()).toEqual(suspended);
  return suspended;
}

test("indexes that the machine has no memory for are suspended, and the others are complete", () => {
  const target = vectors();
  const suspended = build(target, { machineBytes: 160 * megabyte });
  expect(suspended).toHaveLength(2);
  for (const name of names)
    expect(target.run(["FT.SEARCH", name, "*", "LIMIT", "0", "0"])).toStartWith(
      suspended.includes(name) ? `-ERR the index ${name} is suspended on a node` : "*1\r\n:128",
    );
});

test("after two deaths in a build, the third process stays below that size, and the fourth tries again", () => {
  const disk = new MemoryDisk();
  disk.makeDirectory("/data");
  const target = vectors();
  const run = (boot) =>
    build(target, { indexMarker: new IndexMarkerFile(disk, "/data", boot) }, 28 * megabyte);
  expect([run("boot"), run("next boot"), run("next boot")]).toEqual(["died", "died", "died"]);
  expect(run("next boot")).toHaveLength(2);
  expect([disk.list("/data"), run("next boot")]).toEqual([[], "died"]);
});

test("a follower leaves a suspended index to the leader, and builds it again when the limit is raised", () => {
  const world = new VirtualWorld({ seed: 1, machines: 3, settings: { "follower-mode": "standalone" } });
  world.formCluster();
  const [leader, follower] = ["n1", "n2"].map((name) => new Talk(world, name));
  const query = "FT.SEARCH books @t:word NOCONTENT";
  const limit = (talk, size) => {
    talk.ask(`CONFIG SET search-max-memory ${size}`);
    world.run(500);
    return /search_suspended_names:(.*)/.exec(talk.ask("INFO search")[0])[1];
  };
  leader.ask("FT.CREATE books SCHEMA t TEXT", "HSET one t word");
  world.run(100);
  expect([limit(follower, 1), ...follower.ask(query)]).toEqual(['"books"', "[1, one]"]);
  expect([limit(leader, 1), ...leader.ask("HSET two t word", "DEL one")]).toEqual(['"books"', "1", "1"]);
  expect(follower.ask(query)[0]).toContain("the limit of search-max-memory");
  expect(follower.ask("FT.INFO books")[0]).toContain("indexing, 0, percent_indexed, 0,");
  expect([limit(follower, 0), ...follower.ask(query)]).toEqual(["", "[1, two]"]);
  expect(leader.ask("CONFIG SET search-max-memory 0", query)).toEqual(["OK", "[1, two]"]);
});
