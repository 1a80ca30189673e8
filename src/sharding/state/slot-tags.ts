// A hash tag for each slot: the lowest number that hashes to it.

import { keySlot } from "../../base/key-slot.ts";
import { lazily } from "../../base/lazily.ts";
import { slotCount } from "./slots.ts";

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

/** Without braces. */
export function tagOfSlot(slot: number): string {
  return String(tags()[slot]);
}

/** A key name that is in the slot, whatever prefixes are pinned. */
export function keyInSlot(slot: number): string {
  return `{${tagOfSlot(slot)}}`;
}
