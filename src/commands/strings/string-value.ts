// The one place where string commands come from a key to its string, say WRONGTYPE if it holds something else, and give back
// the bytes that they have changed.

import type { ByteString } from "../../base/byte-range.ts";
import { errors } from "../../resp/errors.ts";
import type { KeyEntry } from "../../keyspace/key-entry.ts";
import type { Reply } from "../../resp/reply.ts";
import { FreshPages } from "../../values/pages/fresh-pages.ts";
import { pagedBytesMin } from "../../values/pages/page-sizes.ts";
import { editedValue, zeroBytesAt } from "../../values/string/string-bytes.ts";
import { StringBuffer } from "../../values/string/string-buffer.ts";
import { lengthOf, sliceOf, type StoredString, type StringValue } from "../../values/string/string-value.ts";
import { isString } from "../../values/value.ts";
import type { DataContext } from "../../engine/context.ts";
import { requireUnlessSmall } from "../../values/working-memory.ts";
import { answerPieces, longBulkBytesMin } from "../long-bulk.ts";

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

/** Answers the string of `entry`. */
export function answerString(reply: Reply, entry: StringEntry): void {
  const isLong = entry.isText && entry.stringLength >= longBulkBytesMin && entry.cold?.hasPages !== false;
  const buffer = !isLong ? null : entry.isCold ? entry.value : entry.object;
  if (buffer instanceof StringBuffer) answerPart(reply, buffer, 0, buffer.length);
  else entry.writeString(reply);
}

/** Answers the bytes `[from, to)` of a string, as far as it has them. */
export function answerPart(reply: Reply, value: StringValue, from: number, to: number): void {
  const end = Math.min(to, lengthOf(value));
  if (typeof value !== "object" || end - from < longBulkBytesMin) reply.bulk(sliceOf(value, from, to));
  else answerPieces(reply, end - from, value.pieces(from, end));
}

/**
 * To be called before the bytes at `offsets` are changed in place, in a string that will have at least `length` bytes. The first such change
 * copies a string into pages. Throws BudgetError.
 */
export function announceEdit(
  { budget, db }: DataContext,
  entry: StringEntry | undefined,
  length: number,
  offsets: readonly number[],
): void {
  const oldLength = entry?.stringLength ?? 0;
  if (Math.max(length, oldLength) < pagedBytesMin) return;
  const value = entry?.value ?? "";
  if (entry?.rawEncoded === false) {
    requireUnlessSmall(budget, oldLength);
    // A savepoint still holds the string.
    db.willChange(entry, oldLength);
  }
  const row = { zeroBytesAt: (offset: number): number => zeroBytesAt(value, offset) };
  const fresh = new FreshPages(budget);
  for (const offset of offsets) fresh.announce(row, offset);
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
