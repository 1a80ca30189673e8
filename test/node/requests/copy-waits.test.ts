// WAIT on three nodes of the simulated world.

import { expect, test } from "bun:test";
import { median } from "../../bench/parts/statistics.ts";
import { textOf } from "../../sim/world/virtual-client.ts";
import { VirtualWorld } from "../../sim/world/virtual-world.ts";
import { sized } from "../../support/long-tests.ts";

test.each(sized({ quick: [1, 2], long: [1, 2, 3, 4, 5, 6] }))(
  "WAIT for all nodes takes less time than the write before it, seed %d",
  (seed) => {
    const world = new VirtualWorld({ seed, machines: 3 });
    world.formCluster();
    const client = world.connect("n1");
    const writesMs: number[] = [];
    const waitsMs: number[] = [];
    for (let i = 0; i < 41; i++) {
      const sentMs = world.time.nowMs;
      client.send(["SET", "k", String(i)], () => writesMs.push(world.time.nowMs - sentMs));
      client.send(["WAIT", "2", "0"], (reply) => {
        if (reply !== null && textOf(reply) === "2") waitsMs.push(world.time.nowMs - sentMs - writesMs[i]!);
      });
      world.runUntil("all nodes have the write", () => waitsMs.length > i);
    }
    expect(median(waitsMs)).toBeLessThan(median(writesMs));
  },
);
