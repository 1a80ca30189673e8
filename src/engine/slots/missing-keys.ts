// A key that a call within a script or transaction names and cannot use here, and the errors that say so.

import type { Keyspace } from "../../keyspace/keyspace.ts";
import { crossShardErrors } from "../../resp/cross-shard-errors.ts";
import { shardErrors } from "../../resp/shard-errors.ts";
import { prefixOfKeysFrom } from "../../shard-state/pins.ts";
import type { NamedKey } from "./text-lists.ts";

export interface MissingKey extends NamedKey {
  /** "not-declared": the values of the declared keys have travelled here, and no other key is locked for the call. */
  readonly reason: "other-shard" | "not-declared" | "locked";
}

/** The longest prefix that can be pinned. Changing it needs a feature level. */
export const prefixBytesMax = 256;
/** A script is not run again for a longer key. */
const restartKeyBytesMax = 4096;

/** Counts the call for its prefix, and returns its error reply. `declared` are the keys of the command that has made it. */
export function refuseForKey(
  keyspace: Keyspace,
  { key, reason }: MissingKey,
  declared: Iterable<string>,
): string {
  if (reason === "locked") return crossShardErrors.keyLocked(key);
  if (!keyspace.rules.spansSlots && reason === "other-shard") return shardErrors.keyOfOtherShard;
  const prefix = prefixToPin(keyspace, [key, ...declared]);
  keyspace.counters.prefixes.record(prefix, "undeclared", keyspace.clockMs);
  return reason === "other-shard"
    ? crossShardErrors.keyOfOtherShard(key, prefix)
    : crossShardErrors.keyNotDeclared(key, prefix);
}

/** The reply of a script that has changed nothing and ends at this key; null if the script continues. */
export function errorOfUnexecutedScript(
  keyspace: Keyspace,
  { dbIndex, key, reason }: MissingKey,
  declared: Iterable<string>,
): string | null {
  if (reason === "locked") return crossShardErrors.keysLocked;
  if (key.length > restartKeyBytesMax) return null;
  return crossShardErrors.scriptNeedsKey(key, dbIndex, prefixToPin(keyspace, [key, ...declared]));
}

/** The prefix that all the keys have, up to its first colon, if it can be pinned; else null. One key alone needs a colon. */
export function prefixToPin(
  { pins, rules }: Pick<Keyspace, "pins" | "rules">,
  keys: readonly string[],
): string | null {
  const [first = "", ...others] = new Set(keys);
  const colonEnd = first.indexOf(":") + 1;
  let prefix = first.slice(0, colonEnd > 0 || others.length === 0 ? colonEnd : prefixBytesMax);
  if (prefix.length > prefixBytesMax) return null;
  for (const key of others) while (!key.startsWith(prefix)) prefix = prefix.slice(0, -1);
  // Names that only begin with the same few letters have nothing to do with each other.
  const isValid = (prefix.endsWith(":") || prefix.length >= 4) && !prefix.startsWith("{");
  return rules.pinsPrefixes && isValid && prefixOfKeysFrom(pins, prefix) === undefined ? prefix : null;
}
