// Requests and replies on machines with little memory. A simulated process is only as large as its keys, so this shows the order of
// waiting and refusing, and test/integration/faults/small-machines.test.ts shows the real memory.

import { expect, test } from "bun:test";
import { GatewayWorld } from "../gateways/gateway-world.ts";
import { textOf } from "../world/virtual-client.ts";
import { VirtualWorld } from "../world/virtual-world.ts";

const megabyte = 2 ** 20;

function smallWorld(settings = {}) {
  const world = new VirtualWorld({ seed: 5, machines: 3, settings: { standalone: "yes", ...settings } });
  for (const { memory } of world.machines) memory.limitBytes = 8 * megabyte;
  world.formCluster();
  world.run(1500);
  return world;
}

/** Sends each pipeline on a connection of its own, and returns the replies. */
function askAll(world, target, pipelines) {
  const answers = pipelines.map(() => []);
  for (const [at, pipeline] of pipelines.entries()) {
    const client = world.connect(target);
    for (const args of pipeline) client.send(args, (reply) => answers[at].push(textOf(reply)));
  }
  world.runUntil("all is answered", () => answers.flat().length === pipelines.flat().length, 60_000);
  return answers;
}

const needsMemory = expect.stringMatching(/^-OOM command needs \d+\.\d+M of memory/);

for (const target of ["n1", "n2"]) {
  test(`a request that does not fit gets an error in its place, on ${target}`, () => {
    const large = ["SET", "large", "v".repeat(3 * megabyte)];
    const pipeline = [
      ["INCR", "a"],
      large,
      ["INCR", "a"],
      ["MULTI"],
      ["INCR", "a"],
      large,
      ["EXEC"],
      ["GET", "a"],
    ];
    expect(askAll(smallWorld(), target, [pipeline])).toEqual([
      ["1", needsMemory, "2", "OK", "QUEUED", needsMemory, expect.stringMatching(/^-EXECABORT/), "2"],
    ]);
  });

  test(`requests that fit only one after the other wait, on ${target}`, () => {
    const pipeline = [1, 2].map(() => ["SET", "same", "v".repeat(megabyte / 2)]);
    const answers = askAll(
      smallWorld(),
      target,
      Array.from({ length: 8 }, () => pipeline),
    );
    expect(new Set(answers.flat())).toEqual(new Set(["OK"]));
  });

  test(`reads that wait for the client to take its replies keep their place among its writes, on ${target}`, () => {
    const world = smallWorld();
    const value = "v".repeat(megabyte / 2);
    askAll(world, "n1", [[["SET", "large", value]]]);
    const round = [...Array.from({ length: 12 }, () => ["GET", "large"]), ["GET", "n"], ["INCR", "n"]];
    const [answers] = askAll(world, target, [[["SET", "n", "0"], ...round, ...round]]);
    expect(answers.filter((answer) => answer !== value)).toEqual(["OK", "0", "1", "1", "2"]);
  });
}

test("a transaction that outgrows the memory is refused while it is queued", () => {
  const queued = Array.from({ length: 100 }, () => ["SET", "a", "v".repeat(40_000)]);
  const [answers] = askAll(smallWorld(), "n1", [[["MULTI"], ...queued, ["EXEC"], ["DBSIZE"]]]);
  expect(answers).toContainEqual(needsMemory);
  expect(answers.slice(-2)).toEqual([expect.stringMatching(/^-EXECABORT/), "0"]);
});

test("a request that stops arriving holds up others only for a moment", () => {
  const world = smallWorld();
  const stalled = world.connect("n1");
  stalled.sendBytes(Buffer.from(`*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$${1.5 * megabyte}\r\nv`));
  world.run(100);
  expect(askAll(world, "n1", [[["SET", "other", "v".repeat(megabyte)]]])).toEqual([["OK"]]);
});

test("a gateway takes a request of a third of its memory, and refuses one of half", () => {
  const world = new GatewayWorld({ settings: { standalone: "yes" } }).form();
  world.addGateway().memory.limitBytes = 12 * megabyte;
  const pipeline = [6, 4].map((megabytes) => ["SET", "large", "v".repeat(megabytes * megabyte)]);
  expect(askAll(world.whole, "g1", [pipeline])).toEqual([[needsMemory, "OK"]]);
});

/** Sends `count` commands on each of many connections, and returns the largest values that `measure` has given meanwhile. */
function flood(world, gateway, { connections, count }, measure) {
  const clients = Array.from({ length: connections }, () => world.whole.connect(gateway.name));
  let most = 0;
  for (const client of clients)
    for (let left = count; left > 0; left--) client.send(["INCR", "n".repeat(100)], () => undefined);
  world.whole.runUntil("all is answered", () => {
    most = Math.max(most, measure());
    return clients.every(({ openCount }) => openCount === 0);
  });
  expect(world.talk(gateway).ask(`GET ${"n".repeat(100)}`)).toEqual([String(connections * count)]);
  return most;
}

function gatewayOfOneNode() {
  const world = new GatewayWorld({ machines: 1, isWatched: false, settings: { standalone: "yes" } }).form();
  return { world, gateway: world.addGateway() };
}

test("many long pipelines share the commands that a gateway has under way", () => {
  const { world, gateway } = gatewayOfOneNode();
  const outstanding = () => gateway.serving.gateway.proxy.counts.outstandingCount;
  expect(flood(world, gateway, { connections: 20, count: 4000 }, outstanding)).toBeWithin(10_000, 25_000);
});

test("a gateway with little memory reads only some of many pipelines at a time", () => {
  const { world, gateway } = gatewayOfOneNode();
  gateway.memory.limitBytes = 12 * megabyte;
  const inputBytes = () =>
    Iterator.from(gateway.serving.server.clients).reduce((sum, each) => sum + each.inputBytes, 0);
  expect(flood(world, gateway, { connections: 100, count: 600 }, inputBytes)).toBeWithin(
    megabyte,
    4.5 * megabyte,
  );
});

test("a leader with little memory takes only some of the small writes that a gateway sends", () => {
  const { world, gateway } = gatewayOfOneNode();
  const [machine] = world.whole.machines;
  machine.memory.limitBytes = 16 * megabyte;
  world.whole.run(6000);
  machine.diskSpeed = { ...machine.diskSpeed, syncMsMin: 20, backgroundMsMax: 21, loopMsMax: 21 };
  const pendingBytes = () => machine.process.node.member.replica.pendingBytes;
  expect(flood(world, gateway, { connections: 20, count: 2000 }, pendingBytes)).toBeWithin(50_000, 500_000);
});
