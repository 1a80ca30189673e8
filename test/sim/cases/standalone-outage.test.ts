// What clients get under `standalone yes` while a majority is gone for much longer than leader-wait-timeout.

import { expect, test } from "bun:test";
import { long, sized } from "../../support/long-tests.ts";
import { GatewayWorld } from "../gateways/gateway-world.ts";
import { VirtualWorld } from "../world/virtual-world.ts";
import { Talk } from "./talk.ts";
import { ThreeShards } from "./three-shards.ts";
import { Workers } from "./workers.ts";

const outageMs = 8000;
const loading = expect.stringMatching(/^-LOADING /);

function threeNodes(settings = { standalone: "yes" }, seed = 1) {
  const world = new VirtualWorld({ seed, machines: 3, settings });
  world.formCluster();
  const { leader } = world;
  return { world, leader, followers: world.machines.filter((machine) => machine !== leader) };
}

function sent(world, { name }, ...lines) {
  const talk = new Talk(world, name);
  talk.send(...lines);
  world.run(30);
  return talk;
}

function isolate(world, { name }) {
  for (const other of world.machines) {
    world.network.cut(name, other.name);
    world.network.cut(other.name, name);
  }
}

for (const role of ["leader", "follower"])
  test(`on the last ${role}, blocked commands wait until their own timeouts, and others get LOADING`, () => {
    const { world, leader, followers } = threeNodes();
    const last = role === "leader" ? leader : followers[0];
    const [short, endless, slow] = ["BRPOP a 4", "BRPOP b 0", "BZPOPMIN c 12"].map((line) =>
      sent(world, last, line),
    );
    for (const machine of world.machines) if (machine !== last) machine.kill();
    world.run(1000);
    const [late, lateEndless] = ["BLPOP d 2", "BLPOP e 0"].map((line) => sent(world, last, line));
    expect(new Talk(world, last.name).ask("GET k", "INCR k")).toEqual([loading, loading]);
    expect([short.takeReplies(), late.takeReplies()]).toEqual([[], []]);
    world.run(1600);
    expect([short.takeReplies(), late.takeReplies()]).toEqual([["(nil)"], [loading]]);
    world.run(3000);
    world.settle();
    new Talk(world, last.name).ask("LPUSH b x", "LPUSH e y");
    expect([endless.ask(), lateEndless.ask(), slow.ask()]).toEqual([["[b, x]"], ["[e, y]"], ["(nil)"]]);
    expect(world.time.nowMs).toBeLessThan(13_500);
  });

test("writes that only the leader has wait for their outcome, and are executed once, whoever is elected", () => {
  for (const isOverwritten of [false, true]) {
    const { world, leader, followers } = threeNodes();
    if (isOverwritten) isolate(world, leader);
    else for (const machine of followers) machine.kill();
    const writer = sent(world, leader, "INCR n", "GET n", "APPEND n 0", "INCR n");
    world.run(outageMs);
    expect(writer.takeReplies()).toEqual([]);
    world.settle();
    expect(writer.ask("GET n")).toEqual(["1", "1", "2", "11", "11"]);
  }
});

test("a follower's writes wait for their outcome", () => {
  const { world, leader, followers } = threeNodes();
  followers[1].kill();
  world.network.cut(leader.name, followers[0].name);
  const writer = sent(world, followers[0], "INCR n", "INCR n");
  leader.kill();
  world.run(outageMs);
  expect(writer.takeReplies()).toEqual([]);
  world.settle();
  expect(writer.ask("GET n")).toEqual(["1", "2", "2"]);
});

test("writes to another shard wait for their outcome, and a blocked command for its element", () => {
  const { world, shards } = new ThreeShards({ standalone: "yes" });
  const [here] = shards[1].machines;
  const worker = sent(world, here, "BRPOP {b}queue 0");
  const { leader, machines } = shards[0];
  for (const machine of machines) if (machine !== leader) machine.kill();
  const writer = sent(world, here, "INCR {b}n");
  world.run(outageMs / 2);
  leader.kill();
  world.run(outageMs / 2);
  expect(new Talk(world, here.name).ask("GET {b}n")).toEqual([loading]);
  expect([writer.takeReplies(), worker.takeReplies()]).toEqual([[], []]);
  world.settle();
  expect(writer.ask("GET {b}n", "LPUSH {b}queue x")).toEqual(["1", "1", "1"]);
  expect(worker.ask()).toEqual(["[{b}queue, x]"]);
});

