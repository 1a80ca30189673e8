// Clients that wait for keys while leaders, links and whole logs go: whoever waits gets what comes, or learns that it waits no
// more.

import { expect, test } from "bun:test";
import { textOf, type VirtualClient } from "../world/virtual-client.ts";
import type { Settings } from "../world/virtual-process.ts";
import { VirtualWorld } from "../world/virtual-world.ts";

/** A log this short is soon replaced by a snapshot. */
const shortLog: Settings = { "log-segment-size": "4kb", "log-max-file-size": "1kb" };

class Scene {
  readonly world: VirtualWorld;
  readonly leader: string;
  readonly follower: string;
  /** What the client was told. */
  readonly answers: string[] = [];

  constructor(seed: number, settings: Settings = {}, machines = 3) {
    this.world = new VirtualWorld({ seed, machines, settings: { "follower-proxy": "yes", ...settings } });
    this.world.formCluster();
    this.leader = this.world.leader?.name ?? "";
    this.follower = this.#others[0] ?? "";
  }

  get #others(): string[] {
    return this.world.machines.map(({ name }) => name).filter((name) => name !== this.leader);
  }

  /** A client of `target` asks, and nobody answers it yet. */
  wait(target: string, command: string): VirtualClient {
    const client = this.world.connect(target);
    client.send(
      command.split(" "),
      (reply) => void this.answers.push(reply === null ? "lost" : textOf(reply)),
    );
    this.world.run(100);
    expect(this.answers).toEqual([]);
    return client;
  }

  cutOffLeader(): void {
    for (const other of this.#others) {
      this.world.network.cut(this.leader, other);
      this.world.network.cut(other, this.leader);
    }
  }

  /** Writes so much that whoever is away needs a snapshot. */
  fillLog(): void {
    this.world.runUntil("another leader", () => (this.world.leader?.name ?? this.leader) !== this.leader);
    for (let at = 0; at < 60; at++) this.push(`SET filler ${"x".repeat(200)}${at}`);
    this.world.run(1000);
  }

  /** The one who was away is back, and has got a snapshot in the place of its log. */
  reunite(): void {
    this.world.network.heal();
    this.world.settle();
    expect(this.world.invariants.snapshots.installed).toBeGreaterThan(0);
  }

  push(command: string): void {
    const answer = textOf(this.world.call(this.world.leader?.name ?? "", command.split(" ")));
    expect(answer).not.toStartWith("-");
  }

  untilAnswered(): void {
    this.world.runUntil("an answer to who waits", () => this.answers.length > 0);
  }
}

test("a client that waits through a follower goes on waiting when the link to the leader breaks", () => {
  const scene = new Scene(1);
  const { world, leader, follower } = scene;
  scene.wait(follower, "BLPOP queue 0");
  while (world.network.breakOne(new Set([leader, follower])));
  world.run(500);
  expect(world.leader?.name).toBe(leader);
  expect(scene.answers).toEqual([]);
  scene.push("RPUSH queue a b");
  scene.untilAnswered();
  expect(scene.answers).toEqual(["[queue, a]"]);
  world.settle();
  expect(textOf(world.call(leader, ["LRANGE", "queue", "0", "-1"]))).toBe("[b]");
});

test("a client waits no longer than it wanted, whoever leads meanwhile", () => {
  const scene = new Scene(2);
  const { world, leader, follower } = scene;
  const startMs = world.time.nowMs;
  scene.wait(follower, "BLPOP queue 4");
  world.run(2500);
  scene.cutOffLeader();
  world.runUntil("another leader", () => (world.leader?.name ?? leader) !== leader);
  scene.untilAnswered();
  expect(scene.answers).toEqual(["(nil)"]);
  expect(world.time.nowMs - startMs).toBeLessThan(4700);
});

test("a client of a leader that was cut off waits with the next one, when a snapshot takes the place of the log", () => {
  const scene = new Scene(3, { ...shortLog, "leader-wait-timeout": "60000" });
  scene.wait(scene.leader, "BLPOP queue 0");
  scene.cutOffLeader();
  scene.fillLog();
  scene.reunite();
  scene.push("RPUSH queue a");
  scene.untilAnswered();
  expect(scene.answers).toEqual(["[queue, a]"]);
});

