// Which slots migrate where when a shard is added or removed. A plan follows from the current owners and the sizes of the slots, so a run that
// was interrupted continues with a new plan.
//
// A plan gives the shards equal numbers of slots in few ranges, because new keys and traffic spread by slot. It departs from that as far as
// the sizes require: no shard gets more than fits below its maxmemory, and each keeps some of it free if that is possible.

import { rangesIn, countOfSlots, type SlotRange, slotsOf } from "../../shard-state/slots.ts";

export interface SlotOwner {
  readonly id: string;
  readonly slots: readonly SlotRange[];
}

export interface Transfer {
  readonly from: string;
  readonly to: string;
  readonly slots: readonly SlotRange[];
}

export interface ClusterMemory {
  /** By slot. */
  readonly slotBytes: readonly number[];
  /** A shard's maxmemory, or Infinity, and the part of its used_memory that belongs to no slot. */
  readonly ofShard: (id: string) => { readonly limitBytes: number; readonly otherBytes: number };
}

/** In place of a plan: these slots would have to migrate, and do not fit. */
export interface Shortage {
  readonly slots: readonly number[];
  /** Below the maxmemory of each shard that could get them. */
  readonly freeBytes: ReadonlyMap<string, number>;
}

export type Plan = readonly Transfer[] | Shortage;

/** A shard that gets slots, as the plan leaves it so far. */
interface Target {
  readonly id: string;
  readonly limitBytes: number;
  readonly ownCount: number;
  usedBytes: number;
  readonly given: number[];
}

/** Shares of maxmemory up to which shards are filled. The first one that is enough counts. */
const fills = [0.8, 0.85, 0.9, 0.95, 0.98, 1] as const;
/** A slot is large if it has this share of the data that are divided, and this size. So at most 100 are large. */
const large = { share: 0.01, bytesMin: 64 * 1024 } as const;
/** Bounds the search for places of large slots, which is exponential. */
const placementsMax = 100_000;

/** What the slots take together. */
export function bytesIn(slots: Iterable<number>, { slotBytes }: ClusterMemory): number {
  let bytes = 0;
  for (const slot of slots) bytes += slotBytes[slot]!;
  return bytes;
}

/** Whether the plan cannot be carried out. */
export function isShortage(plan: Plan): plan is Shortage {
  return "freeBytes" in plan;
}

/** Gives `targetId` an equal share, from the shards that have most. Shards without slots stay so. */
export function planGrowth(shards: readonly SlotOwner[], targetId: string, memory: ClusterMemory): Plan {
  const sources = shards.filter(({ id, slots }) => id !== targetId && slots.length > 0);
  const target = targetOf(shards.find(({ id }) => id === targetId) ?? { id: targetId, slots: [] }, memory);
  const owned = sources.map(({ slots }) => [...slotsOf(slots)]);
  const kept = owned.map(({ length }) => length);
  const total = kept.reduce((sum, count) => sum + count, target.ownCount);
  for (let left = Math.floor(total / (sources.length + 1)) - target.ownCount; left > 0; left--)
    kept[kept.indexOf(Math.max(...kept))]!--;
  const firstOf = (order: (slots: number[]) => number[]): number[][] =>
    owned.map((slots, at) => order(slots).slice(0, slots.length - kept[at]!));
  // The lowest slots go first: a change feed keeps its stream in the highest.
  const lowest = firstOf((slots) => slots);
  const lowestSmall = firstOf((slots) => splitBySize(slots, memory).toReversed().flat());
  const smallest = firstOf((slots) => largestFirst(slots, memory).reverse());
  const fitsAt = (fill: number) => (given: number[][]) => fits(target, bytesIn(given.flat(), memory), fill);
  const chosen =
    fills.map((fill) => [lowest, lowestSmall].find(fitsAt(fill))).find((given) => given !== undefined) ??
    [smallest].find(fitsAt(1));
  if (chosen === undefined) return shortageOf(smallest.flat(), [target]);
  return sources.flatMap(({ id }, at) => transferOf(id, targetId, chosen[at]!));
}

/**
 * Gives all slots of `source` to the others: the large ones to the shards with most free memory, and the rest to those with fewest slots.
 * Shards without slots get some only if no other has any.
 */
