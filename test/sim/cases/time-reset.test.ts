// RAFT.RESET_TIME, after all clocks have been a year ahead.

import { expect, test } from "bun:test";
import { stateDigest } from "../../../src/keyspace/snapshots/snapshot.ts";
import { errors } from "../../../src/resp/errors.ts";
import { StandaloneWorld } from "../shards/standalone-world.ts";
import { worldStartMs } from "../world/virtual-time.ts";
import { VirtualWorld } from "../world/virtual-world.ts";
import { Talk } from "./talk.ts";

const yearMs = 365 * 86_400_000;

function setClocks(world, offsetMs) {
  for (const machine of world.machines) machine.wallOffsetMs = offsetMs;
  world.run(2500);
}

/** A cluster that has run `lines` a year ahead, and whose clocks are right again. */
function aheadAfter(lines, { machines = 3, settings = {} } = {}) {
  const world = new VirtualWorld({ seed: 1, machines, settings });
  world.formCluster();
  setClocks(world, yearMs);
  const talk = new Talk(world, world.leader.name, "SET wrong 1", ...lines);
  setClocks(world, 0);
  return { world, talk };
}

const nowMs = (world) => Math.floor(worldStartMs + world.time.nowMs);
const near = (text, expected, margin) => Math.abs(Number(/-?\d+/.exec(text)[0]) - expected) <= margin;

function expectEqualReplicas(world) {
  world.settle();
  expect(new Set(world.running.map(({ process }) => stateDigest(process.node.keyspace))).size).toBe(1);
}

test("keys and fields keep their TTLs, in every database and through a restart from a snapshot", () => {
  const many = `EVAL "for i = 1, 300 do redis.call('SET', i, 1, 'EX', 100 + i) redis.call('HSET', 'h', i, 1) redis.call('HEXPIRE', 'h', 100 + i, 'FIELDS', 1, i) end" 0`;
  const { world, talk } = aheadAfter(["SELECT 3", many, "HSET h stays 1", "SET short 1 EX 8"]);
  expect(near(talk.ask("RAFT.RESET_TIME")[0], yearMs, 5000)).toBe(true);
  const check = (client) => {
    const [first, last, field, kept] = client.ask(
      "TTL 1",
      "TTL 300",
      "HTTL h FIELDS 1 300",
      "HTTL h FIELDS 1 stays",
    );
    expect([near(first, 90, 11), near(last, 390, 11), near(field, 390, 11), kept]).toEqual([
      true,
      true,
      true,
      "[-1]",
    ]);
    expect(client.ask(`SET soon 1 PXAT ${nowMs(world) + 3_600_000}`, "EXISTS soon")).toEqual(["OK", "1"]);
  };
  check(talk);
  expect(talk.ask("EXISTS short", "RAFT.RESET_TIME")).toEqual(["1", "0"]);
  world.run(8000);
  expect(talk.ask("EXISTS short", "SAVE")).toEqual(["0", "OK"]);
  for (const machine of world.machines) machine.kill();
  for (const machine of world.machines) machine.start();
  expectEqualReplicas(world);
  check(new Talk(world, world.leader.name, "SELECT 3"));
});

test("with ABSTTL expiry times stay, and what has expired during a pause does not come back", () => {
  const { world, talk } = aheadAfter(["SET k 1 EX 100", "SET gone 1 PX 500", "CLIENT PAUSE 2000 WRITE"]);
  const [before] = talk.ask("PEXPIRETIME k");
  talk.ask("RAFT.RESET_TIME ABSTTL");
  expect(talk.ask("PEXPIRETIME k", "EXISTS gone", "SET later 1 PX 100")).toEqual([before, "0", "OK"]);
  world.run(500);
  expect(talk.ask("DBSIZE")).toEqual(["2"]);
  expectEqualReplicas(world);
});

test("blocked commands end in time, on the leader and on a follower", () => {
  const { world, talk } = aheadAfter([], { settings: { "follower-proxy": "yes" } });
  const replies = [];
  for (const { name } of world.machines)
    for (const line of ["BLPOP none 3", "XREAD BLOCK 3000 STREAMS none $", "BLPOP list 0"])
      world.connect(name).send(line.split(" "), (reply) => replies.push(reply.kind === "array"));
  world.run(300);
  talk.ask("RAFT.RESET_TIME");
  world.run(2000);
  expect(replies).toEqual([]);
  world.run(1500);
  expect(replies).toEqual(Array(6).fill(false));
  talk.ask("RPUSH list a b c");
  world.run(300);
  expect(replies.slice(6)).toEqual([true, true, true]);
});

