// Many cross-shard transactions that need one key.

import { expect, test } from "bun:test";
import { ContendingClients } from "../shards/contending-clients.ts";
import { StandaloneWorld } from "../shards/standalone-world.ts";
import { long } from "../../support/long-tests.ts";

const settings = { "election-timeout": "300", "leader-wait-timeout": "900" };
const longTimeout = { ...settings, "leader-wait-timeout": "20000" };

function worldWithSyncs(syncMs, sizes = [1, 1]) {
  const world = new StandaloneWorld(sizes, { settings });
  for (const machine of world.whole.machines)
    machine.diskSpeed = {
      ...machine.diskSpeed,
      syncMsMin: syncMs,
      backgroundMsMax: syncMs + 1,
      loopMsMax: syncMs + 1,
    };
  return world;
}

/** For a shard of one node, which syncs in the background once it has seen a slow sync. */
function slowDown(world, tag, syncMs) {
  const machine = world.whole.machine(`${tag}n1`);
  machine.diskSpeed = { ...machine.diskSpeed, syncMsMin: 20, backgroundMsMax: 21, loopMsMax: 21 };
  world.connect(machine.name, `SET {${tag}}slow 1`);
  machine.diskSpeed = { ...machine.diskSpeed, syncMsMin: syncMs, backgroundMsMax: syncMs + 1, loopMsMax: 0 };
}

function contend({ whole }, { hot, own, count, forMs }) {
  const machines = whole.machines.map(({ name }) => name);
  const crowd = new ContendingClients(whole, {
    hot: `{${hot}}hot`,
    ownKeys: Array.from({ length: count }, (_, at) => `{${own}}own:${at}`),
    machineOf: (at) => machines[at % machines.length],
  });
  whole.run(forMs);
  const { commitCount } = crowd;
  crowd.stop();
  return { crowd, rate: commitCount / forMs };
}

for (const [hot, own] of ["ab", "ba"])
  long(test)(`60 clients with the hot key on shard ${hot} commit together, and none is refused`, () => {
    const world = worldWithSyncs(6);
    const alone = contend(world, { hot, own, count: 1, forMs: 500 });
    const { crowd, rate } = contend(world, { hot, own, count: 60, forMs: 1000 });
    expect(rate).toBeGreaterThan(5 * alone.rate);
    expect([crowd.refusals, crowd.leastCommits > 1]).toEqual([[], true]);
    expect(world.connect("an1").ask(`GET {${hot}}hot`)).toEqual([
      String(alone.crowd.commitCount + crowd.commitCount),
    ]);
  });

test("a script with an undeclared key keeps its locks alive between rounds, so no other client is refused", () => {
  const { whole } = new StandaloneWorld([2, 1, 1], {
    settings: { ...settings, "leader-wait-timeout": "300" },
  });
  for (const machine of whole.machines)
    machine.diskSpeed = { ...machine.diskSpeed, syncMsMin: 2, backgroundMsMax: 22, loopMsMax: 22 };
  const replies = [];
  const untilMs = whole.time.nowMs + 1000;
  let openCount = 80;
  const repeat = (client, at) => {
    if (whole.time.nowMs > untilMs) return void openCount--;
    const shared = `{${"abc"[(at % 7) % 3]}}shared${at % 7}`;
    const third =
      at % 5 > 0 ? ["INCR", shared] : ["EVAL", "return redis.call('INCR', '' .. ARGV[1])", "0", shared];
    for (const args of [["MULTI"], ["INCR", "{b}hot"], ["INCR", `{${"abc"[(at >> 2) % 3]}}own${at}`], third])
      client.send(args, () => undefined);
    client.send(["EXEC"], (reply) => (replies.push(reply), repeat(client, at)));
  };
  for (let at = 0; at < openCount; at++) repeat(whole.connect(whole.machines[at % 4].name), at);
  whole.runUntil("all replies", () => openCount === 0);
  expect([replies.length > 100, replies.filter(({ kind }) => kind !== "array")]).toEqual([true, []]);
});

test("commands that cannot commit together wait for many times leader-wait-timeout", () => {
  const world = worldWithSyncs(25);
  const count = 60;
  world.connect("an1", `RPUSH {a}from ${Array.from({ length: count }, (_, at) => at).join(" ")}`);
  const talks = Array.from({ length: count }, (_, at) => world.connect(at % 2 === 0 ? "an1" : "bn1"));
  const startMs = world.whole.time.nowMs;
  for (const talk of talks) talk.send("LMOVE {a}from {b}to LEFT LEFT");
  world.whole.run(4000);
  expect(new Set(talks.map((talk) => Number(talk.ask()[0]))).size).toBe(count);
  expect(world.whole.time.nowMs - startMs).toBeGreaterThan(4100);
});

