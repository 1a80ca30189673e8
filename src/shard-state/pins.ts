// Pinned databases and prefixes. Every key of a pinned database is in one slot: that of the key whose name is the database's number. In the
// other databases, every key that begins with a pinned prefix is in the slot that was chosen when the prefix was pinned.

import { byteAt, type ByteString } from "../base/byte-range.ts";
import { keySlot } from "../base/key-slot.ts";
import { keyInSlot, slotCount } from "./slots.ts";

/** Replicated, and the same in all shards that own slots. A change makes a new object. */
export interface Pins {
  /** Counts the changes of the pins in the whole cluster, so the higher epoch is the newer. */
  readonly epoch: number;
  /** Bit n is set if database n is pinned. Bit 0 never is. */
  readonly mask: number;
  /** None begins with another, or with `{`. */
  readonly prefixes: readonly PinnedPrefix[];
}

export interface PinnedPrefix {
  readonly prefix: string;
  readonly slot: number;
}

export const noPins: Pins = { epoch: 0, mask: 0, prefixes: [] };

const maskBits = 16;
const pinMaskMax = 2 ** maskBits - 2;

/** A key name whose own slot is that of the pinned database. */
export function pinName(dbIndex: number): string {
  return String(dbIndex);
}

const slots = Uint16Array.from({ length: maskBits }, (_, dbIndex) => keySlot(pinName(dbIndex)));

/** Whether any key has another slot than in Redis Cluster. */
export function hasPins({ mask, prefixes }: Pins): boolean {
  return mask !== 0 || prefixes.length > 0;
}

/** `dbIndex` is in `[0, 16)`. */
export function isPinned({ mask }: Pins, dbIndex: number): boolean {
  return ((mask >>> dbIndex) & 1) === 1;
}

/** The slot that the database has while it is pinned. */
export function pinnedSlot(dbIndex: number): number {
  return slots[dbIndex]!;
}

/** The one of `prefixes` with which the key begins. O(prefixes). */
export function prefixOf<Pin extends PinnedPrefix>(
  prefixes: readonly Pin[],
  key: ByteString,
): Pin | undefined {
  for (let at = 0; at < prefixes.length; at++) if (beginsWith(key, prefixes[at]!.prefix)) return prefixes[at];
  return undefined;
}

function beginsWith(key: ByteString, prefix: string): boolean {
  if (key.length < prefix.length) return false;
  for (let at = 0; at < prefix.length; at++) if (byteAt(key, at) !== prefix.charCodeAt(at)) return false;
  return true;
}

/** For keys of which only the beginning is known: the prefix of all of them, "some" if only some may have one, or undefined. */
export function prefixOfKeysFrom({ prefixes }: Pins, beginning: string): PinnedPrefix | "some" | undefined {
  const hasSome = prefixes.some(({ prefix }) => prefix.startsWith(beginning));
  return prefixOf(prefixes, beginning) ?? (hasSome ? "some" : undefined);
}

/** A key name that stands for the pin of the key, and whose own slot is the pin's; null if the key is not pinned. */
export function pinOfKey(pins: Pins, dbIndex: number, key: string): string | null {
  if (isPinned(pins, dbIndex)) return pinName(dbIndex);
  const pin = prefixOf(pins.prefixes, key);
  return pin === undefined ? null : keyInSlot(pin.slot);
}

/** The slot of a key in a database that is not pinned. */
export function slotOfName({ prefixes }: Pick<Pins, "prefixes">, key: ByteString): number {
  return prefixes.length === 0 ? keySlot(key) : (prefixOf(prefixes, key)?.slot ?? keySlot(key));
}

/** The slot of a key in its database. */
export function slotOfKey(pins: Pins, dbIndex: number, key: ByteString): number {
  return isPinned(pins, dbIndex) ? pinnedSlot(dbIndex) : slotOfName(pins, key);
}

/** The pins after `dbIndex` was pinned, or unpinned if it was pinned. */
export function toggled({ epoch, mask, prefixes }: Pins, dbIndex: number): Pins {
  return { epoch: epoch + 1, mask: mask ^ (1 << dbIndex), prefixes };
}

/** The pins after `prefix` was pinned to `slot`, or unpinned with null. The same object if that changes nothing. */
export function withPrefix(pins: Pins, prefix: string, slot: number | null): Pins {
  const others = pins.prefixes.filter((pin) => pin.prefix !== prefix);
  if (others.length < pins.prefixes.length === (slot !== null)) return pins;
  const prefixes = slot === null ? others : [...others, { prefix, slot }];
  return { epoch: pins.epoch + 1, mask: pins.mask, prefixes };
}

/** As `epoch:mask`, followed by `:prefix=slot` for each prefix, in hexadecimal. */
export function formatPins({ epoch, mask, prefixes }: Pins): string {
  const texts = prefixes.map(
    ({ prefix, slot }) => `${Buffer.from(prefix, "latin1").toString("hex")}=${slot}`,
  );
  return [epoch, mask, ...texts].join(":");
}

/** Null for a text that `formatPins` has not written. */
export function parsePins(text: string): Pins | null {
  const [, epoch, mask, rest = ""] = /^(\d{1,15}):(\d{1,5})((?::[0-9a-f]{2,}=\d{1,5})*)$/.exec(text) ?? [];
  const prefixes = Array.from(rest.matchAll(/(\w+)=(\d+)/g), ([, hex, slot]) => ({
    prefix: Buffer.from(hex!, "hex").toString("latin1"),
    slot: Number(slot),
  }));
  const pins = { epoch: Number(epoch), mask: Number(mask), prefixes };
  const hasSlots = prefixes.every(({ slot }) => slot < slotCount);
  return pins.mask <= pinMaskMax && !isPinned(pins, 0) && hasSlots ? pins : null;
}
