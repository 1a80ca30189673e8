// A pop on several shards that has found nothing in its reserved key waits again under the same waiter id.

import { expect, spyOn, test } from "bun:test";
import { Talk } from "./talk.ts";
import { ThreeShards } from "./three-shards.ts";

test("a follower that is behind does not take the end of the first wait for that of the second", () => {
  const cluster = new ThreeShards();
  const { shards, world } = cluster;
  const { leader, machines } = shards[0];
  const follower = machines.find((machine) => machine !== leader);
  const [worker, producer] = [new Talk(world, follower.name, "PING"), cluster.talk(0, "PING")];
  worker.send("BLPOP b c 0");
  world.run(100);
  const held = spyOn(follower.process.node.member.replica.guard, "planFor").mockReturnValue("wait");
  producer.ask("MULTI", "RPUSH b gone", "PEXPIRE b 1", "EXEC");
  world.run(100);
  held.mockRestore();
  world.run(300);
  expect(leader.process.node.member.blocked.count).toBe(1);
  producer.ask("RPUSH b job");
  expect(worker.ask()).toEqual(["[b, job]"]);
  world.run(300);
  expect(leader.process.node.member.blocked.count).toBe(0);
});