test("each transaction of a batch has its own reply, and one that is refused does not fail the others", () => {
  const world = worldWithSyncs(6);
  world.connect("an1", "ACL SETUSER app on nopass ~* +@all", "SET {b}text x");
  const talks = Array.from({ length: 8 }, () => world.connect("an1", "AUTH app x"));
  const commitsBefore = world.commitsOf("an1");
  const sendAll = (ownOf) => {
    for (const [at, talk] of talks.entries())
      talk.send("MULTI", "INCR {a}hot", `INCR {b}${ownOf(at)}`, "EXEC");
  };
  const sorted = () => talks.map((talk) => talk.ask().at(-1)).sort();
  sendAll((at) => (at === 5 ? "text" : at));
  const replies = sorted();
  expect(replies.map((reply) => reply[1]).join("")).toBe("12345678");
  expect(replies.filter((reply) => reply.includes("-ERR value is not an integer"))).toHaveLength(1);
  expect(world.commitsOf("an1") - commitsBefore).toBeLessThan(4);
  const body = "redis.call('INCR', KEYS[1]) return redis.call('SETRANGE', KEYS[2], ARGV[1], 'x')";
  // It makes its shard the home, so the other keys travel.
  world.connect("an1", "SETRANGE {a}large 300000 x");
  for (const [at, talk] of talks.entries())
    talk.send(`EVAL "${body}" 3 {a}hot {b}big${at} {a}large ${at === 5 ? 20_000_000 : 0}`);
  expect(sorted()).toEqual([expect.stringContaining("more than 16 MB"), ..."1111111"]);
  expect(talks[0].ask("GET {a}hot")).toEqual(["15"]);
});

test("a connection whose commands wait is not read beyond a few megabytes", () => {
  const world = new StandaloneWorld([1, 1], { settings: longTimeout });
  slowDown(world, "b", 60_000);
  const client = world.whole.connect("an1");
  for (let at = 0; at < 40; at++)
    client.send(["MSET", "{a}k", "x".repeat(500_000), "{b}k", "1"], () => undefined);
  world.whole.run(1000);
  const [info] = world.connect("an1").ask("INFO clients memory");
  expect(Number(/mem_clients_normal:(\d+)/.exec(info)[1])).toBeLessThan(8_000_000);
});

for (const [hot, own] of ["ab", "ba"])
  long(test)(
    `with the hot key on shard ${hot}, a transaction that waits longer than election-timeout keeps its other locks`,
    () => {
      const world = worldWithSyncs(25, [3, 3]);
      const alone = contend(world, { hot, own, count: 1, forMs: 1000 });
      const { crowd, rate } = contend(world, { hot, own, count: 6, forMs: 4000 });
      expect(rate).toBeGreaterThan(alone.rate / 2);
      expect(crowd.leastCommits).toBeGreaterThan(1);
    },
  );

test("a coordinator with a longer election-timeout than a shard that it has locked gets its turn", () => {
  const world = new StandaloneWorld([1, 1], { settings: longTimeout });
  expect(world.connect("an1").ask("CONFIG SET election-timeout 100")).toEqual(["OK"]);
  expect(world.connect("bn1").ask("CONFIG SET election-timeout 2000")).toEqual(["OK"]);
  slowDown(world, "b", 250);
  const crowd = new ContendingClients(world.whole, {
    hot: "{b}hot",
    ownKeys: ["{a}own"],
    machineOf: () => "bn1",
  });
  world.whole.run(5000);
  expect([crowd.refusals, crowd.commitCount > 0]).toEqual([[], true]);
});

for (const [hot, own] of ["ab", "ba"])
  test(`with the hot key on shard ${hot} and a slow disk, waiting transactions add no log entries`, () => {
    const world = new StandaloneWorld([1, 3], { settings: longTimeout });
    slowDown(world, "a", 200);
    const lastIndex = () => world.shards[1].leader.process.node.raftStatus().log.currentIndex;
    const before = lastIndex();
    const { crowd } = contend(world, { hot, own, count: 4, forMs: 4000 });
    expect(crowd.leastCommits).toBeGreaterThan(0);
    // PREPARE, COMMIT and FORGET; and PREPARE and FINISH of a first attempt that locked in parallel.
    expect(lastIndex() - before).toBeLessThanOrEqual(5 * crowd.commitCount);
  });

test("an attempt releases its locks when a shard answers reads but cannot commit", () => {
  const world = new StandaloneWorld([1, 1], { settings: longTimeout });
  slowDown(world, "b", 60_000);
  world.connect("an1").send("MSET {a}k 1 {b}k 1");
  const { prepared } = world.keyspaceOf("an1").shard.transactions;
  world.whole.run(100);
  const ids = [...prepared.keys()];
  expect(ids).toHaveLength(1);
  world.whole.run(500);
  expect(prepared.has(ids[0])).toBe(false);
});

long(test)(
  "transactions that wait for a shard which is down do not hold up those that share a key with them",
  () => {
    const world = new StandaloneWorld([1, 1, 1], { settings });
    world.whole.machine("cn1").kill();
    const crowdOn = (tag, count) =>
      new ContendingClients(world.whole, {
        hot: "{a}hot",
        ownKeys: Array.from({ length: count }, (_, at) => `{${tag}}own:${at}`),
        machineOf: () => "an1",
      });
    const stuck = crowdOn("c", 20);
    world.whole.run(1000);
    const healthy = crowdOn("b", 1);
    world.whole.run(1000);
    expect(healthy.refusals).toEqual([]);
    expect(healthy.commitCount).toBeGreaterThan(20);
    world.whole.machine("cn1").start();
    world.whole.runUntil("a commit of each client", () => stuck.leastCommits > 0);
  },
);
