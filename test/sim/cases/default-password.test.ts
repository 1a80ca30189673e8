// CONFIG SET requirepass sets the password of the user `default` on all nodes and shards, unless the nodes need that user to be open.

import { expect, test } from "bun:test";
import { errorFor, errors } from "../../../src/resp/errors.ts";
import { VirtualWorld } from "../world/virtual-world.ts";
import { Talk } from "./talk.ts";
import { ThreeShards } from "./three-shards.ts";

const noAuth = `-${errors.noAuth}`;
const wrongPass = `-${errors.wrongPass}`;

/** The distinct replies that new connections to the running nodes get. */
function onEveryNode(world, ...lines) {
  return [...new Set(world.running.map(({ name }) => new Talk(world, name).ask(...lines).join(" ")))];
}

const cuts = (reason) => `-${errorFor.passwordCutsLinks(reason)}`;

test("the password is needed on every node of every shard, also after restarts, until it is removed", () => {
  const { world, shards } = new ThreeShards({ "cluster-password": "c" });
  const follower = shards[0].machines.find((machine) => machine !== shards[0].leader);
  const admin = new Talk(world, follower.name, "ACL SETUSER default nopass", "SET k v");
  const set = ["CONFIG SET requirepass one", "CONFIG GET requirepass", "GET k"];
  expect(admin.ask(...set)).toEqual(["OK", "[requirepass, one]", "v"]);
  expect(onEveryNode(world, "GET k", "AUTH one", "GET k")).toEqual([`${noAuth} OK v`]);

  const both = ["MULTI", "CONFIG SET requirepass two maxmemory 1gb", "EXEC"];
  expect(admin.ask(...both).at(-1)).toBe("[OK]");
  for (const machine of world.machines) machine.kill();
  world.settle();
  expect(onEveryNode(world, "AUTH one", "AUTH two", "GET k", "CONFIG GET maxmemory")).toEqual([
    `${wrongPass} OK v [maxmemory, 1073741824]`,
  ]);

  expect(new Talk(world, "cn1", "AUTH two").ask('RAFT.CONFIG SET requirepass ""')).toEqual(["OK"]);
  world.settle();
  expect(onEveryNode(world, "GET k")).toEqual(["v"]);
});

test("it is refused until every node has the same cluster-password, and nothing else of the call is set", () => {
  const three = new ThreeShards();
  const { world } = three;
  const talk = three.talk(0);
  const set = () => talk.ask("CONFIG SET requirepass p timeout 7").join();
  expect(set()).toBe(cuts("this node has no cluster-password"));
  for (const { name } of world.machines)
    new Talk(world, name).ask(`CONFIG SET cluster-password ${name === "cn1" ? "other" : "c"}`);
  expect(set()).toBe(cuts("cn1:6379 does not have this node's cluster-user and cluster-password"));
  expect(onEveryNode(world, "CONFIG GET timeout")).toEqual(["[timeout, 0]"]);
  new Talk(world, "cn1").ask("CONFIG SET cluster-password c");
  expect(set()).toBe("OK");
  world.settle();
  expect(onEveryNode(world, "GET k")).toEqual([noAuth]);
});

test("a user needs only CONFIG SET for it, and a node that was down gets the password", () => {
  const world = new VirtualWorld({ seed: 1, machines: 3, settings: { "cluster-password": "c" } });
  world.formCluster();
  new Talk(world, "n1").ask("ACL SETUSER operator on >p +config|set", "ACL SETUSER default -acl");
  world.machine("n3").kill();
  expect(new Talk(world, "n2", "AUTH operator p").ask("CONFIG SET requirepass one")).toEqual(["OK"]);
  world.settle();
  expect(onEveryNode(world, "PING", "AUTH one", "PING")).toEqual([`${noAuth} OK PONG`]);
});

test("a single node needs no cluster-password", () => {
  const world = new VirtualWorld({ seed: 1, machines: 1 });
  world.formCluster();
  const replies = new Talk(world, "n1").ask("ACL SETUSER default nopass", "CONFIG SET requirepass p");
  expect(replies).toEqual(["OK", "OK"]);
  expect(onEveryNode(world, "GET k", "AUTH p")).toEqual([`${noAuth} OK`]);
});

function restartWith(world, settings) {
  for (const machine of world.machines) {
    machine.kill();
    machine.reconfigure(settings);
  }
  world.settle();
}

for (const removal of ['CONFIG SET requirepass ""', "ACL SETUSER default nopass"])
  test(`a node that is started with a password asks for it, also after ${removal}`, () => {
    const world = new VirtualWorld({ seed: 1, machines: 3, settings: { "cluster-password": "c" } });
    world.formCluster();
    expect(new Talk(world, "n1").ask(removal)).toEqual(["OK"]);
    restartWith(world, { requirepass: "p" });
    const shown = onEveryNode(world, "GET k", "AUTH p", "CONFIG GET requirepass");
    expect(shown).toEqual([`${noAuth} OK [requirepass, p]`]);

    expect(new Talk(world, "n2", "AUTH p").ask('CONFIG SET requirepass ""')).toEqual(["OK"]);
    expect(onEveryNode(world, "PING", "CONFIG GET requirepass")).toEqual(["PONG [requirepass, ]"]);
  });

test("CONFIG GET and INFO show no password that is not in force", () => {
  const settings = { "cluster-password": "c" };
  const world = new VirtualWorld({ seed: 1, machines: 3, settings });
  world.formCluster();
  restartWith(world, { requirepass: "old" });
  expect(new Talk(world, "n1", "AUTH old").ask("CONFIG SET requirepass new")).toEqual(["OK"]);
  expect(onEveryNode(world, "AUTH new", "CONFIG GET requirepass")).toEqual(["OK [requirepass, new]"]);
  restartWith(world, {});
  const shown = onEveryNode(world, "AUTH old", "AUTH new", "CONFIG GET requirepass");
  expect(shown).toEqual([`${wrongPass} OK [requirepass, ]`]);
  expect(new Talk(world, "n3", "AUTH new").ask("INFO server")[0]).toContain("requirepass_ignored:yes");
});

test("nopass removes the password of running nodes, but not that of a node which was down", () => {
  const world = new VirtualWorld({ seed: 1, machines: 3, settings: { "cluster-password": "c" } });
  world.formCluster();
  restartWith(world, { requirepass: "p" });
  world.run(200);
  world.machine("n3").kill();
  world.runUntil("a leader", () => world.leader?.process.node.disposition === "serve");
  expect(new Talk(world, world.leader.name, "AUTH p").ask("ACL SETUSER default nopass")).toEqual(["OK"]);
  world.settle();
  expect(world.machines.map(({ name }) => new Talk(world, name).ask("PING")[0])).toEqual([
    "PONG",
    "PONG",
    noAuth,
  ]);
});