test("a read that waits is asked again when a snapshot takes the place of the log", () => {
  const scene = new Scene(4, { ...shortLog, "leader-wait-timeout": "60000" });
  scene.wait(scene.leader, "XREAD BLOCK 0 STREAMS stream 0");
  scene.cutOffLeader();
  scene.fillLog();
  scene.reunite();
  scene.push("XADD stream 1-1 field value");
  scene.untilAnswered();
  expect(scene.answers).toEqual(["[[stream, [[1-1, [field, value]]]]]"]);
});

test("a client that goes while the disks are full gets nothing of what comes later", () => {
  const scene = new Scene(5, {}, 1);
  const { world, leader } = scene;
  const { disk } = world.machine(leader);
  const client = scene.wait(leader, "BLPOP queue 0");
  disk.freeBytes = 0;
  const write = (): string => textOf(world.call(leader, ["SET", "filler", "x".repeat(100_000)]));
  while (write() === "OK");
  client.close();
  world.run(500);
  disk.freeBytes = 1e9;
  world.runUntil("there is room again", () => write() === "OK");
  world.run(500);
  scene.push("RPUSH queue a");
  expect(textOf(world.call(leader, ["LRANGE", "queue", "0", "-1"]))).toBe("[a]");
});

for (const way of ["leader", "follower"] as const) {
  test(`a client that hangs up at a ${way} gets nothing of what comes later`, () => {
    const scene = new Scene(6);
    const { world, leader } = scene;
    const client = scene.wait(scene[way], "BLPOP queue 0");
    client.close();
    world.run(100);
    scene.push("RPUSH queue a");
    expect(textOf(world.call(leader, ["LRANGE", "queue", "0", "-1"]))).toBe("[a]");
  });
}

test("what comes while the leader has not heard of the end of a follower's client goes back", () => {
  const scene = new Scene(7);
  const { world, leader, follower } = scene;
  const client = scene.wait(follower, "BLMPOP 0 1 queue RIGHT COUNT 2");
  const { server } = world.machine(follower).process ?? {};
  const countBefore = server?.clientCount ?? 0;
  // What the follower says of it takes its time.
  world.network.cut(follower, leader);
  client.close();
  world.runUntil("the follower has noticed", () => (server?.clientCount ?? 0) < countBefore);
  scene.push("RPUSH queue a b c");
  world.network.heal();
  world.settle();
  expect(textOf(world.call(leader, ["LRANGE", "queue", "0", "-1"]))).toBe("[a, b, c]");
});

test("an element is requeued if the client's node applies its pop after it has given up on the reply", () => {
  const scene = new Scene(9, { "leader-wait-timeout": "300" });
  const { world, leader, follower } = scene;
  scene.push("RPUSH queue a");
  world.call(follower, ["LPOP", "other"]);
  world.network.cut(leader, follower);
  scene.wait(follower, "BLPOP queue 0");
  scene.untilAnswered();
  world.run(12_000);
  world.network.heal();
  world.run(3000);
  expect(scene.answers).toEqual([expect.stringMatching(/^-TIMEOUT/)]);
  expect(textOf(world.call(leader, ["LRANGE", "queue", "0", "-1"]))).toBe("[a]");
});

test("an element is requeued if a leader applies its own client's pop after it has given that up", () => {
  const scene = new Scene(7);
  const { world, leader } = scene;
  scene.push("RPUSH queue one two");
  for (const { name } of world.machines) if (name !== leader) world.network.cut(name, leader);
  scene.wait(leader, "BLPOP queue 0");
  scene.untilAnswered();
  world.network.heal();
  world.run(3000);
  expect(scene.answers).toEqual(["-TIMEOUT not committed yet"]);
  expect(textOf(world.call(leader, ["LRANGE", "queue", "0", "-1"]))).toBe("[one, two]");
});
