// CLIENT UNBLOCK and the timeouts of blocking commands while a shard has no majority, mostly under `standalone yes`.

import { expect, test } from "bun:test";
import { long } from "../../support/long-tests.ts";
import { VirtualWorld } from "../world/virtual-world.ts";
import { Talk } from "./talk.ts";
import { ThreeShards } from "./three-shards.ts";

const unblocked = "-UNBLOCKED client unblocked via CLIENT UNBLOCK";
const endings = [
  ["TIMEOUT", "(nil)"],
  ["ERROR", unblocked],
] as const;

/** A client that has sent a blocking command, and a second one on its node. */
class Worker {
  readonly talk: Talk;
  readonly admin: Talk;
  readonly #id: string;

  constructor(world: VirtualWorld, { name }: { readonly name: string }, line: string) {
    this.talk = new Talk(world, name);
    this.admin = new Talk(world, name);
    this.#id = this.talk.ask("CLIENT ID")[0]!;
    this.talk.send(line);
    world.run(30);
  }

  unblock(how: string): void {
    this.admin.send(`CLIENT UNBLOCK ${this.#id} ${how}`);
  }

  /** Those to CLIENT UNBLOCK, then those to the command. */
  takeReplies(): string[] {
    return [...this.admin.takeReplies(), ...this.talk.takeReplies()];
  }
}

function threeNodes(settings: Record<string, string> = { standalone: "yes" }) {
  const world = new VirtualWorld({ seed: 1, machines: 3, settings });
  world.formCluster();
  const leader = world.leader!;
  return { world, leader, followers: world.machines.filter((machine) => machine !== leader) };
}

function threeShards() {
  const { world, shards } = new ThreeShards({ standalone: "yes" });
  const leader = shards[0]!.leader!;
  const followers = shards[0]!.machines.filter((machine) => machine !== leader);
  return { world, leader, followers, here: shards[1]!.machines[0]! };
}

function cutOff(world: VirtualWorld, machines: readonly { readonly name: string }[]): void {
  for (const one of machines)
    for (const other of machines) if (one !== other) world.network.cut(one.name, other.name);
}

/** Each worker is unblocked within `withinMs`, and its connection goes on. */
function expectUnblocked(world: VirtualWorld, workers: readonly Worker[], withinMs: number): void {
  for (const [at, worker] of workers.entries()) worker.unblock(endings[at % 2]![0]);
  world.run(withinMs);
  expect(workers.map((worker) => worker.takeReplies())).toEqual(
    workers.map((_, at) => ["1", endings[at % 2]![1]]),
  );
  for (const { talk } of workers) expect(talk.ask("PING")).toEqual(["PONG"]);
}

for (const role of ["leader", "follower"])
  (role === "leader" ? long(test) : test)(
    `on the last ${role}, CLIENT UNBLOCK ends commands from before and during the outage`,
    () => {
      const { world, leader, followers } = threeNodes();
      const last = role === "leader" ? leader : followers[0]!;
      const lines = ["BRPOP q 0", "BRPOP q 60", "BZPOPMIN z 0", "XREAD BLOCK 0 STREAMS s $"];
      const early = lines.map((line) => new Worker(world, last, line));
      for (const machine of world.machines) if (machine !== last) machine.kill();
      if (role === "leader") new Talk(world, last.name).send("LPUSH q job");
      expectUnblocked(world, early.slice(0, 1), 2500);
      expectUnblocked(world, [...early.slice(1), ...lines.map((line) => new Worker(world, last, line))], 200);
      world.machines.find((machine) => machine !== last)!.start();
      world.run(3000);
      const length = role === "leader" ? "2" : "1";
      expect(early[0]!.talk.ask("LPUSH q more", "LLEN q", "BRPOP none 0.1")).toEqual([
        length,
        length,
        "(nil)",
      ]);
    },
  );

test("a blocked BLMOVE waits beyond its timeout, and gets the element that it has moved", () => {
  const { world, leader, followers } = threeNodes();
  const worker = new Worker(world, leader, "BLMOVE q to LEFT LEFT 3");
  for (const machine of followers) machine.kill();
  new Talk(world, leader.name).send("LPUSH q job", "DEL to");
  world.run(4000);
  expect(worker.takeReplies()).toEqual([]);
  followers[0]!.start();
  expect(worker.talk.ask()).toEqual(["job"]);
});

test("CLIENT UNBLOCK of a command that may have taken an element waits for the outcome, and tells it", () => {
  const { world, leader, followers } = threeNodes();
  new Talk(world, leader.name).ask("LPUSH full job", "XGROUP CREATE s g $ MKSTREAM");
  const reading = new Worker(world, leader, "XREADGROUP GROUP g c BLOCK 0 STREAMS s >");
  const waiting = new Worker(world, leader, "BRPOP empty 0");
  for (const machine of followers) machine.kill();
  const taking = new Worker(world, leader, "BRPOP full 0");
  const workers = [reading, taking];
  // A write to its key puts the pop into the log.
  new Talk(world, leader.name).send("DEL empty");
  world.run(2000);
  for (const worker of [waiting, ...workers]) worker.unblock("ERROR");
  world.run(4000);
  // It has found nothing, and an element that it takes later is requeued.
  expect(waiting.takeReplies()).toEqual(["1", unblocked]);
  expect(workers.flatMap((worker) => worker.takeReplies())).toEqual([]);
  followers[0]!.start();
  world.run(3000);
  expect(workers.map((worker) => worker.takeReplies())).toEqual([
    ["1", unblocked],
    ["0", "[full, job]"],
  ]);
});

