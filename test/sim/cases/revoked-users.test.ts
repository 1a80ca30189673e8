// Once a change of a user is acknowledged, no command that it forbids is executed, wherever that command has been waiting.

import { expect, test } from "bun:test";
import { errorFor } from "../../../src/resp/errors.ts";
import { VirtualWorld } from "../world/virtual-world.ts";
import { Talk } from "./talk.ts";
import { ThreeShards } from "./three-shards.ts";
import { long } from "../../support/long-tests.ts";

const keys = ["{a}1", "{b}1", "{c}1", "{b}2", "{a}2", "{c}2"];
const allowed = "on >p ~* &* +@all";
const changes = [
  ["ACL SETUSER u -incr"],
  ["ACL SETUSER u resetkeys"],
  ["ACL DELUSER u"],
  ["ACL DELUSER u", `ACL SETUSER u ${allowed}`],
];

/** Sends a pipeline together with `change`, and returns the counters right after the change and a second later. */
function countersAround(world, { writer, admin, change }) {
  const read = () => admin.ask(`MGET ${keys.join(" ")}`).join();
  admin.send(...change);
  writer.send(...Array.from({ length: 60 }, (_, at) => `INCR ${keys[at % keys.length]}`));
  expect(admin.ask().join()).not.toContain("-");
  const after = read();
  world.run(1000);
  return { after, later: read() };
}

long(test)("on shards, a pipeline ends at the change of its user, on a leader and on a follower", () => {
  const three = new ThreeShards();
  const [first] = three.shards;
  const admin = three.talk(1);
  for (const machine of [first.leader, first.machines.find((each) => each !== first.leader)])
    for (const change of changes) {
      admin.ask(`ACL SETUSER u ${allowed}`);
      const writer = new Talk(three.world, machine.name, "AUTH u p");
      const { after, later } = countersAround(three.world, { writer, admin, change });
      expect({ change, counters: later }).toEqual({ change, counters: after });
    }
  three.world.settle();
});

/** The reply to `line`, which reaches the leader when `change` is in its log, but not committed. */
function behindChange(world, talk, change, line) {
  const admin = new Talk(world, "n1");
  const heals = ["n2", "n3"].map((name) => world.network.cut(name, "n1"));
  const { member } = world.machine("n1").process.node;
  for (const [sender, text] of [
    [admin, change],
    [talk, line],
  ]) {
    const { lastIndex } = member.raft;
    sender.send(text);
    world.runUntil(`${text} is logged`, () => member.raft.lastIndex > lastIndex);
  }
  for (const heal of heals) heal();
  expect(admin.ask()).toEqual(["OK"]);
  return talk.ask().join();
}

test("a command that is logged behind the change of its user is refused by all replicas", () => {
  const world = new VirtualWorld({ seed: 1, machines: 3, settings: { "cluster-password": "c" } });
  world.formCluster();
  // A pop of an empty list would not be logged.
  const admin = new Talk(world, "n1", `ACL SETUSER u ${allowed}`, "RPUSH l e");
  for (const [user, talk] of [
    ["u", new Talk(world, "n1", "AUTH u p")],
    ["default", new Talk(world, "n1")],
  ])
    for (const [name, line] of [
      ["incr", "INCR k"],
      ["blpop", "BLPOP l 0"],
      ["eval", "EVAL \"return redis.call('set', 'k', 1)\" 0"],
    ]) {
      const reply = behindChange(world, talk, `ACL SETUSER ${user} -${name}`, line);
      expect(reply).toBe(`-${errorFor.noPermissionForCommand(user, name)}`);
      expect(admin.ask("ACL LOG 1").join()).toContain(`object, ${name}, username, ${user}`);
    }
  expect(admin.ask("EXISTS k", "LLEN l")).toEqual(["0", "1"]);
  world.settle();
});