test("a read gets LOADING from a shard whose last node has no leader, and a blocked command its timeout", () => {
  const { world, shards } = new ThreeShards({ standalone: "yes" });
  const [here] = shards[1].machines;
  const worker = sent(world, here, "BRPOP {b}queue 5");
  const { leader, machines } = shards[0];
  for (const machine of machines) if (machine !== leader) machine.kill();
  world.run(1000);
  const reader = sent(world, here, "GET {b}n");
  world.run(2000);
  expect([reader.takeReplies(), worker.takeReplies()]).toEqual([[loading], []]);
  world.run(3000);
  expect(worker.takeReplies()).toEqual(["(nil)"]);
});

test("a pop on a shard that has lost all its nodes gets nil at its timeout, and takes no later element", () => {
  const { world, shards } = new ThreeShards({ standalone: "yes" });
  const [here] = shards[1].machines;
  const worker = sent(world, here, "BRPOP {b}queue 3");
  // The leader commits the element, and is cut off from the worker's node before it can reply.
  const { leader, machines } = shards[0];
  for (const { name } of machines) world.network.cut(name, here.name);
  expect(new Talk(world, leader.name).ask("LPUSH {b}queue x")).toEqual(["1"]);
  for (const machine of machines) machine.kill();
  world.run(2500);
  expect(worker.takeReplies()).toEqual([]);
  world.run(1000);
  expect([worker.takeReplies(), worker.ask("PING")]).toEqual([["(nil)"], ["PONG"]]);
  world.network.heal();
  for (const machine of machines) machine.start();
  world.run(4000);
  expect(worker.ask("LRANGE {b}queue 0 -1")).toEqual(["[x]"]);
});

test("a pop on several shards that arrives during an outage waits until its own timeout", () => {
  const { world, shards } = new ThreeShards({ standalone: "yes" });
  const [here] = shards[1].machines;
  for (const machine of shards[0].machines) machine.kill();
  const [short, endless] = [6, 0].map((seconds) => sent(world, here, `BRPOP {a}queue {b}queue ${seconds}`));
  world.run(5500);
  expect(short.takeReplies()).toEqual([]);
  world.run(2500);
  expect([short.takeReplies(), endless.takeReplies()]).toEqual([[loading], []]);
  for (const machine of shards[0].machines) machine.start();
  world.run(2000);
  new Talk(world, here.name).ask("LPUSH {b}queue x");
  expect(endless.ask()).toEqual(["[{b}queue, x]"]);
});

test.each([
  ["gets LOADING at its timeout if a key has an element that it cannot take", ["LPUSH {a}queue x"], loading],
  ["times out if its keys stay empty", [], "(nil)"],
])("in an outage, a blocked pop on several shards %s", (_, lines, reply) => {
  const { world, shards } = new ThreeShards({ standalone: "yes" });
  const [here] = shards[1].machines;
  const worker = sent(world, here, "BRPOP {a}queue {b}queue 5");
  world.run(500);
  for (const machine of shards[0].machines) if (machine !== shards[0].leader) machine.kill();
  world.run(1500);
  new Talk(world, here.name).ask(...lines);
  expect(worker.ask()).toEqual([reply]);
  expect(new Talk(world, here.name).ask("LLEN {a}queue")).toEqual([String(lines.length)]);
});

test("a pop times out although the cluster's time stands still", () => {
  const { world, leader, followers } = threeNodes();
  const worker = sent(world, leader, "BRPOP queue 20");
  for (const machine of followers) machine.kill();
  sent(world, leader, "INCR n");
  world.run(19_000);
  expect(worker.takeReplies()).toEqual([]);
  world.run(2000);
  expect(worker.takeReplies()).toEqual(["(nil)"]);
});

for (const [settings, reply] of [
  [{ standalone: "yes" }, "(nil)"],
  [{ "follower-mode": "standalone" }, "-TIMEOUT not committed yet"],
])
  test(`a pop that was answered ${reply} keeps no element`, () => {
    const { world, leader, followers } = threeNodes(settings);
    const worker = sent(world, leader, "BRPOP queue 3");
    for (const machine of followers) machine.kill();
    sent(world, leader, "LPUSH queue job");
    expect(worker.ask()).toEqual([reply]);
    followers[0].start();
    world.run(2000);
    expect(worker.ask("LRANGE queue 0 -1")).toEqual(["[job]"]);
  });

