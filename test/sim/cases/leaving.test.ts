// Nodes that leave their cluster and go on in the same process, as CLUSTER RESET and REPLICATE have them.

import { expect, test } from "bun:test";
import { textOf } from "../world/virtual-client.ts";
import { VirtualWorld } from "../world/virtual-world.ts";
import { Talk } from "./talk.ts";

test("a node that was reset is a new one, and may join its old cluster or another", () => {
  const world = new VirtualWorld({ seed: 1, machines: 3 });
  world.formCluster();
  world.call("n1", ["SET", "k", "v"]);
  world.call("n1", ["ACL", "SETUSER", "ann", "on", "nopass", "+@all", "~*"]);
  world.settle();
  const ask = (name: string, ...args: string[]): string => textOf(world.call(name, args));
  const name = ask("n3", "CLUSTER", "MYID");
  expect(ask("n3", "CLUSTER", "RESET")).toBe("OK");
  expect(ask("n3", "CLUSTER", "MYID")).not.toBe(name);
  expect(ask("n3", "GET", "k")).toStartWith("-NOCLUSTER");
  expect(ask("n3", "ACL", "USERS")).toBe("[default]");
  expect(ask("n1", "CLUSTER", "INFO")).toContain("cluster_known_nodes:2");
  world.expectCall("n3", ["RAFT.CLUSTER", "JOIN", "n1:6379"], /^OK$/);
  world.settle();
  expect(ask("n3", "ACL", "USERS")).toBe("[ann, default]");
  // The leader may go as well, and the last node only without keys.
  const [first = "", second = "", last = ""] = [world.leader?.name, "n1", "n2", "n3"].filter(
    (one, at, all) => all.indexOf(one) === at,
  );
  expect(ask(first, "CLUSTER", "RESET", "HARD")).toBe("OK");
  expect(ask(second, "CLUSTER", "RESET")).toBe("OK");
  world.runUntil("the last one to lead", () => world.leader?.name === last);
  expect(ask(last, "CLUSTER", "RESET")).toContain("containing keys");
  expect(ask(last, "FLUSHALL")).toBe("OK");
  expect(ask(last, "CLUSTER", "RESET")).toBe("OK");
  expect(ask(last, "CLUSTER", "NODES")).toEndWith(" myself,master - 0 0 0 connected\n");
});

test("a node that redis-cli removes stays until it gets CLUSTER RESET, also if the other nodes take long", () => {
  const world = new VirtualWorld({ seed: 1, machines: 3 });
  world.formCluster();
  const tool = new Talk(world, "n3");
  const [name] = tool.ask("CLUSTER MYID", "CLUSTER NODES");
  world.expectCall("n1", ["CLUSTER", "FORGET", name], /^OK$/);
  world.run(2000);
  expect(tool.ask("CLUSTER RESET SOFT")).toEqual(["OK"]);
  world.run(300);
  expect(world.machine("n3").process).toBeNull();
});
