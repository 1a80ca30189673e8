// Client-side caches behave on a gateway, on a follower and on a node of another shard as they do on the leader.

import { expect, test } from "bun:test";
import { long, sized } from "../../support/long-tests.ts";
import { GatewayWorld } from "../gateways/gateway-world.ts";

/** The keys of {a} are in the first shard, and those of {b} in the last. */
function worldOf(shards) {
  const world = new GatewayWorld({ shards, settings: { standalone: "yes" } }).form();
  if (shards > 1) world.migrate("b", 1);
  const gateway = world.addGateway();
  const [{ leader, machines }] = world.shards;
  const follower = machines.find((machine) => machine !== leader);
  return { world, gateway, leader, follower, entrances: [leader, follower, gateway] };
}

function cacheAt(world, entrance, options = "") {
  const cache = world.talk(entrance, "HELLO 3", `CLIENT TRACKING ON ${options}`);
  /** The keys of each invalidation that comes within `waitMs`. */
  const invalidated = (waitMs = 100) => {
    world.whole.run(waitMs);
    return cache.takePushes().map((push) => push.slice("[invalidate, ".length, -1));
  };
  return { cache, invalidated };
}

const script = `"redis.call('get', KEYS[1]) for _, key in ipairs(KEYS) do redis.call('set', key, 1) end"`;
const writes = [
  ["SET {a}k 1"],
  ["SET {b}k 1"],
  ["GET {b}k", "SET {b}k 1", "GET {a}k", "SET {a}k 1", "SET {b}k 2", "SET {a}k 2"],
  ["MSET {a}k 1 {b}k 1"],
  ["COPY {a}k {b}k REPLACE"],
  [`EVAL ${script} 1 {b}k`],
  [`EVAL ${script} 2 {a}k {b}k`],
  ["MULTI", "GET {b}k", "SET {b}k 1", "EXEC"],
  ["WATCH {a}k", "MULTI", "PING", "CLIENT GETNAME", "SET {a}k 1", "EXEC"],
  ["MULTI", "SET {a}k 1", `EVAL ${script} 1 {b}k`, "EXEC"],
];

for (const shards of sized({ quick: [2], long: [1, 2] })) {
  long(test)(`with ${shards} shards, NOLOOP hides a client's own writes and no others`, () => {
    const { world, entrances } = worldOf(shards);
    for (const entrance of entrances)
      for (const mode of ["NOLOOP", "NOLOOP BCAST"]) {
        const other = world.talk(entrance);
        const { cache, invalidated } = cacheAt(world, entrance, mode);
        for (const write of writes) {
          const label = `${entrance.name} ${mode} ${write}`;
          cache.ask("GET {a}k", "GET {b}k");
          cache.ask(...write);
          cache.ask("GET {a}k", "GET {b}k");
          expect(invalidated(), label).toEqual([]);
          for (const key of ["{a}k", "{b}k"]) {
            other.ask(`SET ${key} 3`);
            expect(invalidated(), label).toEqual([`[${key}]`]);
          }
        }
      }
  });

  test(`with ${shards} shards, NOLOOP loses no write that runs beside the client's own`, () => {
    const { world, entrances } = worldOf(shards);
    for (const entrance of entrances) {
      const writers = [1, 2, 3].map(() => cacheAt(world, entrance, "NOLOOP BCAST"));
      for (const [at, { cache }] of writers.entries()) cache.send(`MSET {a}k 1 {b}k 1 {b}${at} 1`);
      for (const [at, { invalidated }] of writers.entries()) {
        const keys = new Set(invalidated(300).join().match(/{.}./g));
        expect(keys).toEqual(
          new Set(["{a}k", "{b}k", ...[0, 1, 2].flatMap((n) => (n === at ? [] : `{b}${n}`))]),
        );
      }
    }
  });

  test(`with ${shards} shards, a flush gives the null`, () => {
    const { world, entrances } = worldOf(shards);
    const caches = entrances.map((entrance) => cacheAt(world, entrance));
    const expectAfter = (entrance, lines, expected) => {
      for (const { cache } of caches) cache.ask("GET {b}k");
      world.talk(entrance, ...lines);
      for (const { invalidated } of caches)
        expect(invalidated(), `${entrance.name} ${lines}`).toEqual(expected);
    };
    const nulls = Array.from({ length: shards }, () => "(nil)");
    for (const entrance of entrances)
      for (const flush of [["FLUSHALL"], ["FLUSHDB"], ["MULTI", "FLUSHALL", "EXEC"]])
        expectAfter(entrance, flush, nulls);
  });

  test(`with ${shards} shards, a failover invalidates the held keys by name`, () => {
    const { world, gateway, follower } = worldOf(shards);
    const caches = [gateway, follower].map((entrance) => cacheAt(world, entrance));
    const broadcast = cacheAt(world, gateway, "BCAST PREFIX {b}");
    for (const { cache } of [...caches, broadcast]) cache.ask("MGET {b}1 {b}2");
    const heal = world.cut(
      follower,
      world.shards.at(-1).machines.filter((each) => each !== follower),
    );
    world.shards.at(-1).leader.kill();
    for (const { invalidated } of caches) expect(invalidated(3000)).toEqual(["[{b}1]", "[{b}2]"]);
    heal();
    const pushes = broadcast.invalidated(3000);
    // The second null is for what other connections have read while no changes arrived.
    expect(pushes).toEqual(["[{b}1]", "[{b}2]", "(nil)", "(nil)"]);
  });
}

