// SORT with several shards: a pattern of BY or GET may only form keys in the slot of the key that is sorted, as in Redis Cluster.

import { keySlot } from "../../base/key-slot.ts";

/** A hash tag that is complete before the first character with a meaning in glob patterns. */
const fixedTag = /^[^*?[\\{]*\{[^*?[\\}]+\}/;
const globCharacter = /[*?[\\]/;

/** Whether all keys that `pattern` can form are in the slot of `key`. */
export function staysInSlotOf(key: string, pattern: string): boolean {
  return (fixedTag.test(pattern) || !globCharacter.test(pattern)) && keySlot(pattern) === keySlot(key);
}
