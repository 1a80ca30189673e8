// SORT with several shards: a pattern of BY or GET may only form keys in the slot of the key that is sorted, as in Redis Cluster.

import { type Pins, prefixOfKeysFrom, slotOfName } from "../../sharding/state/pins.ts";

/** A hash tag that is complete before the first character with a meaning in glob patterns. */
const fixedTag = /^[^*?[\\{]*\{[^*?[\\}]+\}/;
const globCharacter = /[*?[\\]/;

/** Whether all keys that `pattern` can form are in the slot of `key`. */
export function staysInSlotOf(pins: Pins, key: string, pattern: string): boolean {
  const pin = prefixOfKeysFrom(pins, pattern.split("*", 1)[0]!);
  if (pin !== undefined && pattern.includes("*")) return pin !== "some" && pin.slot === slotOfName(pins, key);
  return (
    (fixedTag.test(pattern) || !globCharacter.test(pattern)) &&
    slotOfName(pins, pattern) === slotOfName(pins, key)
  );
}
