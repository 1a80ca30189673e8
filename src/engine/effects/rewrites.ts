// Effects that several families of commands share.

import { libraryPayload } from "../../rdb/function-payload.ts";
import { HashValue } from "../../values/hash/hash-value.ts";
import type { DataContext } from "../context.ts";
import { type Args, int64Text } from "../../values/command-text.ts";
import { fieldCommands, fieldExpiryCommand } from "../../values/hash/rebuilding.ts";

/** Adds commands on the selected database. */
export function addAll({ effects, dbIndex }: DataContext, commands: Iterable<Args>): void {
  for (const args of commands) effects.add(dbIndex, args);
}

/** The `effects` of a command that changes only the TTL of its first argument. */
export function addExpiry({ effects, db }: DataContext, [, key = ""]: Args): void {
  const entry = db.peek(key, true);
  if (entry === undefined) effects.add(db.index, ["DEL", key]);
  else if (entry.expireAtMs === 0) effects.add(db.index, ["PERSIST", key]);
  else effects.add(db.index, ["PEXPIREAT", key, int64Text(entry.expireAtMs)]);
}

/** After these fields of the hash at `key` were written. */
export function addFields(context: DataContext, key: string, fields: Args): void {
  const hash = context.db.peek(key)?.object;
  addAll(context, fieldCommands(key, hash instanceof HashValue ? hash : undefined, fields));
}

/** After these fields, at least one, were given an expiry time, which may have passed. */
export function addFieldExpiry(context: DataContext, key: string, expiryMs: number, fields: Args): void {
  const hasPassed = expiryMs <= context.keyspace.dueMs;
  const args = hasPassed ? ["HDEL", key, ...fields] : fieldExpiryCommand(key, expiryMs, fields);
  context.effects.add(context.dbIndex, args);
}

/** After several function libraries may have changed. One by one, a function that moves to another library could be refused. */
export function addAllLibraries({ effects, keyspace, dbIndex }: DataContext): void {
  if (!effects.isOn) return;
  const sources = [...keyspace.definitions.entries("library")].map(([, source]) => source);
  effects.add(dbIndex, ["FUNCTION", "RESTORE", libraryPayload(sources), "FLUSH"]);
}