long(test)("CLIENT UNBLOCK ends pops on another shard and on several, while the former leader runs", () => {
  const { world, leader, followers, here } = threeShards();
  const lines = ["BRPOP {b}q 0", "BRPOP {b}q 0", "BRPOP {a}q {b}q 0", "BRPOP {b}q {a}q 0"];
  const early = lines.map((line) => new Worker(world, here, line));
  world.run(200);
  for (const machine of followers) machine.kill();
  new Talk(world, leader.name).send("LPUSH {b}q job");
  world.run(2000);
  new Talk(world, here.name).ask("LPUSH {a}q job");
  expectUnblocked(world, [...early, ...lines.map((line) => new Worker(world, here, line))], 3500);
  followers[0]!.start();
  world.run(4000);
  expect(early[0]!.talk.ask("LLEN {a}q", "LLEN {b}q")).toEqual(["1", "1"]);
});

test("a pop on another shard is served by its new leader, while the former one is cut off from its followers", () => {
  const { world, leader, followers, here } = threeShards();
  const worker = new Worker(world, here, "BRPOP {b}q 0");
  world.run(200);
  for (const machine of followers) cutOff(world, [leader, machine]);
  // With an entry that is not committed, the former leader cannot return the pop.
  new Talk(world, leader.name).send("INCR {b}n");
  world.run(3000);
  expect(new Talk(world, followers[0]!.name).ask("LPUSH {b}q job")).toEqual(["1"]);
  world.run(3000);
  expect(worker.takeReplies()).toEqual(["[{b}q, job]"]);
});

test("without that shard's leader, CLIENT UNBLOCK ends unsent and blocked pops, and an element is not lost", () => {
  const { world, leader, followers, here } = threeShards();
  const early = [0, 1].map(() => new Worker(world, here, "BRPOP {b}q 0"));
  world.run(200);
  for (const machine of followers) machine.kill();
  // This push serves a blocked pop once it is committed, after the outage.
  new Talk(world, leader.name).send("LPUSH {b}q job");
  world.run(100);
  leader.kill();
  world.run(1000);
  const unsent = [0, 60].map((seconds) => new Worker(world, here, `BRPOP {b}q ${seconds}`));
  expectUnblocked(world, [...early, ...unsent], 300);
  for (const machine of [leader, followers[0]!]) machine.start();
  world.run(5000);
  expect(early[0]!.talk.ask("LPUSH {b}q more", "LRANGE {b}q 0 -1")).toEqual(["2", "[more, job]"]);
});

for (const outcome of ["committed", "overwritten"])
  long(test)(`a pop whose entry is ${outcome} after its timeout does not begin to wait again`, () => {
    const { world, leader, followers, here } = threeShards();
    new Talk(world, here.name).ask("INCR {b}n");
    for (const machine of followers) machine.kill();
    const workers = [here, leader].map((machine) => new Worker(world, machine, "BRPOP {b}q 4"));
    world.run(5000);
    expect(workers.flatMap((worker) => worker.takeReplies())).toEqual([]);
    if (outcome === "overwritten") for (const machine of followers) cutOff(world, [leader, machine]);
    for (const machine of outcome === "committed" ? followers.slice(1) : followers) machine.start();
    world.run(1500);
    world.network.heal();
    world.run(2000);
    expect(workers.map((worker) => worker.takeReplies())).toEqual([["(nil)"], ["(nil)"]]);
  });

test.each([
  ["(nil)", { standalone: "yes" }],
  ["-TIMEOUT not committed yet", { "follower-mode": "standalone" }],
])("an element is requeued once for a follower's pop that was answered %s", (reply, settings) => {
  const { world, leader, followers } = threeNodes(settings);
  const worker = new Worker(world, followers[0]!, "BRPOP q 4");
  followers[1]!.kill();
  cutOff(world, world.machines);
  new Talk(world, leader.name).send("LPUSH q job");
  world.run(6000);
  expect(worker.takeReplies()).toEqual([reply]);
  world.network.heal();
  world.run(4000);
  expect(worker.talk.ask("LRANGE q 0 -1")).toEqual(["[job]"]);
});

test.each(["proxy", "standalone"])(
  "with follower-mode %s, CLIENT UNBLOCK ends a command whose leader has just died",
  (mode) => {
    const { world, leader, followers } = threeNodes({ "follower-mode": mode });
    const workers = ["BLPOP q 0", "XREAD BLOCK 0 STREAMS s $"].flatMap((line) =>
      followers.map((follower) => new Worker(world, follower, line)),
    );
    leader.kill();
    expectUnblocked(world, workers, 3000);
  },
);
