// The tier on whole nodes: prefetching, faults of its files, joining, and migration.

import { expect, test } from "bun:test";
import { keySlot } from "../../../src/base/key-slot.ts";
import { stateDigest } from "../../../src/keyspace/snapshots/snapshot.ts";
import { dataPath } from "../world/virtual-process.ts";
import { VirtualWorld } from "../world/virtual-world.ts";
import { Talk } from "./talk.ts";
import { ThreeShards } from "./three-shards.ts";
import { long } from "../../support/long-tests.ts";

const tierPath = `${dataPath}/node/tier`;
const valueOf = (at) => String(at).padEnd(300, "x");

/** n1 and n2 have tiers, and nearly all of `s1` to `s100` and `h1` to `h100` in them. */
function newWorld(options = {}) {
  const world = new VirtualWorld({
    seed: 1,
    machines: 3,
    settingsOf: (name) => ({ "follower-mode": "proxy", "tier-memory": name === "n3" ? "0" : "8kb" }),
    ...options,
  });
  world.formCluster();
  const keys = Array.from({ length: 100 }, (_, at) => at + 1);
  new Talk(world, "n1").ask(
    ...keys.flatMap((at) => [`SET s${at} ${valueOf(at)}`, `HSET h${at} f ${valueOf(at)}`]),
  );
  world.run(300);
  return world;
}

const nodeOf = (world, name) => world.machine(name).process.node;
const statusOf = (world, name) => nodeOf(world, name).member.tiering.status;

test("the values of reads, writes, pipelines, transactions and scripts are prefetched on all nodes", () => {
  const world = newWorld();
  for (const [at, name] of ["n1", "n2"].entries()) {
    const [a, b, c, d, e] = [1, 2, 3, 4, 5].map((each) => 5 * at + each);
    const talk = new Talk(world, name);
    expect(talk.ask(`GET s${a}`, `HGET h${a} f`, `MGET s${b} s${c}`)).toEqual([
      valueOf(a),
      valueOf(a),
      `[${valueOf(b)}, ${valueOf(c)}]`,
    ]);
    expect(talk.ask(`HSET h${b} g 1`, `HLEN h${c}`, `APPEND s${d} y`)).toEqual(["1", "1", "301"]);
    expect(talk.ask("MULTI", `HLEN h${d}`, `HSET h${e} g 1`, "EXEC").at(-1)).toBe("[1, 1]");
    expect(talk.ask(`EVAL "return redis.call('APPEND', KEYS[1], 'y')" 1 s${e}`)).toEqual(["301"]);
  }
  world.run(100);
  for (const name of ["n1", "n2"]) expect(statusOf(world, name)).toMatchObject({ blockingReads: 0 });
  expect(statusOf(world, "n2").reads).toBeGreaterThan(10);
  const { reads } = statusOf(world, "n1");
  new Talk(world, "n1").ask(
    "SET s20 new",
    "DEL s21",
    "EXPIRE s22 100",
    "TTL s23",
    "MSET s24 new",
    "WATCH s25",
  );
  expect(statusOf(world, "n1").reads).toBe(reads);
  expect(new Talk(world, "n1").ask(`EVAL "return redis.call('HLEN', 'h30')" 0`)).toEqual(["1"]);
  expect(statusOf(world, "n1").blockingReads).toBe(1);
});

test.each(["n1", "n2"])(
  "a slow read on %s delays only its own client, whose replies stay in order",
  (name) => {
    const world = newWorld();
    const [waiting, other] = [new Talk(world, name), new Talk(world, name)];
    const machine = world.machine(name);
    machine.diskSpeed = { ...machine.diskSpeed, syncMsMin: 200, backgroundMsMax: 201 };
    const startMs = world.time.nowMs;
    waiting.send("GET s1", "GET s100");
    world.run(5);
    expect(other.ask("GET s100")).toEqual([valueOf(100)]);
    expect(world.time.nowMs - startMs).toBeLessThan(50);
    expect(waiting.ask("SET s1 new", "GET s1")).toEqual([valueOf(1), valueOf(100), "OK", "new"]);
  },
);

test("a single node rebuilds corrupt values that no checkpoint names from its log, without a restart", () => {
  const world = newWorld({ machines: 1 });
  const { disk, process } = world.machine("n1");
  process.hasDamagedTier = true;
  for (const name of disk.list(tierPath)) {
    const path = `${tierPath}/${name}`;
    for (let at = 0; at < disk.sizeOf(path); at += 100) disk.damage(path, at, 1);
  }
  expect(new Talk(world, "n1").ask("APPEND s1 y")).toEqual(["301"]);
  world.run(1000);
  expect(new Talk(world, "n1").ask("STRLEN s1", "GET s9")).toEqual(["301", valueOf(9)]);
  expect(world.machine("n1").process === process).toBe(true);
});

test("a node continues when its tier's directory is deleted", () => {
  const world = newWorld();
  world.machine("n1").disk.remove(tierPath);
  const talk = new Talk(world, "n1");
  for (let at = 1; at <= 100; at++)
    expect(talk.ask(`APPEND s${at} y`, `HGET h${at} f`)).toEqual(["301", valueOf(at)]);
  expect(statusOf(world, "n1").writeError).toBe("");
  expect(world.machine("n1").disk.list(tierPath)).not.toEqual([]);
});