test("a blocked read gets its whole timeout while the time is ahead, however old the last entry is", () => {
  const { world, talk } = aheadAfter([], { machines: 1 });
  talk.send("XREAD BLOCK 500 STREAMS none $");
  world.run(490);
  expect(talk.takeReplies()).toEqual([]);
  // The time passes at half speed.
  world.run(700);
  expect(talk.takeReplies()).toEqual(["(nil)"]);
});

test("stream ids stay ahead, idle times do not, and a feed gives the right time as its order", () => {
  const { world, talk } = aheadAfter(["CHANGEFEED CREATE f MATCH k", "XADD s * a 1", "SET k 1 EX 100"], {
    machines: 1,
  });
  talk.ask("RAFT.RESET_TIME");
  const [old, fresh] = talk.ask("XADD s * a 2", "XADD t * a 1");
  expect([near(old, nowMs(world) + yearMs, 9000), near(fresh, nowMs(world), 1000)]).toEqual([true, true]);
  world.run(5000);
  expect(near(talk.ask("OBJECT IDLETIME wrong")[0], 6, 2)).toBe(true);
  const { key } = world.leader.process.node.keyspace.feeds.get("f").cursor;
  const [last] = talk.ask(`XREVRANGE ${key} + - COUNT 1`);
  expect([last.includes("expire"), near(/order, (\d+)/.exec(last)[1], nowMs(world), 9000)]).toEqual([
    true,
    true,
  ]);
});

test("a follower that was down applies the reset, and keeps the right time as the next leader", () => {
  const { world, talk } = aheadAfter(["SET k 1 EX 100"]);
  const follower = world.machines.find((machine) => machine !== world.leader);
  follower.kill();
  talk.ask("RAFT.RESET_TIME");
  follower.start();
  expectEqualReplicas(world);
  talk.ask(`RAFT.TRANSFER_LEADER ${follower.process.node.nodeId}`);
  world.settle();
  expect(near(new Talk(world, follower.name).ask("XADD s * a 1")[0], nowMs(world), 1000)).toBe(true);
});

test("it is refused below feature level 17", () => {
  const { talk } = aheadAfter([], { machines: 1, settings: { "max-feature-level": "16" } });
  expect(talk.ask("RAFT.RESET_TIME")[0]).toContain("needs feature level 17");
});

test("a shard that has been reset does not follow one that has not; afterwards they work together", () => {
  const world = new StandaloneWorld([1, 1]);
  const { whole } = world;
  const [a, b] = [world.connect("an1"), world.connect("bn1")];
  setClocks(whole, yearMs);
  expect(a.ask("MSET {a}k 1 {b}k 1", "EXPIRE {b}k 500")).toEqual(["OK", "1"]);
  setClocks(whole, 0);
  a.ask("RAFT.RESET_TIME");
  for (const name of ["an1", "bn1"])
    whole.connect(name).send(["MSET", "{a}k", "2", "{b}x", "2"], () => undefined);
  whole.run(3000);
  expect(world.keyspaceOf("an1").clockMs).toBeLessThanOrEqual(nowMs(whole) + 1000);
  b.ask("RAFT.RESET_TIME");
  whole.run(3000);
  for (const talk of [a, b])
    expect(talk.ask("MSET {a}k 3 {b}x 3", "MGET {a}k {b}x")).toEqual(["OK", "[3, 3]"]);
  world.migrate("b", 0);
  expect(near(a.ask("TTL {b}k")[0], 485, 15)).toBe(true);
  whole.run(11_000);
  a.ask("MSET {a}k 4 {c}x 4");
  for (const name of ["an1", "bn1"])
    expect(world.keyspaceOf(name).clockMs).toBeLessThanOrEqual(nowMs(whole) + 1000);

  setClocks(whole, 60_000);
  a.ask("SET {a}k 5");
  setClocks(whole, 0);
  expect(a.ask("RAFT.RESET_TIME")).toEqual([`-${errors.timeCatchesUp}`]);
});