export function planDrain(shards: readonly SlotOwner[], source: string, memory: ClusterMemory): Plan {
  const others = shards.filter(({ id }) => id !== source);
  const owners = others.filter(({ slots }) => slots.length > 0);
  const targets = (owners.length > 0 ? owners : others).map((shard) => targetOf(shard, memory));
  const leaving = [...slotsOf(shards.find(({ id }) => id === source)?.slots ?? [])];
  const shortage = shortageOf(leaving, targets);
  const [largeSlots, smallSlots] = splitBySize(leaving, memory);
  if (!placeLarge(largestFirst(largeSlots, memory), targets, memory, { left: placementsMax }))
    return shortage;
  for (const fill of fills) {
    const filled = structuredClone(targets);
    if (placeSmall(smallSlots, filled, memory, fill))
      return filled.flatMap(({ id, given }) => transferOf(source, id, given));
  }
  return shortage;
}

/** Tries the other shards for a slot too, if the rest does not fit otherwise. False if it has found no way. */
function placeLarge(
  [slot, ...rest]: readonly number[],
  targets: readonly Target[],
  memory: ClusterMemory,
  placements: { left: number },
): boolean {
  if (slot === undefined) return true;
  const bytes = memory.slotBytes[slot]!;
  for (const target of targets.toSorted(byFreeMemory)) {
    if (!fits(target, bytes, 1) || placements.left-- <= 0) return false;
    give(target, slot, bytes);
    if (placeLarge(rest, targets, memory, placements)) return true;
    target.given.pop();
    target.usedBytes -= bytes;
  }
  return false;
}

/** `slots` are in ascending order. A shard that is full leaves the rest of its share to the others. False if some slots do not fit. */
function placeSmall(
  slots: readonly number[],
  targets: readonly Target[],
  memory: ClusterMemory,
  fill: number,
): boolean {
  const { slotBytes } = memory;
  let next = 0;
  for (let open = targets; open.length > 0 && next < slots.length;) {
    const counts = open.map(countOf);
    for (let left = slots.length - next; left > 0; left--) counts[counts.indexOf(Math.min(...counts))]!++;
    for (const [at, target] of open.entries())
      for (; countOf(target) < counts[at]! && fits(target, slotBytes[slots[next]!]!, fill); next++)
        give(target, slots[next]!, slotBytes[slots[next]!]!);
    open = open.filter((target, at) => countOf(target) === counts[at]);
  }
  for (const slot of largestFirst(slots.slice(next), memory)) {
    const target = targets.toSorted(byFreeMemory).find((each) => fits(each, slotBytes[slot]!, fill));
    if (target === undefined) return false;
    give(target, slot, slotBytes[slot]!);
  }
  return true;
}

/** The large slots and the others, each in their order. */
function splitBySize(slots: readonly number[], memory: ClusterMemory): [number[], number[]] {
  const bytesMin = Math.max(large.bytesMin, large.share * bytesIn(slots, memory));
  const isLarge = (slot: number): boolean => memory.slotBytes[slot]! >= bytesMin;
  return [slots.filter(isLarge), slots.filter((slot) => !isLarge(slot))];
}

function largestFirst(slots: readonly number[], { slotBytes }: ClusterMemory): number[] {
  return slots.toSorted((one, other) => slotBytes[other]! - slotBytes[one]! || other - one);
}

function targetOf({ id, slots }: SlotOwner, memory: ClusterMemory): Target {
  const { limitBytes, otherBytes } = memory.ofShard(id);
  const usedBytes = otherBytes + bytesIn(slotsOf(slots), memory);
  return { id, limitBytes, ownCount: countOfSlots(slots), usedBytes, given: [] };
}

/** Empty slots fit also into a shard that is over its limit. */
function fits({ limitBytes, usedBytes }: Target, bytes: number, fill: number): boolean {
  return bytes === 0 || usedBytes + bytes <= limitBytes * fill;
}

function give(target: Target, slot: number, bytes: number): void {
  target.given.push(slot);
  target.usedBytes += bytes;
}

function countOf({ given, ownCount }: Target): number {
  return ownCount + given.length;
}

/** Most free memory first. Of shards without a limit, the one with least data. */
function byFreeMemory(one: Target, other: Target): number {
  const limitDifference = one.limitBytes === other.limitBytes ? 0 : other.limitBytes - one.limitBytes;
  return limitDifference + one.usedBytes - other.usedBytes;
}

function shortageOf(slots: readonly number[], targets: readonly Target[]): Shortage {
  const free = targets.map(
    ({ id, limitBytes, usedBytes }) => [id, Math.max(0, limitBytes - usedBytes)] as const,
  );
  return { slots, freeBytes: new Map(free) };
}

function transferOf(from: string, to: string, slots: readonly number[]): Transfer[] {
  return slots.length === 0
    ? []
    : [{ from, to, slots: rangesIn(slots.toSorted((one, other) => one - other)) }];
}
