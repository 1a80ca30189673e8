// Which slots migrate where when a shard is added or removed. A plan follows from the current owners alone, so a run that was interrupted
// continues with a new plan.

import { rangesIn, type SlotRange, slotsOf } from "../../sharding/state/slots.ts";

export interface SlotOwner {
  readonly id: string;
  readonly slots: readonly SlotRange[];
}

export interface Transfer {
  readonly from: string;
  readonly to: string;
  readonly slots: readonly SlotRange[];
}

/** How many slots the ranges have. */
export function sizeOf(slots: readonly SlotRange[]): number {
  return slots.reduce((sum, { first, last }) => sum + last - first + 1, 0);
}

/** Gives `target` an equal share, from the shards that have most. Shards without slots stay so. */
export function planGrowth(shards: readonly SlotOwner[], target: string): readonly Transfer[] {
  const sources = shards.filter(({ id, slots }) => id !== target && slots.length > 0);
  const sizes = sources.map(({ slots }) => sizeOf(slots));
  const own = sizeOf(shards.find(({ id }) => id === target)?.slots ?? []);
  const total = sizes.reduce((sum, size) => sum + size, own);
  for (let left = Math.floor(total / (sources.length + 1)) - own; left > 0; left--)
    sizes[sizes.indexOf(Math.max(...sizes))]!--;
  // The lowest slots go first: a change feed keeps its stream in the highest.
  return sources.flatMap(({ id, slots }, at) => {
    const given = [...slotsOf(slots)].slice(0, sizeOf(slots) - sizes[at]!);
    return given.length === 0 ? [] : [{ from: id, to: target, slots: rangesIn(given) }];
  });
}

/** Gives all slots of `source` to the shards that have fewest. Shards without slots get some only if no other has any. */
export function planDrain(shards: readonly SlotOwner[], source: string): readonly Transfer[] {
  const others = shards.filter(({ id }) => id !== source);
  const owners = others.filter(({ slots }) => slots.length > 0);
  const targets = owners.length > 0 ? owners : others;
  const sizes = targets.map(({ slots }) => sizeOf(slots));
  const leaving = [...slotsOf(shards.find(({ id }) => id === source)?.slots ?? [])];
  for (let left = leaving.length; left > 0; left--) sizes[sizes.indexOf(Math.min(...sizes))]!++;
  return targets.flatMap(({ id, slots }, at) => {
    const given = leaving.splice(0, sizes[at]! - sizeOf(slots));
    return given.length === 0 ? [] : [{ from: source, to: id, slots: rangesIn(given) }];
  });
}