test("a node that gets a snapshot loads it within its budget, and frees the files of its old state", () => {
  const world = newWorld({ settings: { "log-segment-size": "4kb", "log-max-file-size": "4kb" } });
  const talk = new Talk(world, "n1");
  world.network.cut("n1", "n2");
  for (let at = 1; at <= 200; at++) talk.ask(`SET s${at} ${valueOf(at + 1)}`);
  talk.ask("SAVE");
  world.network.heal();
  world.settle();
  const { member } = nodeOf(world, "n2");
  const { disk } = world.machine("n2");
  const { fileBytes, memoryBytes } = statusOf(world, "n2");
  expect([member.exchange.received > 0, memoryBytes <= 8192]).toEqual([true, true]);
  const manifestBytes = disk.sizeOf(`${tierPath}/${member.snapshots.newest.manifest}`);
  expect([...disk.files(tierPath).values()].reduce((sum, { length }) => sum + length, 0)).toBeLessThanOrEqual(
    fileBytes + manifestBytes,
  );
  expect(stateDigest(nodeOf(world, "n2").keyspace)).toBe(stateDigest(nodeOf(world, "n3").keyspace));
});

test("an index is built, and documents are returned, without making values hot", () => {
  const world = newWorld();
  const talk = new Talk(world, "n1");
  talk.ask("FT.CREATE i PREFIX 1 h SCHEMA f TAG");
  expect(talk.ask(`FT.SEARCH i @f:{${valueOf(7)}}`)).toEqual([`[1, h7, [f, ${valueOf(7)}]]`]);
  expect(talk.ask("DEBUG DIGEST")).toEqual(new Talk(world, "n3").ask("DEBUG DIGEST"));
  expect(statusOf(world, "n1")).toMatchObject({ misses: 0, reads: 0 });
});

long(test)("small and large keys migrate between tiers, and the target stays within its budget", () => {
  const shards = new ThreeShards();
  const { world } = shards;
  for (const { process } of world.running) process.run(() => process.config.set(["tier-memory", "8kb"]));
  const large = "L".repeat(600_000);
  const source = shards.talk(0);
  for (let at = 1; at <= 4; at++)
    source.ask(`SET {b}s${at} ${valueOf(at)} EX 1000`, `RPUSH {b}l${at} ${large} ${at}`);
  const target = shards.shards[1].leader;
  shards.migrate(keySlot("b"), keySlot("b"), 0, 1);
  world.run(500);
  expect(statusOf(world, target.name)).toMatchObject({ misses: 0 });
  expect(statusOf(world, target.name).coldBytes).toBeWithin(2_400_000, 2_500_000);
  const replies = shards.talk(1).ask("GET {b}s2", "TYPE {b}l3", "LINDEX {b}l3 1", "LINDEX {b}l4 0");
  expect([...replies.slice(0, 3), replies[3] === large]).toEqual([valueOf(2), "list", "3", true]);
});

const numbers = (count, from = 0) => Array.from({ length: count }, (_, at) => from + at);

long(test)("the pages that commands name are prefetched, and those of a consumer are read ahead", () => {
  const world = newWorld({ settingsOf: () => ({ "tier-memory": "2mb" }) });
  const talk = new Talk(world, "n1");
  talk.ask("XGROUP CREATE stream g 0 MKSTREAM");
  for (const from of numbers(20).map((at) => 200 * at)) {
    const texts = numbers(200, from).map(valueOf);
    talk.ask(`RPUSH list ${texts.join(" ")}`, `HSET hash ${texts.flatMap((text) => [text, text]).join(" ")}`);
    talk.ask(
      `ZADD zset ${texts.flatMap((text, at) => [from + at, text]).join(" ")}`,
      `XADD stream ${from + 1}-1 f ${texts.join("")}`,
    );
  }
  world.run(100);
  for (const name of ["n1", "n2"]) nodeOf(world, name).member.tiering.resetCounters();
  expect(talk.ask(`HGET hash ${valueOf(777)}`, `ZSCORE zset ${valueOf(999)}`, "LINDEX list 1555")).toEqual([
    valueOf(777),
    "999",
    valueOf(1555),
  ]);
  expect(talk.ask(`HSET hash ${valueOf(1777)} new`, `ZADD zset GT CH 2999 ${valueOf(1999)}`)).toEqual([
    "0",
    "1",
  ]);
  for (const at of numbers(20)) {
    expect(talk.ask("LPOP list 100")[0]).toEndWith(`${valueOf(100 * at + 99)}]`);
    expect(talk.ask("XREADGROUP GROUP g c COUNT 1 STREAMS stream >")[0]).toContain(`${200 * at + 1}-1`);
    world.run(10);
  }
  for (const name of ["n1", "n2"]) {
    // The first LPOP reaches into three nodes before anything is read ahead.
    expect(statusOf(world, name).blockingReads).toBeLessThan(6);
    expect(statusOf(world, name).reads).toBeGreaterThan(80);
  }
});

test("above tier-max-resident, writes that need memory are refused, and INFO names the largest key", () => {
  const world = newWorld();
  const talk = new Talk(world, "n1");
  const fields = numbers(300).join(" ");
  talk.ask(
    "RPUSH queue job",
    `HSET "a,b=\\xff" ${numbers(600)
      .map((at) => at >> 1)
      .join(" ")}`,
    `HEXPIRE "a,b=\\xff" 999 FIELDS 300 ${fields}`,
  );
  world.run(300);
  talk.ask("CONFIG SET tier-max-resident 100kb");
  const script = `EVAL "redis.call('SET', KEYS[1], 1)" 1 k`;
  expect(talk.ask("SET k v", script, "LPOP queue", "GET s1").map((reply) => reply.slice(0, 4))).toEqual([
    "-OOM",
    "-OOM",
    "job",
    "1xxx",
  ]);
  expect(talk.ask("INFO tier")[0]).toMatch(/^tier_resident_key_0:bytes=7\d{4},key=a\\x2cb\\x3d\\xff\r$/m);
  talk.ask(`DEL "a,b=\\xff"`);
  world.run(300);
  expect(talk.ask("SET k v")).toEqual(["OK"]);
});
