// Commands on all keys, at a node that has not heard yet that some slots have got their first owner.

import { expect, test } from "bun:test";
import { virtualPort } from "../world/virtual-process.ts";
import { VirtualWorld } from "../world/virtual-world.ts";
import { Talk } from "./talk.ts";
import { long } from "../../support/long-tests.ts";

const index = "FT.CREATE i ON HASH SCHEMA n NUMERIC";

/** Shard b has the key, in a slot that an2 takes for unowned. Shard a has no slots. */
function worldWithNewOwner() {
  const whole = new VirtualWorld({ seed: 1, machines: 0 });
  const [a, b] = [
    ["a", 3, ""],
    ["b", 1, "16383"],
  ].map(([prefix, machines, slots]) => {
    const settings = { "follower-mode": "standalone", sharding: "yes", "slot-config": slots };
    const shard = new VirtualWorld({ seed: machines, machines, within: { world: whole, prefix }, settings });
    shard.formCluster();
    return shard;
  });
  a.expectCall("an1", ["CLUSTER", "MEET", "bn1", String(virtualPort)], /^OK$/);
  whole.run(3000);
  const owner = new Talk(whole, "bn1", index);
  const asker = new Talk(whole, "an2", "PING");
  whole.run(1000);
  for (const other of ["an1", "an3"]) whole.network.cut("an2", other);
  b.expectCall("bn1", ["CLUSTER", "ADDSLOTSRANGE", "0", "16382"], /^OK$/);
  expect(owner.ask("HSET k n 1")).toEqual(["1"]);
  whole.time.after(100, () => whole.network.heal());
  return asker;
}

long(
  test.each([
    ["DBSIZE", "1"],
    ["RANDOMKEY", "k"],
    ["KEYS *", "[k]"],
    ["SCAN 0 COUNT 100000", "[0, [k]]"],
    ["FT.SEARCH i * NOCONTENT", "[1, k]"],
  ]),
)("%s covers them", (command, reply) => {
  expect(worldWithNewOwner().ask(command)).toEqual([reply]);
});
