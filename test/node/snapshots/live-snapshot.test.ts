// A snapshot on a node whose memory runs out while it is written.

import { expect, test } from "bun:test";
import { recordCollection, setCommandGarbageCollector } from "../../../src/base/command-garbage.ts";
import { range } from "../../commands/growth/stored.ts";
import { snapshotsPath } from "../../sim/faults/log-places.ts";
import { textOf } from "../../sim/world/virtual-client.ts";
import { VirtualWorld } from "../../sim/world/virtual-world.ts";

const megabyte = 2 ** 20;
const keys = range(300, (at) => `k${at}`);

/** Deletes the last `deletedCount` keys and then ten more during a snapshot, while `leftMegabytes` are free. Returns the reply of SAVE. */
function savedWhileDeleting(deletedCount, leftMegabytes) {
  const world = new VirtualWorld({
    seed: 1,
    machines: 1,
    settings: { "log-max-file-size": "0" },
    isWatched: false,
  });
  const machine = world.machine("n1");
  machine.memory.limitBytes = 512 * megabyte;
  world.formCluster();
  for (const key of keys) world.call("n1", ["SET", key, "v".repeat(50_000)]);
  const { compactor, replica } = machine.process.node.member;
  let reply = null;
  world.connect("n1").send(["SAVE"], (value) => (reply = textOf(value)));
  world.runUntil("the snapshot begins", () => compactor.making !== null);
  world.call("n1", ["DEL", ...keys.slice(-deletedCount)]);
  machine.memory.otherBytes = (512 - leftMegabytes) * megabyte - replica.stateMachine.keyspace.residentBytes;
  for (const key of keys.slice(-deletedCount - 10, -deletedCount)) world.call("n1", ["DEL", key]);
  world.runUntil("SAVE is answered", () => reply !== null);

  expect(textOf(world.call("n1", ["SAVE"]))).toBe("OK");
  expect(machine.disk.list(snapshotsPath)).toHaveLength(1);
  machine.memory.otherBytes = 0;
  machine.cutPower();
  expect(machine.start()).toBe(true);
  world.settle();
  expect(textOf(world.call("n1", ["DBSIZE"]))).toBe(`${keys.length - deletedCount - 10}`);
  return reply;
}

test("a snapshot is given up when the old values leave no memory, and the next one succeeds", () => {
  expect(savedWhileDeleting(100, 10)).toContain("the snapshot failed");
});

test("a snapshot goes on while there is memory", () => {
  expect(savedWhileDeleting(100, 100)).toBe("OK");
});

test("a snapshot goes on without memory if it keeps little", () => {
  expect(savedWhileDeleting(1, 10)).toBe("OK");
});

test("the garbage of a snapshot is collected while it is written", () => {
  const world = new VirtualWorld({ seed: 1, machines: 1, isWatched: false });
  world.formCluster();
  world.call("n1", ["EVAL", "for at = 1, 12000 do redis.call('ts.add', 's' .. at, 1, 1) end", "0"]);
  let collectionCount = 0;
  recordCollection();
  const previous = setCommandGarbageCollector(() => collectionCount++);
  const reply = textOf(world.call("n1", ["SAVE"]));
  setCommandGarbageCollector(previous);
  expect(reply).toBe("OK");
  expect(collectionCount).toBeGreaterThan(0);
});
