// A connection of a deleted user never acts as a later user of the same name, although its node or gateway has not heard of either change.

import { expect, test } from "bun:test";
import { GatewayWorld } from "../gateways/gateway-world.ts";

const create = "ACL SETUSER u on >p ~* &* +@all";
const recreate = ["MULTI", "ACL DELUSER u", create, "EXEC"];
const attempts = [
  ["SET {a}plain 1"],
  ["SET {b}other 1"],
  ["MSET {a}both 1 {b}both 1"],
  ["MULTI", "SET {a}queued 1", "EXEC"],
  [`EVAL "return redis.call('SET', KEYS[1], 1)" 1 {a}script`],
  ["BLMOVE {a}list {a}moved LEFT LEFT 0"],
  ["ACL SETUSER intruder"],
  ["LINDEX {a}list 0"],
];

function worldOf(shards, settings = {}) {
  const timeouts = { "election-timeout": "2000", "response-timeout": "2000" };
  const world = new GatewayWorld({
    shards,
    settings: { standalone: "yes", ...timeouts, ...settings },
  }).form();
  if (shards > 1) world.migrate("b", 1);
  const admin = world.talk(world.whole.machine("an1"), create, "RPUSH {a}list secret");
  return { admin, world };
}

/** One connection for each of `attempts`. Its links to the shards are open. */
const connect = (world, target) =>
  attempts.map(() => world.talk(target, "AUTH u p", "DEL {a}none", "DEL {b}none"));

function expectNoEffect({ admin, world }, talks) {
  expect(talks.flatMap((talk) => talk.ask()).join()).not.toContain("secret");
  world.whole.settle();
  expect(admin.ask("KEYS *", "ACL USERS")).toEqual(["[{a}list]", "[default, u]"]);
}

test.each([
  ["follower", 1],
  ["follower", 2],
  ["gateway", 1],
  ["gateway", 2],
])("through a %s that is behind, with %d shards", (kind, shards) => {
  const { admin, world } = worldOf(shards);
  const { whole } = world;
  const target = kind === "gateway" ? world.addGateway() : whole.machine("an3");
  const talks = connect(world, target);
  const newcomer = world.talk(target, "PING");
  const heal = whole.network.cut("an1", target.name);
  expect(admin.ask("ACL DELUSER u", create)).toEqual(["1", "OK"]);
  // From this login on, a gateway may act as the new user.
  newcomer.send("AUTH u p");
  whole.run(100);
  for (const [at, talk] of talks.entries()) talk.send(...attempts[at]);
  whole.run(200);
  heal();
  expectNoEffect({ admin, world }, talks);
  expect(newcomer.ask("ACL WHOAMI", "MSET {a}new 1 {b}new 1")).toEqual(["OK", "u", "OK"]);
});

test("on the leader, if the commands are logged behind the change", () => {
  const { admin, world } = worldOf(1);
  const { leader, machines } = world.shards[0];
  const talks = connect(world, leader);
  const heal = world.cut(leader, machines.slice(1));
  admin.send(...recreate);
  world.whole.run(100);
  for (const [at, talk] of talks.slice(0, -1).entries()) talk.send(...attempts[at]);
  world.whole.run(100);
  heal();
  expect(admin.ask().at(-1)).toBe("[1, OK]");
  expectNoEffect({ admin, world }, talks);
});

test("below feature level 19, the replicated state has only the user's name", () => {
  const { world } = worldOf(1, { "max-feature-level": "18" });
  for (const target of [...world.whole.machines, world.addGateway()])
    world.talk(target, "AUTH u p").send("BLPOP none 0");
  const { waiters } = world.whole.machine("an2").process.node.keyspace;
  world.whole.runUntil("all are blocked", () => waiters.count === 4);
  expect(Array.from(waiters.all(), ({ caller }) => caller.user)).toEqual(["u", "u", "u", "u"]);
});
