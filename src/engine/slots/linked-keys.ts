// Keys that a command uses because the value of one of its keys names them (`CollectionRecord.links`), such as the destination of a
// compaction rule. A link counts only while both values name each other, so deleting a key changes no other. On several shards linked keys
// share a slot, a transaction that locks one locks the others too, and they travel when a gathered transaction needs them.

import { BudgetError, CommandError } from "../../base/budget.ts";
import type { KeyEntry } from "../../keyspace/key-entry.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import { crossShardErrors } from "../../resp/cross-shard-errors.ts";
import { slotOfKey } from "../../shard-state/pins.ts";
import type { Collection } from "../../values/collections/collection.ts";
import { collectionTypes } from "../../values/table.ts";
import type { DataContext } from "../context.ts";
import { idOfKey, lockedKeyOf } from "./footprint.ts";
import { foundCalls } from "./named-keys.ts";
import { hasOtherShards } from "./ownership.ts";
import type { NamedKey } from "./text-lists.ts";

/** The keys that the value of `entry` names, whether or not they name it in turn. It reads no value of a type without links. */
export function linksOf(entry: KeyEntry | undefined): readonly string[] {
  const type = entry?.type ?? "string";
  return type === "string" || entry!.isLost
    ? []
    : (collectionTypes[type].links?.of(entry!.value as Collection) ?? []);
}

/** `keys`, the keys that their values name, and those that these name in turn: renaming one of the last changes a value in between. */
export function withLinkedKeys(keyspace: Keyspace, keys: readonly NamedKey[]): readonly NamedKey[] {
  const linked = keysNamedBy(keyspace, keys);
  return linked.length === 0 ? keys : [...keys, ...linked, ...keysNamedBy(keyspace, linked)];
}

/** Each once. */
function keysNamedBy(keyspace: Keyspace, keys: readonly NamedKey[]): readonly NamedKey[] {
  const named = new Map<string, NamedKey>();
  for (const { dbIndex, key } of keys) {
    for (const link of linksOf(keyspace.db(dbIndex).peek(key))) {
      const linked = { dbIndex, key: link };
      named.set(idOfKey(linked), linked);
    }
  }
  return [...named.values()];
}

/** The entry of `link`, which the value of `key` names; undefined if there is none, and null if it is on another shard. */
export function reachLink(context: DataContext, key: string, link: string): KeyEntry | undefined | null {
  const entry = reachAny(context, key, link);
  // A lost value names no key.
  return entry?.isLost === true ? undefined : entry;
}

function reachAny(context: DataContext, key: string, link: string): KeyEntry | undefined | null {
  const { attempts, db, dbIndex, keyspace, part } = context;
  const { pins, shard } = keyspace;
  if (part?.isReplay === true) return undefined;
  if (shard === null) return db.peek(link);
  attempts.reach(link);
  if (context.spansShards) return attempts.isStopped ? null : db.peek(link);
  const slot = slotOfKey(pins, dbIndex, link);
  const isBeside = (part?.refusalOf ?? null) === null && slot === slotOfKey(pins, dbIndex, key);
  return isBeside || shard.standingOf(slot) === "served" ? db.peek(link) : null;
}

/** As `reachLink`, and throws BudgetError for a key on another shard. */
export function requireLink(context: DataContext, key: string, link: string): KeyEntry | undefined {
  const entry = reachLink(context, key, link);
  if (entry === null) throw new BudgetError(crossShardErrors.linkOnOtherShard(link));
  return entry;
}

/** As `requireLink`, for a key that the value does not name yet, so that it is not locked together with `key`. */
export function requireNewLink(context: DataContext, key: string, link: string): KeyEntry | undefined {
  const { commands, dbIndex, keyspace, part } = context;
  const entry = requireLink(context, key, link);
  if (keyspace.shard === null || part !== null) return entry;
  const [call] = foundCalls(commands, [{ dbIndex, args: ["del", link] }]);
  if (lockedKeyOf(keyspace, call!) !== null) throw new BudgetError(crossShardErrors.keysLocked);
  return entry;
}

/** Whether two keys may be linked: a slot migration must never separate them. */
export function mayBeLinked({ dbIndex, keyspace }: DataContext, key: string, other: string): boolean {
  const { pins } = keyspace;
  return !hasOtherShards(keyspace) || slotOfKey(pins, dbIndex, key) === slotOfKey(pins, dbIndex, other);
}

/** To be called before the key of `entry` is renamed: the linked values get its new name. Throws BudgetError before any change. */
export function renameLinks(context: DataContext, entry: KeyEntry, name: string): void {
  const { db } = context;
  const { key, type } = entry;
  const all = linksOf(entry);
  if (all.length === 0 || type === "string") return;
  const live = all.filter(
    (link) => link !== key && link !== name && linksOf(requireLink(context, key, link)).includes(key),
  );
  if (!live.every((link) => mayBeLinked(context, name, link)))
    throw new CommandError(crossShardErrors.linksNeedOneSlot);
  const links = collectionTypes[type].links!;
  for (const link of new Set(all).difference(new Set(live)))
    links.replace(entry.value as Collection, link, null);
  for (const link of live) {
    const linked = db.find(link)!;
    links.replace(linked.value as Collection, key, name);
    db.changed(linked, "");
  }
}
