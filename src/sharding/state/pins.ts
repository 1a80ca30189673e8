// Pinned databases. Every key of a pinned database is in one slot: that of the key whose name is the database's number.

import type { ByteString } from "../../base/byte-range.ts";
import { keySlot } from "../../base/key-slot.ts";

/** Replicated, and the same in all shards that own slots. A change makes a new object. */
export interface Pins {
  /** Counts the changes of the pins in the whole cluster, so the higher epoch is the newer. */
  readonly epoch: number;
  /** Bit n is set if database n is pinned. Bit 0 never is. */
  readonly mask: number;
}

export const noPins: Pins = { epoch: 0, mask: 0 };

const maskBits = 16;
const pinMaskMax = 2 ** maskBits - 2;

/** A key name whose own slot is that of the pinned database. */
export function pinName(dbIndex: number): string {
  return String(dbIndex);
}

const slots = Uint16Array.from({ length: maskBits }, (_, dbIndex) => keySlot(pinName(dbIndex)));

/** `dbIndex` is in `[0, 16)`. */
export function isPinned({ mask }: Pins, dbIndex: number): boolean {
  return ((mask >>> dbIndex) & 1) === 1;
}

/** The slot that the database has while it is pinned. */
export function pinnedSlot(dbIndex: number): number {
  return slots[dbIndex]!;
}

/** The slot of a key in its database. */
export function slotOfKey(pins: Pins, dbIndex: number, key: ByteString): number {
  return isPinned(pins, dbIndex) ? pinnedSlot(dbIndex) : keySlot(key);
}

/** The pins after `dbIndex` was pinned, or unpinned if it was pinned. */
export function toggled({ epoch, mask }: Pins, dbIndex: number): Pins {
  return { epoch: epoch + 1, mask: mask ^ (1 << dbIndex) };
}

/** As `epoch:mask`. */
export function formatPins({ epoch, mask }: Pins): string {
  return `${epoch}:${mask}`;
}

/** Null for a text that `formatPins` has not written. */
export function parsePins(text: string): Pins | null {
  const [, epoch, mask] = /^(\d{1,15}):(\d{1,5})$/.exec(text) ?? [];
  const pins = { epoch: Number(epoch), mask: Number(mask) };
  return pins.mask <= pinMaskMax && !isPinned(pins, 0) ? pins : null;
}
