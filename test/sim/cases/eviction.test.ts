// Eviction while leaders die: what the data take stays about the limit, all replicas lose the same keys (`settle` compares them), and a
// key that was evicted is gone for all who ask later, until it is written again.

import { expect, test } from "bun:test";
import { assert } from "../../../src/base/assert.ts";
import { SeededRandom } from "../../../src/base/random.ts";
import { sharedSettingsLevel } from "../../../src/base/version.ts";
import { followArgs } from "../../../src/commands/raft/live-import.ts";
import { usedMemory } from "../../../src/keyspace/memory-limit.ts";
import { ChosenFaults } from "../faults/chosen-faults.ts";
import { testHistories } from "../histories.ts";
import { textOf, type VirtualClient } from "../world/virtual-client.ts";
import { VirtualWorld } from "../world/virtual-world.ts";
import { Talk } from "./talk.ts";
import { sized } from "../../support/long-tests.ts";

const limitBytes = 60_000;
const pauseMsMax = 6;
const policies = [
  "volatile-lru",
  "volatile-lfu",
  "volatile-random",
  "volatile-ttl",
  "allkeys-lru",
  "allkeys-lfu",
  "allkeys-random",
];

/** One key, whose values are numbers that only grow. */
class CachedKey {
  /** The last number sent, and the highest that was acknowledged or seen. */
  sent = 0;
  known = 0;
  readonly #prefix: string;
  #generation = 0;

  constructor(prefix: string) {
    this.#prefix = prefix;
  }

  get name(): string {
    return `${this.#prefix}:${this.#generation}`;
  }

  /** Nobody knows what became of a write, which may yet come after the next ones: it gets a name of its own. */
  abandon(): void {
    this.#generation++;
    this.known = 0;
  }
}

/** Clients that read and write the keys of a cache, and others that fill collections beside it. */
class CacheLoad {
  seen = 0;
  missed = 0;
  sending = true;
  readonly #world: VirtualWorld;
  readonly #random: SeededRandom;
  readonly #keys: readonly CachedKey[];
  #client: VirtualClient | null = null;
  #target = "n1";

  constructor(world: VirtualWorld, name: string) {
    this.#world = world;
    this.#keys = Array.from({ length: 80 }, (_, at) => new CachedKey(`${name}:${at}`));
    this.#random = new SeededRandom(world.random.uint32());
  }

  start(): void {
    this.#world.time.after(this.#random.below(pauseMsMax), () => {
      if (!this.sending) return;
      this.#step();
      this.start();
    });
  }

  #step(): void {
    const served = this.#client !== null && !this.#client.isOver && this.#client.openCount < 10;
    if (!served) {
      this.#client?.close();
      this.#client = this.#world.connect(this.#target);
    }
    const client = this.#client as VirtualClient;
    // Some are asked for more often than others.
    const key = this.#keys[this.#random.below(1 + this.#random.below(this.#keys.length))] as CachedKey;
    const what = this.#random.below(5);
    if (what < 2) this.#read(client, key);
    else if (what < 4) this.#write(client, key);
    else this.#fill(client);
  }

  #write(client: VirtualClient, key: CachedKey): void {
    const number = ++key.sent;
    const text = String(number).padStart(10 + this.#random.below(500), "0");
    const { name } = key;
    client.send(["SET", name, text, "EX", "1000"], (reply) => {
      if (name === key.name) {
        if (reply?.kind === "simple") key.known = Math.max(key.known, number);
        else key.abandon();
      }
      this.#follow(reply === null ? "" : textOf(reply));
    });
  }

  #read(client: VirtualClient, key: CachedKey): void {
    const { known, name } = key;
    client.send(["GET", name], (reply) => {
      if (reply?.kind === "bulk") {
        const number = Number(reply.text);
        assert(number >= known, `${name} not to fall back from ${known} to ${number}`);
        if (name === key.name) key.known = Math.max(key.known, number);
        this.seen++;
      } else if (reply?.kind === "nil" && known > 0) this.missed++;
      this.#follow(reply === null ? "" : textOf(reply));
    });
  }

  #fill(client: VirtualClient): void {
    const name = `filled:${this.#random.below(10)}`;
    const field = `field:${this.#random.below(50)}`;
    const follow = (text: string): void => this.#follow(text);
    client.send(["HSET", name, field, "x".repeat(this.#random.below(100))], (reply) =>
      follow(reply === null ? "" : textOf(reply)),
    );
    client.send(["EXPIRE", name, "1000"], () => undefined);
  }

  #follow(text: string): void {
    if (!/^-(MOVED|CLUSTERDOWN|LOADING|NOCLUSTER)/.test(text)) return;
    this.#target = /^-MOVED \d+ (\w+):/.exec(text)?.[1] ?? `n${1 + this.#random.below(3)}`;
    this.#client?.close();
  }
}

/** What the data of each node take. */
function dataBytes(world: VirtualWorld): number[] {
  return world.running.map(({ process }) => usedMemory(process?.node.keyspace ?? null));
}

function evictedKeys(world: VirtualWorld): number[] {
  return world.running.map(({ process }) => process?.node.keyspaceStatus().evictedKeys ?? 0);
}

