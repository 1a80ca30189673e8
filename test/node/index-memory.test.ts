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
import { long } from "../support/long-tests.ts";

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

/** Builds the indexes as a new process does, which gets no memory back, and dies when they have taken `deadlyBytes`. Returns the suspended ones, or "died". */
function build({ keyspace }, options, deadlyBytes = Infinity) {
  const warnings = [];
  const logger = { warning: (text) => warnings.push(text) };
  const memory = new IndexMemory({ config: new Config(), logger, ...options });
  const indexes = indexesOf(keyspace);
  for (const index of indexes.all) index.startFrom(new IndexContents(index.schema));
  for (let takenBytes = 0; indexes.all.some(({ hasKeysToIndex }) => hasKeysToIndex);) {
    const { bytes } = indexes;
    const postponed = memory.postponed(indexes);
    for (const index of indexes.all) if (!postponed.includes(index)) index.advance(() => 0, 1, 8);
    takenBytes += indexes.bytes - bytes;
    if (takenBytes > deadlyBytes) return "died";
    memory.check(keyspace);
  }
  const suspended = indexes.all.filter(({ suspension }) => suspension !== null).map(({ name }) => name);
  expect(warnings.flatMap((text) => /^Suspended .*?"(.)"/.exec(text)?.[1] ?? []).sort()).toEqual(suspended);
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

long(test)(
  "after two deaths in a build, the third process stays below that size, and the fourth tries again",
  () => {
    const disk = new MemoryDisk();
    disk.makeDirectory("/data");
    const target = vectors();
    const run = (boot) =>
      build(target, { indexMarker: new IndexMarkerFile(disk, "/data", boot) }, 28 * megabyte);
    expect([run("boot"), run("next boot"), run("next boot")]).toEqual(["died", "died", "died"]);
    expect(run("next boot")).toHaveLength(3);
    expect([disk.list("/data"), run("next boot")]).toEqual([[], "died"]);
  },
);

test("a node with a complete index answers for those that have suspended it, and it is built again when the limit is raised", () => {
  const world = new VirtualWorld({ seed: 1, machines: 3, settings: { "follower-mode": "standalone" } });
  world.formCluster();
  const [leader, follower, third] = ["n1", "n2", "n3"].map((name) => new Talk(world, name));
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
  expect([...leader.ask(query), ...follower.ask(query), limit(third, 1)]).toEqual([
    "[1, two]",
    "[1, two]",
    '"books"',
  ]);
  expect(follower.ask(query)[0]).toContain("the limit of search-max-memory");
  expect(follower.ask("FT.INFO books")[0]).toContain("indexing, 0, percent_indexed, 0,");
  expect([limit(follower, 0), ...follower.ask(query)]).toEqual(["", "[1, two]"]);
  expect(leader.ask("CONFIG SET search-max-memory 0", query)).toEqual(["OK", "[1, two]"]);
});

const write = (id) => `HSET doc:${id} t "${Array.from({ length: 40 }, (_, at) => `w${id}x${at}`).join(" ")}"`;

long(test)("near the limit, writes that add to an index are refused, until documents are deleted", () => {
  const world = new VirtualWorld({
    seed: 1,
    machines: 3,
    settings: { "follower-mode": "proxy", "search-max-memory": "1mb" },
  });
  world.formCluster();
  const follower = new Talk(world, "n2");
  follower.ask("FT.CREATE books PREFIX 1 doc: SCHEMA t TEXT NOSTEM");
  let count = 0;
  for (; count < 1000 && follower.ask(write(count))[0] === "1"; count++) world.run(2);
  expect(count).toBeWithin(100, 400);
  const [refusal, other, , , discarded] = follower.ask(
    write(count),
    "HSET other t x",
    "MULTI",
    write(count),
    "EXEC",
  );
  expect([refusal.slice(0, 42), other, discarded.slice(0, 10)]).toEqual([
    "-OOM command not allowed on an indexed key",
    "1",
    "-EXECABORT",
  ]);
  expect(follower.ask("FT.SEARCH books * LIMIT 0 0")).toEqual([`[${count}]`]);
  follower.ask(...Array.from({ length: 100 }, (_, id) => `DEL doc:${id}`));
  world.run(100);
  expect(follower.ask(write(count))).toEqual(["1"]);
});

test("an index whose memory grows in large steps gets refusals before it is suspended", () => {
  const world = new VirtualWorld({ seed: 1, machines: 1, settings: { "search-max-memory": "1000000" } });
  world.formCluster();
  const talk = new Talk(world, "n1", "FT.CREATE a PREFIX 1 a: SCHEMA t TEXT");
  let replies = [];
  for (let at = 0; at < 20_000 && replies.every((reply) => reply === "1"); world.run(10))
    replies = talk.ask(...Array.from({ length: 100 }, () => `HSET a:${++at} t "hello word${at}"`));
  expect(replies.at(-1)).toStartWith("-OOM");
  expect(talk.ask("FT.SEARCH a word7 NOCONTENT")).toEqual(["[1, a:7]"]);
});