test("CLIENT UNBLOCK ends a pop that was logged without a majority, and it keeps no element", () => {
  const { world, leader, followers } = threeNodes();
  const worker = new Talk(world, leader.name);
  const [id] = worker.ask("CLIENT ID");
  worker.send("BRPOP queue 0");
  world.run(30);
  for (const machine of followers) machine.kill();
  sent(world, leader, "LPUSH queue job");
  world.run(2000);
  expect([new Talk(world, leader.name).ask(`CLIENT UNBLOCK ${id}`), worker.ask()]).toEqual([
    ["1"],
    ["(nil)"],
  ]);
  followers[0].start();
  world.run(2000);
  expect(worker.ask("LRANGE queue 0 -1")).toEqual(["[job]"]);
});

test("a write whose outcome no log shows closes its connection, and gets no error", () => {
  const { world, leader } = threeNodes({
    standalone: "yes",
    "log-segment-size": "4kb",
    "log-max-file-size": "4kb",
  });
  isolate(world, leader);
  const writer = sent(world, leader, "PING", "INCR n", "PING");
  world.run(2000);
  const other = new Talk(world, world.machines.find((machine) => machine !== leader).name);
  for (let count = 0; count < 100; count++) other.ask(`SET k ${"v".repeat(500)}`);
  world.run(2000);
  world.settle();
  expect(writer.ask()).toEqual(["PONG", "lost", "lost"]);
});

test("operators' commands and a script's own errors stay as they are", () => {
  const { world, leader, followers } = threeNodes();
  const talk = new Talk(world, leader.name);
  expect(talk.ask(`EVAL "return {err='TIMEOUT of mine'}" 0`)).toEqual(["-TIMEOUT of mine"]);
  expect(talk.ask("CONFIG SET follower-mode proxy")[0]).toContain("standalone yes implies");
  for (const machine of followers) machine.kill();
  world.run(1000);
  expect(talk.ask("RAFT.NODE REMOVE 1")[0]).toStartWith("-CLUSTERDOWN");
});

for (const seed of sized({ quick: [1], long: [1, 2, 3] }))
  long(test)(`workers lose no job in an outage, and get no error but LOADING (seed ${seed})`, () => {
    const { world } = threeNodes({ standalone: "yes" }, seed);
    const workers = new Workers(world, ["{a}"]);
    world.run(300);
    for (const machine of world.machines) isolate(world, machine);
    world.run(outageMs);
    world.network.heal();
    world.run(2000);
    workers.isProducing = false;
    world.run(2000);
    expect(workers.acknowledged.size).toBeGreaterThan(100);
    expect([workers.lost, workers.repeatedCount]).toEqual([[], 0]);
    expect(workers.errors.filter((error) => !error.startsWith("LOADING "))).toEqual([]);
  });

test("a pop whose timeout passes while its gateway reconnects gets the element that it has taken", () => {
  const world = new GatewayWorld({ settings: { standalone: "yes" } }).form();
  const { leader, machines } = world.shards[0];
  const gateway = world.addGateway();
  const worker = sent(world.whole, gateway, "BRPOP queue 0.5");
  const heal = world.cut(gateway, machines);
  expect(world.talk(leader).ask("LPUSH queue job", "LLEN queue")).toEqual(["1", "0"]);
  world.whole.runUntil("the link is lost", () => !gateway.isReady);
  world.whole.run(500);
  heal();
  expect(worker.ask()).toEqual(["[queue, job]"]);
});

for (const isLogged of [true, false])
  test(`so does a ${isLogged ? "logged" : "deferred"} pop whose follower is briefly without a leader`, () => {
    const { world, leader, followers } = threeNodes();
    const worker = sent(world, followers[0], "BRPOP queue 0.5");
    // A script may use any key, so the pop is logged before it.
    if (isLogged) sent(world, leader, 'EVAL "return 1" 0');
    isolate(world, followers[0]);
    expect(new Talk(world, leader.name).ask("LPUSH queue job", "LLEN queue")).toEqual(["1", "0"]);
    world.runUntil("the leader is lost", () => !followers[0].process.node.member.hasCurrentLeader);
    world.run(500);
    world.network.heal();
    expect(worker.ask()).toEqual(["[queue, job]"]);
  });
