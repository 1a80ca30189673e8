// Values on their way between the shards of a transaction, in the encoding of slot migrations.

import { crossShardLevel } from "../../base/version.ts";
import { prefixToPin } from "../../engine/slots/missing-keys.ts";
import { type FoundCall, namedKeysOf } from "../../engine/slots/named-keys.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import { crossShardErrors } from "../../resp/cross-shard-errors.ts";
import { valueTypes } from "../../values/table.ts";
import type { TypeRecord } from "../../values/value-type.ts";
import { ArrivedKeys, pieceKeysMax, pieceOf } from "../key-copies.ts";
import type { KeyExpiry, Pieces } from "./messages.ts";
import type { NamedKey } from "../../engine/slots/text-lists.ts";

/** The most that a transaction sends to its home, and from there. Changing it needs a feature level. */
const travelMegabytesMax = 16;
export const travelBytesMax = travelMegabytesMax * 1024 * 1024;

/** The error reply to calls whose values exceed that limit. `undeclared`, here and below, are the other keys that they use. */
export function tooLargeError(
  keyspace: Keyspace,
  calls: readonly FoundCall[],
  undeclared: readonly NamedKey[] = [],
): string {
  return crossShardErrors.valuesTooLarge(travelMegabytesMax, prefixOfCalls(keyspace, calls, undeclared));
}

/** The prefix whose pin would keep the values of these calls from travelling; null if there is none. */
export function prefixOfCalls(
  keyspace: Keyspace,
  calls: readonly FoundCall[],
  undeclared: readonly NamedKey[] = [],
): string | null {
  return prefixToPin(
    keyspace,
    [...calls.flatMap(namedKeysOf), ...undeclared].map(({ key }) => key),
  );
}

/** As MEMORY USAGE counts them. O(keys). */
export function sizeOfKeys(keyspace: Keyspace, keys: readonly NamedKey[]): number {
  return keys.reduce((sum, { dbIndex, key }) => sum + (keyspace.db(dbIndex).peek(key)?.recordBytes ?? 0), 0);
}

/** The types of the keys that exist. */
export function typesOfKeys(keyspace: Keyspace, keys: readonly NamedKey[]): readonly TypeRecord[] {
  return keys.flatMap(({ dbIndex, key }) => {
    const entry = keyspace.db(dbIndex).peek(key);
    return entry === undefined ? [] : [valueTypes[entry.type]];
  });
}

/** The error reply if a shard of this known feature level may lack one of the types: it would halt on an entry that brings such a value. */
export function refusalOfTypes(types: readonly TypeRecord[], shardLevel: number): string | null {
  const later = types.find(({ level }) => level > Math.max(shardLevel, crossShardLevel));
  return later === undefined ? null : crossShardErrors.typeRefused(later.noun ?? "value", later.level);
}

/** Encodes the keys that exist; `keys` has no duplicates. */
export function piecesOf(keyspace: Keyspace, keys: readonly NamedKey[]): Pieces {
  const existing = keys.filter(({ dbIndex, key }) => keyspace.db(dbIndex).peek(key) !== undefined);
  const pieces: (readonly string[])[] = [];
  for (let at = 0; at < existing.length;) {
    const { texts, count } = pieceOf(keyspace, existing.slice(at, at + pieceKeysMax));
    pieces.push(texts);
    at += count;
  }
  return pieces;
}

/** Creates or replaces the keys, or only the wanted ones. */
export function storePieces(keyspace: Keyspace, pieces: Pieces, isWanted?: (key: NamedKey) => boolean): void {
  if (pieces.length === 0) return;
  const keys = new ArrivedKeys();
  keys.follow(pieces);
  keys.moveTo(keyspace, isWanted);
}

/** Gives a key the expiry time that the home has given to its stub. */
export function storeExpiry(keyspace: Keyspace, { dbIndex, key, expireAtMs }: KeyExpiry): void {
  const database = keyspace.db(dbIndex);
  const entry = database.peek(key);
  if (entry === undefined) return;
  if (expireAtMs !== 0) return database.setExpiry(entry, expireAtMs);
  // The stub has changed even if it had no TTL before, so the transactions that watch the key must fail.
  if (entry.expireAtMs === 0) database.setExpiry(entry, Number.MAX_SAFE_INTEGER);
  database.clearExpiry(entry);
}

/** Removes a key that the home has removed. If it is missing here, the home has also created it, which is a change too. */
export function removeTravelled(keyspace: Keyspace, { dbIndex, key }: NamedKey): void {
  const database = keyspace.db(dbIndex);
  if (keyspace.rules.recordsRemovedKeys && database.peek(key) === undefined) database.set(key, "");
  database.remove(key);
}