testHistories(
  "replicas stay equal and small while keys are evicted and leaders die",
  sized({ quick: 2, long: 7 }),
  (seed) => {
    const world = new VirtualWorld({
      seed,
      machines: 3,
      // What is evicted must not come back from a snapshot either.
      settings: {
        "log-segment-size": "16kb",
        "log-max-file-size": "8kb",
        "follower-proxy": seed % 2 === 0 ? "yes" : "no",
        maxmemory: String(limitBytes),
        "maxmemory-policy": policies[seed % policies.length] as string,
      },
    });
    world.formCluster();
    const loads = ["a", "b"].map((name) => new CacheLoad(world, name));
    const faults = new ChosenFaults(world, ["transfer", "kill"]);
    for (const load of loads) load.start();
    faults.run(2500, 300);
    for (const load of loads) load.sending = false;
    faults.end();
    world.settle();
    world.runUntil("its data to fit", () => {
      const leader = world.running.findIndex(({ process }) => process?.node.leading === true);
      return (dataBytes(world)[leader] ?? Infinity) <= limitBytes;
    });
    world.settle();
    expect(Math.min(...dataBytes(world))).toBeGreaterThan(limitBytes / 2);
    expect(new Set(dataBytes(world)).size).toBe(1);
    expect(Math.max(...dataBytes(world))).toBeLessThanOrEqual(limitBytes);
    const sum = (of: (load: CacheLoad) => number): number =>
      loads.reduce((total, load) => total + of(load), 0);
    return {
      evicted: Math.max(...evictedKeys(world)) / 50,
      seen: sum(({ seen }) => seen) / 50,
      missed: sum(({ missed }) => missed) / 20,
      ...faults.counts,
    };
  },
);

test("nothing is evicted while a node of an older build is a member: what needs memory is refused", () => {
  const world = new VirtualWorld({ seed: 7, machines: 3 });
  for (const machine of world.machines) machine.featureLevel = sharedSettingsLevel - 1;
  world.formCluster();
  const leader = world.leader?.name ?? "";
  for (let at = 0; at < 20; at++) world.expectCall(leader, ["SET", `k${at}`, "v".repeat(1000)], /^OK$/);
  const limits = ["maxmemory", "10kb", "maxmemory-policy", "allkeys-lru"];
  world.expectCall(leader, ["CONFIG", "SET", ...limits], /^OK$/);
  world.run(1000);
  world.expectCall(leader, ["SET", "more", "v"], /^-OOM /);
  expect(world.leader?.process?.node.keyspace?.db(0).size).toBe(20);
  for (const machine of world.machines) {
    machine.kill();
    machine.featureLevel = sharedSettingsLevel;
    machine.start();
    world.settle();
  }
  world.runUntil("the new level", () =>
    world.running.every(({ process }) => process?.node.raftStatus().clusterLevel === sharedSettingsLevel),
  );
  const now = world.leader?.name ?? "";
  world.expectCall(now, ["CONFIG", "SET", ...limits], /^OK$/);
  world.runUntil("room", () => dataBytes(world).every((bytes) => bytes <= 10 * 1024));
  world.expectCall(now, ["SET", "more", "v"], /^OK$/);
});

test("nothing is evicted while the data follow another server's, and what is too much afterwards", () => {
  const settings = { maxmemory: "10kb", "maxmemory-policy": "allkeys-lru" };
  const world = new VirtualWorld({ seed: 7, machines: 3, settings });
  world.formCluster();
  const leader = world.leader?.name ?? "";
  world.expectCall(leader, ["RAFT.FOLLOW", "BEGIN", "a"], /^$/);
  const calls = Array.from({ length: 20 }, (_, at) => ({
    dbIndex: 0,
    args: ["SET", `k${at}`, "v".repeat(1000)],
  }));
  world.expectCall(leader, followArgs("a", { from: "", to: "p1", calls }), /^p1$/);
  world.run(1000);
  expect(world.leader?.process?.node.keyspace?.db(0).size).toBe(20);
  world.expectCall(leader, followArgs("a", { from: "p1", to: "p2", calls }), /^-OOM /);
  world.expectCall(leader, ["RAFT.FOLLOW", "END", "a"], /^OK$/);
  world.runUntil("room", () => dataBytes(world).every((bytes) => bytes <= 10 * 1024));
});

test("where the policy leaves nothing to evict, what needs memory is refused", () => {
  const world = new VirtualWorld({ seed: 7, machines: 1 });
  world.formCluster();
  const talk = new Talk(world, "n1");
  const value = "x".repeat(10_000);
  for (let at = 0; at < 40; at++) talk.ask(`SET lasting:${at} ${value}`);
  for (let at = 0; at < 20; at++) talk.ask(`SET passing:${at} ${value} EX 1000`);
  const limit = Math.max(...dataBytes(world)) - 30 * value.length;
  talk.ask(`CONFIG SET maxmemory ${limit} maxmemory-policy volatile-ttl`);
  world.run(1000);
  expect(talk.ask("SET probe 1")[0]).toStartWith("-OOM ");
  expect(talk.ask("KEYS passing:*", "DBSIZE")).toEqual(["[]", "40"]);
  talk.ask("CONFIG SET maxmemory-policy allkeys-random");
  world.run(1000);
  expect(talk.ask("SET probe 1")).toEqual(["OK"]);
  expect(Number(talk.ask("DBSIZE")[0])).toBeGreaterThan(20);
});