test("SWAPDB invalidates by name", () => {
  const { world, entrances, leader } = worldOf(1);
  const caches = entrances.map((entrance) => cacheAt(world, entrance));
  for (const { cache } of caches) cache.ask("GET k");
  world.talk(leader, "SWAPDB 0 1");
  for (const { invalidated } of caches) expect(invalidated()).toEqual(["[k]"]);
});

test("the undeclared keys that a cross-shard script reads are tracked by name", () => {
  const { world, entrances } = worldOf(2);
  for (const entrance of entrances) {
    const { cache, invalidated } = cacheAt(world, entrance);
    const reader = `"return {redis.call('get', '{a}hidden'), redis.call('get', '{b}hidden')}"`;
    for (const command of ["EVAL", "EVAL_RO"]) {
      cache.ask(`${command} ${reader} 2 {a}k {b}k`);
      expect(invalidated()).toEqual([]);
      for (const key of ["{a}hidden", "{b}hidden"]) {
        world.talk(entrance, `SET ${key} 1`);
        expect(invalidated(), `${entrance.name} ${command}`).toEqual([`[${key}]`]);
      }
    }
  }
});

test("lowering tracking-table-max-keys invalidates the oldest keys at once", () => {
  const { world, entrances } = worldOf(1);
  for (const entrance of entrances) {
    const { cache } = cacheAt(world, entrance);
    cache.ask("GET 1", "GET 2");
    cache.showsPushes = true;
    const replies = [...cache.ask("CONFIG SET tracking-table-max-keys 1"), ...cache.ask("PING")];
    expect(replies).toEqual(["OK", "[invalidate, [1]]", "PONG"]);
  }
});

test("with BCAST, a key that a transaction has read and changed is invalidated after the reply", () => {
  const { world, entrances } = worldOf(1);
  // A follower then often applies the entry before the leader's reply arrives.
  const { network } = world.whole;
  network.character = { ...network.character, slowEvery: 3, slowMsMax: 20 };
  for (const entrance of entrances)
    for (let round = 0; round < 15; round++) {
      const cache = world.talk(entrance, "HELLO 3", "SET k old", "CLIENT TRACKING ON BCAST");
      world.whole.run(100 + round);
      cache.showsPushes = true;
      cache.ask("MULTI", "GET k", "SET k new");
      expect(cache.ask("EXEC").at(-1)).toBe("[old, OK]");
      cache.showsPushes = false;
      world.whole.run(100);
      expect([entrance.name, cache.takePushes()]).toEqual([entrance.name, ["[invalidate, [k]]"]]);
      cache.ask("QUIT");
    }
});

test("a transaction's invalidation follows its reply, also if it serves a blocked client", () => {
  const { world, leader } = worldOf(1);
  const worker = world.talk(leader);
  worker.send("BLPOP jobs 0");
  const cache = world.talk(leader, "HELLO 3", "CLIENT TRACKING ON", "GET k");
  cache.showsPushes = true;
  const replies = cache.ask("MULTI", "SET k 1", "RPUSH jobs 1", "PING", "EXEC", "ECHO next");
  expect(replies.slice(4)).toEqual(["[OK, 1, PONG]", "[invalidate, [k]]", "next"]);
  expect(worker.ask()).toEqual(["[jobs, 1]"]);
});

test("with BCAST, the leader does not invalidate a transaction's key again when it trims its table", () => {
  const { world, leader } = worldOf(1);
  const { cache, invalidated } = cacheAt(world, leader, "BCAST");
  for (const key of ["a", "b"]) {
    cache.ask("MULTI", `GET ${key}`, `SET ${key} 1`, "EXEC");
    expect(invalidated()).toEqual([`[${key}]`]);
  }
  cache.ask("CONFIG SET tracking-table-max-keys 1");
  expect(invalidated()).toEqual([]);
});
