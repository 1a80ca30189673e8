// CLIENT TRACKING of keys that a command reads without naming them, for clients of the leader and of a follower.

import { expect, test } from "bun:test";
import { redis8Level } from "../../../src/base/version.ts";
import { VirtualWorld } from "../world/virtual-world.ts";
import { Talk } from "./talk.ts";
import { long } from "../../support/long-tests.ts";

const get = `"return redis.call('get', 'c')"`;
const library = `"#!lua name=l\\nredis.register_function('f', function() return redis.call('get', 'c') end)"`;

function worldOf(level: number): VirtualWorld {
  const world = new VirtualWorld({ seed: 5, machines: 3, settings: { "follower-mode": "proxy" } });
  for (const machine of world.machines) machine.featureLevel = level;
  world.formCluster();
  return world;
}

/** What a tracking client of `node` is told after it has sent `lines`, and what after a later change of key c. */
function told(world: VirtualWorld, node: string, ...lines: readonly string[]): string[] {
  const writer = new Talk(world, "n1", "SET c 1");
  world.settle();
  const reader = new Talk(world, node, "HELLO 3", "CLIENT TRACKING ON", ...lines);
  world.run(200);
  const atOnce = reader.takePushes().join();
  writer.ask("SET c 2");
  world.run(200);
  return [atOnce, reader.takePushes().join()];
}

test.each(["n1", "n2"])("a client of %s hears of the keys that were read, and of no others", (node) => {
  const world = worldOf(redis8Level);
  new Talk(world, "n1").ask(`FUNCTION LOAD ${library}`, "RPUSH l c");
  const key = "[invalidate, [c]]";
  for (const line of [
    `EVAL ${get} 0`,
    `EVAL_RO ${get} 0`,
    "FCALL f 0",
    "SORT_RO l BY *",
    "SORT_RO l ALPHA GET *",
  ])
    expect(told(world, node, line), line).toEqual(["", key]);
  expect(told(world, node, "MULTI", `EVAL ${get} 0`, "EXEC")).toEqual(["", key]);
  expect(told(world, node, `EVAL "return 1" 1 c`)).toEqual(["", ""]);
  expect(told(world, node, "MULTI", "GET c", `EVAL "redis.call('incr', 'c')" 0`, "EXEC")).toEqual([key, ""]);
});

long(test)("a client empties its cache when the keys that were read are unknown", () => {
  const all = "[invalidate, (nil)]";
  expect(told(worldOf(redis8Level - 1), "n2", `EVAL ${get} 0`)).toEqual([all, ""]);
  const world = worldOf(redis8Level);
  const many = `EVAL "for i=1,5 do redis.call('get', string.rep('k', 2^20) .. i) end" 0`;
  expect(told(world, "n2", many)).toEqual([all, ""]);
  new Talk(world, "n1").send("BLPOP q 0");
  world.run(50);
  expect(told(world, "n1", "MULTI", "RPUSH q a", "LLEN q", "EXEC")).toEqual(["[invalidate, [q]]", ""]);
});

test("SLOWLOG has the calls of a transaction and of its scripts in the order in which they ended", () => {
  const talk = new Talk(worldOf(redis8Level), "n1", "CONFIG SET slowlog-log-slower-than 0");
  talk.ask("MULTI", "INCR a", `EVAL "return redis.call('INCR', 'b')" 0`, "INCR c", "EXEC");
  expect(talk.ask("SLOWLOG GET -1")[0].match(/\[INCR, .\]/g)).toEqual([
    "[INCR, c]",
    "[INCR, b]",
    "[INCR, a]",
  ]);
});

test("what nodes send each other is not in the statistics or the slow log", () => {
  const world = worldOf(redis8Level);
  new Talk(world, "n1").ask("CONFIG SET slowlog-log-slower-than 0");
  new Talk(world, "n2").ask("WATCH k", "MULTI", "SET k 1", "EXEC", "CONFIG SET maxmemory 1gb", "RAFT.EXEC 0");
  for (const node of ["n1", "n2"]) {
    const shown = new Talk(world, node).ask("INFO commandstats latencystats", "SLOWLOG GET -1").join();
    expect(shown).not.toMatch(/raft\.(peer|exec|versions|settings)/i);
  }
  expect(new Talk(world, "n1").ask("SLOWLOG GET -1")[0]).toContain("[SET, k, 1]");
});
