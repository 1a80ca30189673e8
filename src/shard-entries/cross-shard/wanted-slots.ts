// The slots that a coordinator asks a shard to read. Which keys are in a slot depends on the pins, so the request has a hash of the
// coordinator's pins, and a shard with other pins reads none of the slots. The coordinator then asks again.

import type { Keyspace } from "../../keyspace/keyspace.ts";
import { formatPins, type Pins } from "../../shard-state/pins.ts";
import { formatSlots, parseSlots, type SlotRange } from "../../shard-state/slots.ts";

export interface WantedSlots {
  readonly slots: readonly SlotRange[];
  /** Null if the pins do not matter. */
  readonly pins: Pins | null;
}

/** What versions before 0.16 send in the place of the hash. They ignore that argument. */
const anyPins = "0";

/** The first two arguments of the request. */
export function wantedSlotsArgs({ slots, pins }: WantedSlots): readonly [string, string] {
  return [pins === null ? anyPins : hashOf(pins), formatSlots(slots)];
}

/** The slots to read on this shard; null if the arguments are malformed. */
export function wantedSlotsIn({ pins }: Keyspace, hash: string, slots: string): readonly SlotRange[] | null {
  return hash === anyPins || hash === hashOf(pins) ? parseSlots(slots) : [];
}

function hashOf(pins: Pins): string {
  return `pins:${Bun.hash.crc32(formatPins({ ...pins, epoch: 0 }))}`;
}
