// The one place where commands come from a key to a value of their type, say WRONGTYPE if it holds something else, and give
// back what they have changed. Deadlines, versions and keys that vanish with their last element are the database's affair, so
// no family has code for them.

import type { ByteString } from "../base/byte-range.ts";
import type { Collection } from "../values/collections/collection.ts";
import type { Database } from "../keyspace/database.ts";
import type { KeyEntry } from "../keyspace/key-entry.ts";
import { errors } from "../resp/errors.ts";
import type { DataContext } from "../engine/context.ts";
import type { Packable, PackableClass } from "../values/collections/packed-collection.ts";

export type TypedEntry<Value> = KeyEntry & { readonly value: Value };

/** One of the classes in keyspace/collections. */
type CollectionClass<Value extends Collection> = new (...args: never[]) => Value;

/**
 * For a command that changes the key: its entry; undefined without the key; null after WRONGTYPE was answered, when the
 * command must stop.
 */
export function findCollection<Value extends Collection>(
  context: DataContext,
  key: ByteString,
  type: CollectionClass<Value>,
): TypedEntry<Value> | undefined | null {
  return typedOrWrongType(context, context.db.find(key), type);
}

/** As {@link findCollection}, for a command that answers what the key holds: counts as a hit or a miss. */
export function readCollection<Value extends Collection>(
  context: DataContext,
  key: ByteString,
  type: CollectionClass<Value>,
): TypedEntry<Value> | undefined | null {
  return typedOrWrongType(context, context.db.read(key), type);
}

/** The value of `entry`, or without one an empty collection that is valid until the command ends, unless it is stored. */
export function valueOrNew<Value extends Packable>(
  { keyspace }: DataContext,
  entry: TypedEntry<Value> | undefined,
  type: PackableClass<Value>,
): Value {
  return entry === undefined ? keyspace.openCollections.create(type) : entry.value;
}

/**
 * To be called after `value` was changed, and only then: `entry` is what was found, or undefined for a value that is new.
 * Without elements the key is removed, or not created.
 */
export function keepCollection(
  { db }: DataContext,
  key: ByteString,
  entry: KeyEntry | undefined,
  value: Collection,
): void {
  if (entry !== undefined) db.changed(entry);
  else if (!value.isSpent) db.set(key, value);
}

/** As {@link keepCollection} for a value that has elements, where notifications call the change `event` and not as usual. */
export function keepCollectionAs(
  event: string,
  db: Database,
  key: ByteString,
  { entry, value }: { readonly entry: KeyEntry | undefined; readonly value: Collection },
): void {
  if (entry !== undefined) db.changed(entry, event);
  else db.set(key, value, event);
}

/** Puts `value` in the place of whatever `key` held, or removes the key when it is empty; answers its size. */
export function storeCollection({ db, reply }: DataContext, key: string, value: Collection): void {
  if (value.isSpent) db.remove(key);
  else db.set(key, value);
  reply.integer(value.size);
}

/** Whether the key holds a value of this type. */
export function holds<Value extends Collection>(
  entry: KeyEntry,
  type: CollectionClass<Value>,
): entry is TypedEntry<Value> {
  return entry.object instanceof type;
}

function typedOrWrongType<Value extends Collection>(
  context: DataContext,
  entry: KeyEntry | undefined,
  type: CollectionClass<Value>,
): TypedEntry<Value> | undefined | null {
  if (entry === undefined || holds(entry, type)) return entry;
  context.reply.error(errors.wrongType);
  return null;
}

/** As {@link findCollection}, for the first of `keys` that exists. */
export function findFirstCollection<Value extends Collection>(
  context: DataContext,
  keys: readonly string[],
  type: CollectionClass<Value>,
): TypedEntry<Value> | undefined | null {
  for (const key of keys) {
    const entry = findCollection(context, key, type);
    if (entry !== undefined) return entry;
  }
  return undefined;
}
