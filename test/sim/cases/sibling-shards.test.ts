// Three shards of three nodes each, started with the same line, while nodes die and are cut off: they become one cluster by themselves, and
// each gets a third of the slots. Once that is so, nothing moves any more.

import { assert } from "../../../src/base/assert.ts";
import { formatSlots, slotCount, type SlotRange } from "../../../src/shard-state/slots.ts";
import { ChosenFaults } from "../faults/chosen-faults.ts";
import { testHistories } from "../histories.ts";
import { VirtualWorld } from "../world/virtual-world.ts";
import { sized } from "../../support/long-tests.ts";

const prefixes = ["a", "b", "c"];
const machines = 3;

testHistories("shards started with one line share the slots", sized({ quick: 1, long: 3 }), (seed) => {
  const whole = new VirtualWorld({ seed, machines: 0 });
  const shards = prefixes.map((prefix, at) => {
    const names = Array.from({ length: machines }, (_, number) => `${prefix}n${number + 1}`);
    return new VirtualWorld({
      seed: whole.random.uint32(),
      machines,
      within: { world: whole, prefix },
      settings: { "bootstrap-expect": String(machines), join: names.map((name) => `${name}:6379`).join() },
      ...(at === 0 ? { siblingsOf: (name: string) => ["b", "c"].map((other) => other + name.slice(1)) } : {}),
    });
  });
  for (const machine of whole.machines)
    whole.time.after(whole.random.below(500), () => machine.isRunning || machine.start());
  const faults = shards.map((world) => new ChosenFaults(world, ["kill", "power-cut", "isolate"]));
  let deaths = 0;
  for (let round = 0; round < 8; round++) for (const fault of faults) fault.run(150, 200);
  for (const fault of faults) {
    fault.end();
    deaths += Object.values(fault.counts).reduce((sum, count) => sum + count, 0);
  }
  whole.settle();
  const shareMin = Math.floor(slotCount / prefixes.length);
  const isShared = (): boolean => {
    const counts = shards.map((world) => sizeOf(ownSlots(world)));
    return Math.min(...counts) >= shareMin && counts.reduce((sum, count) => sum + count) === slotCount;
  };
  whole.runUntil("each shard has its part", isShared, 60_000);
  const shared = shards.map((world) => formatSlots(ownSlots(world)));
  whole.run(3000);
  assert(
    shards.every((world, at) => formatSlots(ownSlots(world)) === shared[at]),
    "slots that were shared stay where they are",
  );
  return { deaths };
});

/** As its leader knows them. */
function ownSlots(world: VirtualWorld): readonly SlotRange[] {
  const shard = world.leader?.process?.node.keyspace?.shard ?? null;
  return shard?.table.runs().filter(({ owner }) => owner === shard.id) ?? [];
}

function sizeOf(ranges: readonly SlotRange[]): number {
  return ranges.reduce((sum, { first, last }) => sum + last - first + 1, 0);
}
