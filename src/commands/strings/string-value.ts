// The one place where string commands come from a key to its string, say WRONGTYPE if it holds something else, and give back
// the bytes that they have changed.

import type { ByteString } from "../../base/byte-range.ts";
import { errors } from "../../resp/errors.ts";
import type { KeyEntry } from "../../keyspace/key-entry.ts";
import { editedValue } from "../../values/string/string-bytes.ts";
import type { StringBuffer } from "../../values/string/string-buffer.ts";
import type { StoredString, StringValue } from "../../values/string/string-value.ts";
import { isString } from "../../values/value.ts";
import type { DataContext } from "../../engine/context.ts";

export type StringEntry = KeyEntry & { readonly value: StringValue };

/**
 * For a command that changes the key: its entry; undefined without the key; null after WRONGTYPE was answered, when the
 * command must stop.
 */
export function findString(context: DataContext, key: ByteString): StringEntry | undefined | null {
  return stringOrWrongType(context, context.db.find(key));
}

/** As {@link findString}, for a command that answers what the key holds: counts as a hit or a miss. */
export function readString(context: DataContext, key: ByteString): StringEntry | undefined | null {
  return stringOrWrongType(context, context.db.read(key));
}

/**
 * To be called after the bytes of a string were changed in place, or a string was made of them: `entry` is what was found, or
 * undefined for a new key. Redis has such strings as `raw`.
 */
export function keepBytes(
  { db }: DataContext,
  key: string,
  entry: StringEntry | undefined,
  bytes: StringBuffer,
): void {
  const value = editedValue(bytes);
  if (entry === undefined) {
    db.set(key, value).rawEncoded = true;
    return;
  }
  if (entry.value === value) db.changed(entry);
  else db.replaceValue(entry, value);
  entry.rawEncoded = true;
}

function stringOrWrongType(
  context: DataContext,
  entry: KeyEntry | undefined,
): StringEntry | undefined | null {
  if (entry === undefined || isStringEntry(entry)) return entry;
  context.reply.error(errors.wrongType);
  return null;
}

/** Whether the key holds a string; for commands that do not answer WRONGTYPE if it does not (MGET, LCS). */
export function isStringEntry(entry: KeyEntry): entry is StringEntry {
  const { object } = entry;
  return object === null || isString(object);
}

/** With an `expiry` of 0 the key keeps its own. */
export function storeWithExpiry(
  { db, keyspace }: DataContext,
  found: StringEntry | undefined,
  { name, value, event }: { readonly name: string; readonly value: StoredString; readonly event: string },
  expiry: number | "persist",
): void {
  if (expiry !== "persist" && expiry !== 0 && expiry <= keyspace.dueMs) {
    db.remove(name);
    return;
  }
  if (found !== undefined) db.replaceValue(found, value, event);
  const entry = found ?? db.set(name, value, event);
  if (expiry === "persist") db.clearExpiry(entry);
  else if (expiry !== 0) db.setExpiry(entry, expiry);
}
