// Sets of slots as ascending ranges, the form in which migrations, slot tables and log entries have them.

import { keySlot } from "../base/key-slot.ts";
import { lazily } from "../base/lazily.ts";

export const slotCount = 16_384;

/** From `first` to `last`, both included, as Redis writes slots. */
export interface SlotRange {
  readonly first: number;
  readonly last: number;
}

/** `0-99,105` */
export function formatSlots(ranges: readonly SlotRange[]): string {
  return ranges.map(({ first, last }) => (first === last ? `${first}` : `${first}-${last}`)).join(",");
}

/** Parses ranges that ascend and are not adjacent; null for an empty or malformed text. */
export function parseSlots(text: string): readonly SlotRange[] | null {
  const ranges: SlotRange[] = [];
  let end = -2;
  for (const part of text.split(",")) {
    const [, from, to] = /^(\d{1,5})(?:-(\d{1,5}))?$/.exec(part) ?? [];
    if (from === undefined) return null;
    const first = Number(from);
    const last = Number(to ?? from);
    if (first <= end + 1 || last < first || last >= slotCount) return null;
    ranges.push({ first, last });
    end = last;
  }
  return ranges;
}

/** Each slot, in order. */
export function* slotsOf(ranges: readonly SlotRange[]): Generator<number, void, undefined> {
  for (const { first, last } of ranges) for (let slot = first; slot <= last; slot++) yield slot;
}

/** Whether one of the ranges has the slot. */
export function hasSlot(ranges: readonly SlotRange[], slot: number): boolean {
  return ranges.some(({ first, last }) => first <= slot && slot <= last);
}

/** The ranges of a list of ascending slots. */
export function rangesIn(slots: readonly number[]): readonly SlotRange[] {
  const ranges: { first: number; last: number }[] = [];
  let range: { first: number; last: number } | undefined;
  for (const slot of slots) {
    if (range?.last === slot - 1) range.last = slot;
    else ranges.push((range = { first: slot, last: slot }));
  }
  return ranges;
}

/** The ranges of the slots for which `has` returns true. */
export function rangesOf(has: (slot: number) => boolean): readonly SlotRange[] {
  const ranges: SlotRange[] = [];
  let first = -1;
  for (let slot = 0; slot <= slotCount; slot++) {
    const isIn = slot < slotCount && has(slot);
    if (isIn && first < 0) first = slot;
    if (isIn || first < 0) continue;
    ranges.push({ first, last: slot - 1 });
    first = -1;
  }
  return ranges;
}

/** Whether some slot is in both. */
export function overlap(one: readonly SlotRange[], other: readonly SlotRange[]): boolean {
  return one.some((a) => other.some((b) => a.first <= b.last && b.first <= a.last));
}

/** How many slots the ranges have. */
export function countOfSlots(slots: readonly SlotRange[]): number {
  return slots.reduce((sum, { first, last }) => sum + last - first + 1, 0);
}

const tags = lazily((): Int32Array => {
  const bySlot = new Int32Array(slotCount).fill(-1);
  for (let tag = 0, left = slotCount; left > 0; tag++) {
    const slot = keySlot(String(tag));
    if (bySlot[slot] !== -1) continue;
    bySlot[slot] = tag;
    left--;
  }
  return bySlot;
});

/** A hash tag for the slot, without braces: the lowest number that hashes to it. */
export function tagOfSlot(slot: number): string {
  return String(tags()[slot]);
}

/** A key name that is in the slot, whatever prefixes are pinned. */
export function keyInSlot(slot: number): string {
  return `{${tagOfSlot(slot)}}`;
}
