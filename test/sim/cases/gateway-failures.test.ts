// What the cluster and other clients see when a gateway, or one of its clients, fails.

import { expect, test } from "bun:test";
import { GatewayWorld } from "../gateways/gateway-world.ts";
import { long } from "../../support/long-tests.ts";

const electionTimeoutMs = 300;
const settings = { standalone: "yes", "election-timeout": String(electionTimeoutMs) };

const preparedCount = (shard) => shard.leader.process.node.keyspace.shard.transactions.prepared.size;

for (const fault of ["kill", "freeze"])
  long(test)(
    `${fault} of a gateway in a cross-shard transaction delays others by about one election timeout, and leaves nothing behind`,
    () => {
      const world = new GatewayWorld({ shards: 2, settings }).form();
      const { whole, shards } = world;
      world.migrate("b", 1);
      const [failing, healthy] = [world.addGateway(), world.addGateway()];
      const other = world.talk(healthy, "MSET {a}k old {b}k old");
      world.talk(failing, "HELLO 3").subscribe("news");
      for (const keys of ["{a}q", "{b}q", "{a}q {b}q"]) world.talk(failing).send(`BLPOP ${keys} 0`);
      whole.run(100);
      expect(other.ask("PUBLISH news x")).toEqual(["1"]);
      const writer = world.talk(failing);
      writer.send("MSET {a}k new {b}k new");
      const isLocked = () => shards.some((shard) => preparedCount(shard) > 0);
      for (let count = 0; count < 5000 && !isLocked(); count++) whole.run(0.02);
      expect(isLocked()).toBe(true);
      failing[fault]();

      const startMs = whole.time.nowMs;
      const [values, written] = other.ask("MGET {a}k {b}k", "MSET {a}k later {b}k later");
      expect(["[old, old]", "[new, new]"]).toContain(values);
      expect(written).toBe("OK");
      expect(whole.time.nowMs - startMs).toBeLessThan(1.5 * electionTimeoutMs);

      const isGone = () => world.leftovers().length === 0 && other.ask("PUBLISH news x")[0] === "0";
      whole.runUntil("the gateway's waiters, locks and subscribers are gone", isGone, 5 * electionTimeoutMs);
      other.ask("RPUSH {a}q x", "RPUSH {b}q y");
      whole.run(50);
      expect(other.ask("LPOP {a}q", "LPOP {b}q")).toEqual(["x", "y"]);
      if (fault === "kill") return;

      failing.resume();
      expect(writer.ask()).toEqual(["OK"]);
      const last = values === "[new, new]" ? "[later, later]" : "[new, new]";
      expect(other.ask("MGET {a}k {b}k")).toEqual([last]);
      whole.runUntil("its subscriber counts again", () => other.ask("PUBLISH news x")[0] === "1");
    },
  );

for (const shards of [1, 2])
  test(`with ${shards} shards, a gateway that has not heard of a deletion gets no element for that user, though it is created again`, () => {
    const world = new GatewayWorld({ shards, settings }).form();
    if (shards > 1) world.migrate("b", 1);
    const gateway = world.addGateway();
    const { leader } = world.shards[0];
    const create = "ACL SETUSER guest on >p ~* +@all";
    const admin = world.talk(leader, create);
    const guest = world.talk(gateway, "AUTH guest p");
    guest.send("BLPOP {b}q 0");
    world.whole.run(100);
    const heal = world.whole.network.cut(leader.name, gateway.name);
    expect(admin.ask("MULTI", "ACL DELUSER guest", create, "EXEC").at(-1)).toBe("[1, OK]");
    expect(admin.ask("RPUSH {b}q secret", "LLEN {b}q")).toEqual(["1", "1"]);
    heal();
    expect(guest.ask()).toEqual([expect.stringMatching(/^(lost|-NOAUTH )/)]);
    expect(admin.ask("LLEN {b}q")).toEqual(["1"]);
  });

test("an element that was popped for a client that has disconnected is requeued", () => {
  const world = new GatewayWorld({ settings }).form();
  const { whole } = world;
  const { leader } = world.shards[0];
  const gateway = world.addGateway();
  const worker = whole.connect(gateway.name);
  const replies = [];
  worker.send(["BLPOP", "q", "0"], (reply) => replies.push(reply));
  whole.run(100);
  const heal = whole.network.cut(leader.name, gateway.name);
  const producer = world.talk(leader);
  expect(producer.ask("RPUSH q first second", "LRANGE q 0 -1")).toEqual(["2", "[second]"]);
  worker.close();
  whole.run(50);
  heal();
  whole.runUntil("the element is back", () => producer.ask("LLEN q")[0] === "2", 2000);
  expect([producer.ask("LRANGE q 0 -1"), replies, world.leftovers()]).toEqual([
    ["[first, second]"],
    [null],
    [],
  ]);
});

test("a write on a lost link waits for its outcome while the leader replicates a large entry", () => {
  const timeouts = { "proxy-response-timeout": "1500" };
  const world = new GatewayWorld({ settings: { ...timeouts, standalone: "yes" } }).form();
  const { whole } = world;
  const [{ leader, machines }] = world.shards;
  const gateway = world.addGateway({ settings: timeouts });
  const client = world.talk(gateway, "INCR n");
  for (const { name } of machines) whole.network.throttle(leader.name, name, 3);
  world.talk(leader).send(`SET large ${"x".repeat(2_000_000)}`);
  whole.network.cut(gateway.name, leader.name);
  expect(client.ask("INCR n")).toEqual(["2"]);
});
