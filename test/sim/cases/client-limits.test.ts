// CLIENT PAUSE, the limits on the memory of clients, and what INFO tells of blocked clients. The expected replies are those of Redis 7.2.

import { expect, test } from "bun:test";
import { redis8Level } from "../../../src/base/version.ts";
import { VirtualWorld } from "../world/virtual-world.ts";
import { Talk } from "./talk.ts";

function worldOf(level = redis8Level): VirtualWorld {
  const world = new VirtualWorld({ seed: 5, machines: 3, settings: { "follower-mode": "proxy" } });
  for (const machine of world.machines) machine.featureLevel = level;
  world.formCluster();
  return world;
}

function fieldsOf(talk: Talk, ...names: readonly string[]): number[] {
  const [info = ""] = talk.ask("INFO clients stats");
  return names.map((name) => Number(new RegExp(`^${name}:(\\d+)`, "m").exec(info)?.[1]));
}

test("CLIENT PAUSE WRITE holds what Redis holds, and counts those clients as blocked", () => {
  const world = worldOf();
  const admin = new Talk(world, "n1", "CLIENT PAUSE 60000 WRITE");
  const noWrites = `EVAL "#!lua flags=no-writes\\nreturn 1" 0`;
  const free = admin.ask(noWrites, "SCRIPT LOAD return", "ACL SETUSER u", "MULTI", noWrites, "EXEC");
  expect(free.filter((reply) => reply.startsWith("-"))).toEqual([]);
  const held = [["SET k 1"], [`EVAL "return 1" 0`], ["PUBLISH c m"], ["PFCOUNT h"], ["MULTI", "SET k 1"]].map(
    (lines) => {
      const talk = new Talk(world, "n1");
      talk.send(...lines);
      return talk;
    },
  );
  world.run(200);
  expect(fieldsOf(admin, "blocked_clients")).toEqual([5]);
  admin.ask("CLIENT UNPAUSE");
  expect(held.flatMap((talk) => talk.ask())).toEqual(["OK", "1", "0", "0", "OK", "QUEUED"]);
  expect(fieldsOf(admin, "blocked_clients")).toEqual([0]);
});

test.each(["n1", "n2"])(
  "while %s is paused, expired keys are gone for commands but are not freed",
  (node) => {
    const world = worldOf();
    const admin = new Talk(world, node, "SET k 1 PX 200", "HSET h f 1 g 2", "HPEXPIRE h 300 FIELDS 1 f");
    const [blocked, writer] = [new Talk(world, "n3"), new Talk(world, "n3")];
    blocked.send("BLPOP q 1");
    admin.ask("CLIENT PAUSE 60000 WRITE");
    world.run(500);
    expect(admin.ask("GET k", "DBSIZE", "KEYS *", "HGETALL h")).toEqual(["(nil)", "2", "[h]", "[g, 2]"]);
    expect(blocked.ask()).toEqual(["(nil)"]);
    expect(writer.ask("SET other 1 PX 1", "DBSIZE")).toEqual(["OK", "3"]);
    const lastIndex = (): number | undefined => world.leader?.process?.node.member?.raft.lastIndex;
    const before = lastIndex();
    world.run(1000);
    expect(lastIndex()).toBe(before);
    expect(new Set(world.machines.map(({ process }) => process?.node.diagnostics.digest().digest)).size).toBe(
      1,
    );
    // A restart ends the pause as CLIENT UNPAUSE does.
    if (node === "n1") admin.ask("CLIENT UNPAUSE");
    else {
      world.machine(node).kill();
      world.machine(node).start();
    }
    world.run(1000);
    expect(writer.ask("DBSIZE")).toEqual(["1"]);
  },
);

test("INFO counts the keys that the node's clients are blocked on", () => {
  const world = worldOf();
  const admin = new Talk(world, "n2", "XGROUP CREATE g g $ MKSTREAM");
  for (const line of [
    "BLPOP a b 0",
    "BLMOVE b c LEFT LEFT 9",
    "XREAD BLOCK 9000 STREAMS s $",
    "XREADGROUP GROUP g c BLOCK 0 STREAMS g >",
  ])
    new Talk(world, "n2").send(line);
  world.run(200);
  const names = ["total_blocking_keys", "total_blocking_keys_on_nokey", "clients_in_timeout_table"];
  expect(fieldsOf(admin, ...names)).toEqual([4, 1, 2]);
});

test("a reply above client-output-buffer-limit closes the client, though the socket would take it", () => {
  const world = worldOf();
  const admin = new Talk(world, "n2", "SETRANGE large 40000 x", "SETRANGE small 9000 x");
  admin.ask(`CONFIG SET client-output-buffer-limit "normal 30kb 0 0"`);
  expect(new Talk(world, "n2").ask("GET small")[0]).toHaveLength(9001);
  expect(new Talk(world, "n2").ask("GET large")).toEqual(["lost"]);
  expect(fieldsOf(admin, "client_output_buffer_limit_disconnections")).toEqual([1]);
});

test("maxmemory-clients closes the largest clients, but none with CLIENT NO-EVICT", () => {
  const world = worldOf();
  const admin = new Talk(world, "n1", "CONFIG SET maxmemory 100mb");
  expect(admin.ask("CONFIG SET maxmemory-clients 101%")[0]).toEndWith("must be less or equal to 100");
  expect(admin.ask("CONFIG SET maxmemory-clients 3mb", "CONFIG GET maxmemory-clients")[1]).toContain(
    "3145728",
  );
  admin.ask("CONFIG SET maxmemory-clients 1%");
  const queueing = (bytes: number, ...first: readonly string[]): Talk =>
    new Talk(world, "n1", ...first, "MULTI", `SET k ${"x".repeat(bytes)}`);
  const talks = [
    queueing(1_200_000, "CLIENT NO-EVICT on"),
    queueing(700_000),
    queueing(100_000),
    queueing(400_000),
  ];
  expect(talks.flatMap((talk) => talk.ask("DISCARD"))).toEqual(["OK", "lost", "OK", "OK"]);
  expect(fieldsOf(admin, "evicted_clients")).toEqual([1]);
});

test("a script that may write can call MEMORY USAGE from feature level 10 on", () => {
  const script = `EVAL "redis.call('set', 'size', redis.call('memory', 'usage', 'h'))" 0`;
  expect(new Talk(worldOf(redis8Level - 1), "n1", "HSET h f 1").ask(script)[0]).toContain("not allowed");
  const world = worldOf();
  const talk = new Talk(world, "n2", "HSET h f 1");
  // This node gets the hash from a snapshot.
  new Talk(world, "n3").ask("HGETALL h", "SAVE");
  world.machine("n3").kill();
  world.machine("n3").start();
  const [, stored, size] = talk.ask(script, "GET size", "MEMORY USAGE h");
  expect(stored).toBe(size);
  world.settle();
  expect(new Set(world.machines.map(({ process }) => process?.node.diagnostics.digest().digest)).size).toBe(
    1,
  );
});

test("CONFIG GET * lists sharding and slot-config with and without the prefix", () => {
  const [all = ""] = new Talk(worldOf(), "n1").ask("CONFIG GET *");
  for (const name of ["sharding", "slot-config", "raft.sharding", "raft.slot-config"])
    expect(all).toContain(` ${name}, `);
});
