// A follower that is behind gets the keys that have changed. `settle` compares its digest with that of the committed log.

import { expect, test } from "bun:test";
import { keySlot } from "../../../src/base/key-slot.ts";
import { long, sized } from "../../support/long-tests.ts";
import {
  checkpointSettings,
  checkpointWorld,
  leaveBehind,
  memberOf,
  numbers,
  overwrite,
  valueOf,
} from "./checkpoint-world.ts";
import { Talk } from "./talk.ts";
import { ThreeShards } from "./three-shards.ts";

const countsOf = (world, name) => {
  const { mergedCount, received } = memberOf(world, name).exchange;
  return { mergedCount, received };
};
const longText = "v".repeat(100);
const before = [
  `HSET h ${numbers(300)
    .flatMap((at) => [`f${at}`, longText])
    .join(" ")}`,
  "HEXPIRE h 1000 FIELDS 2 f1 f2",
  `RPUSH l ${numbers(300)
    .map(() => longText)
    .join(" ")}`,
  `ZADD z 1 ${longText} 2 b`,
  `SADD set ${longText} b`,
  `XADD x 1-1 f ${longText}`,
  "XGROUP CREATE x g 0",
  `JSON.SET j $ '{"a":"${longText}"}'`,
  "BF.ADD bloom a",
  "SETRANGE buffer 2000 x",
  "INCR n",
  "SET soon 1 PX 1500",
  "HSET fields a 1 b 2",
  "HPEXPIRE fields 1500 FIELDS 1 a",
  "ACL SETUSER old on nopass ~* +@all",
  "FT.CREATE old PREFIX 1 h SCHEMA f1 TAG",
  "SELECT 1",
  `MSET a ${longText} b ${longText}`,
];
const changes = {
  nothing: [],
  "overwrites and deletions": ["SET s1 new", "DEL s2 s39 s0", "RENAME s5 s6", "MOVE s7 1", "SET fresh 1"],
  "changes in place": [
    "HSET h f0 1",
    "LPOP l",
    "XREADGROUP GROUP g c STREAMS x >",
    "APPEND buffer y",
    "EXPIRE z 999",
  ],
  FLUSHDB: ["FLUSHDB", "SET s1 new"],
  FLUSHALL: ["FLUSHALL"],
  SWAPDB: ["SWAPDB 0 1", "SET a new", "SWAPDB 1 2"],
  "users, feeds, indexes and functions": [
    "ACL DELUSER old",
    "ACL SETUSER new on nopass ~* +@all",
    "FT.DROPINDEX old",
    "FT.CREATE new PREFIX 1 h SCHEMA f2 TAG",
    "CHANGEFEED CREATE feed MATCH s*",
    "SET s1 new",
    `FUNCTION LOAD "#!lua name=lib\\nredis.register_function('f', function() return 1 end)"`,
  ],
};

function askAll(world, lines) {
  for (const reply of new Talk(world, world.leader.name).ask(...lines)) expect(reply).not.toStartWith("-");
}

// With a tier on all nodes, on none, and on either side.
for (const tiered of sized({ quick: ["n1 n2", ""], long: ["n1 n2", "", "n1", "n2"] }))
  test.each(Object.keys(changes))(`after %s and expiry, with a tier on [${tiered}]`, (name) => {
    const world = checkpointWorld(3, {
      settingsOf: (each) => ({ "tier-memory": tiered.includes(each) ? "2kb" : "0" }),
    });
    const follower = world.machine("n2");
    askAll(world, before);
    leaveBehind(world, follower, () => (askAll(world, changes[name]), world.run(2000)));
    world.settle();
    expect(countsOf(world, "n2")).toEqual({ mergedCount: 1, received: 1 });
    follower.cutPower();
    world.settle();
  });

test("after slots have left and arrived", () => {
  const shards = new ThreeShards(checkpointSettings);
  const [first] = shards.shards;
  const follower = first.running.find((machine) => machine !== first.leader);
  const tags = ["b", "f", "c"];
  shards.talk(0).ask(...tags.flatMap((tag) => numbers(10).map((at) => `SET {${tag}}${at} ${valueOf(at)}`)));
  leaveBehind(first, follower, () => {
    shards.migrate(keySlot("f"), keySlot("f"), 0, 1);
    shards.migrate(keySlot("c"), keySlot("c"), 1, 0);
  });
  first.settle();
  expect(countsOf(first, follower.name)).toEqual({ mergedCount: 1, received: 1 });
});

test("a follower whose unchanged key differs from the leader's gets the whole snapshot", () => {
  const world = checkpointWorld(3, { isWatched: false, settings: { "tier-memory": "0" } });
  const follower = world.machine("n2");
  new Talk(world, "n1").ask("RPUSH list " + "x".repeat(9000));
  leaveBehind(world, follower, () => overwrite(world, 1, 10));
  const mends = [world.network.cut("n1", "n2"), world.network.cut("n3", "n2")];
  follower.start();
  world.run(100);
  follower.process.node.keyspace.db(0).peek("list").value.pushBack("y");
  for (const mend of mends) mend();
  world.settle();
  expect(countsOf(world, "n2")).toEqual({ mergedCount: 0, received: 1 });
  expect(world.call("n2", ["RAFT.DEBUG", "DIGEST"])).toEqual(world.call("n1", ["RAFT.DEBUG", "DIGEST"]));
});

long(test.each(["2kb", "0"]))(
  "a power cut at any operation of a catch-up loses nothing; tier-memory %s",
  (budget) => {
    let count = 1;
    for (; ; count += sized({ quick: 5, long: 1 })) {
      const world = checkpointWorld(3, { seed: count, settings: { "tier-memory": budget } });
      const follower = world.machine("n2");
      leaveBehind(world, follower, () => (overwrite(world, 1, 3), askAll(world, ["DEL s1"])));
      follower.endInOperation(count, "power cut");
      follower.start();
      world.run(1000);
      if (follower.isRunning) {
        expect(countsOf(world, "n2")).toEqual({ mergedCount: 1, received: 1 });
        break;
      }
      world.settle();
    }
    expect(count).toBeGreaterThan(15);
  },
);

test("a follower whose new address cannot be recorded without it gets its difference at once", () => {
  const world = checkpointWorld(3);
  const moved = world.machine("n3");
  leaveBehind(world, moved, () => overwrite(world, 1, 10));
  world.machine("n2").kill();
  world.network.move("n3", "elsewhere");
  moved.start();
  world.runUntil("a leader", () => moved.process.node.member?.leader !== undefined);
  world.run(1000);
  expect(countsOf(world, "n3")).toEqual({ mergedCount: 1, received: 1 });
});
