// What was under way for a slot when it went to another shard.

import { expect, test } from "bun:test";
import { SeededRandom } from "../../../src/base/random.ts";
import { keySlot } from "../../../src/base/key-slot.ts";
import { MoveMaker } from "../shards/move-maker.ts";
import { textOf } from "../world/virtual-client.ts";
import { VirtualWorld } from "../world/virtual-world.ts";

test("what was taken for a client that had gone comes back to where its slot is by then", () => {
  const whole = new VirtualWorld({ seed: 1, machines: 0 });
  const [one, two] = ["a", "b"].map(
    (prefix, at) =>
      new VirtualWorld({
        seed: at,
        machines: 3,
        within: { world: whole, prefix },
        settings: { "follower-proxy": "yes" },
      }),
  ) as [VirtualWorld, VirtualWorld];
  for (const world of [one, two]) world.formCluster();
  const slot = keySlot("queue");
  const mover = new MoveMaker([one, two], new SeededRandom(1), [slot]);
  mover.unite();
  const leader = one.leader?.name ?? "";
  const follower = one.machines.find(({ name }) => name !== leader)?.name ?? "";
  const client = one.connect(follower);
  client.send(["SELECT", "3"], () => undefined);
  client.send(["BLMPOP", "0", "1", "queue", "RIGHT", "COUNT", "2"], () => undefined);
  whole.run(100);
  const { server } = one.machine(follower).process ?? {};
  const countBefore = server?.clientCount ?? 0;
  whole.network.cut(follower, leader);
  client.close();
  whole.runUntil("the follower has noticed", () => (server?.clientCount ?? 0) < countBefore);
  const pusher = one.connect(leader);
  pusher.send(["SELECT", "3"], () => undefined);
  pusher.send(["RPUSH", "queue", "a", "b", "c"], () => undefined);
  mover.move(one, two, [slot]);
  whole.runUntil("the slot has moved", () => mover.isIdle && mover.ownerOf(slot) === two);
  whole.network.heal();
  const reader = two.connect(two.leader?.name ?? "");
  reader.send(["SELECT", "3"], () => undefined);
  let found = "";
  whole.runUntil("all elements are there", () => {
    reader.send(["LRANGE", "queue", "0", "-1"], (reply) => (found = reply === null ? "" : textOf(reply)));
    return found === "[a, b, c]";
  });
  expect(found).toBe("[a, b, c]");
});

test("a target that was silent while a migration was cancelled drops it afterwards", () => {
  const whole = new VirtualWorld({ seed: 1, machines: 0 });
  const [one, two] = ["a", "b"].map(
    (prefix, at) => new VirtualWorld({ seed: at, machines: 1, within: { world: whole, prefix } }),
  ) as [VirtualWorld, VirtualWorld];
  for (const world of [one, two]) world.formCluster();
  const [source, target] = [one, two].map(({ leader }) => leader!);
  const mover = new MoveMaker([one, two], new SeededRandom(1), []);
  mover.uniteWithFirst();
  const shardOf = (machine: typeof source) => machine!.process!.node.keyspace!.shard!;
  whole.network.cut(target!.name, source!.name);
  const { id, shardedClusterId } = shardOf(source);
  // What the source has sent arrives, and no answer does.
  const prepare = ["raft.move", "prepare", "m1", id, "7", "2", shardedClusterId];
  target!.process!.run(() => target!.process!.node.calls.ask({ args: prepare, dbIndex: 0 }, () => undefined));
  mover.move(one, two, [7]);
  whole.runUntil(
    "both have begun",
    () => shardOf(source).outgoingMigrations.size + shardOf(target).incomingMigrations.size === 2,
  );
  one.call(source!.name, ["CLUSTER", "CANCELSLOTMIGRATIONS"]);
  whole.runUntil("the source has given up", () => shardOf(source).outgoingMigrations.size === 0, 120_000);
  expect(shardOf(target).incomingMigrations.get("m1")?.stage).toBe("staging");
  whole.network.heal();
  whole.runUntil("the target has dropped it", () => shardOf(target).incomingMigrations.size === 0);
});
