// Giving a value another name or another database: RENAME, RENAMENX, COPY, MOVE. The deadline goes along.

import { copyOfValue } from "../../keyspace/value-copy.ts";
import { parseSafeInteger } from "../../base/numbers/parse-integer.ts";
import { onlyDatabase } from "../../engine/permissions/databases.ts";
import { databaseCount } from "../../keyspace/database-count.ts";
import type { Database } from "../../keyspace/database.ts";
import type { KeyEntry } from "../../keyspace/key-entry.ts";
import { JsonValue } from "../../values/json/json-value.ts";
import { collectionTypes, valueTypes } from "../../values/table.ts";
import { forkOf, isString, type Value } from "../../values/value.ts";
import { errors } from "../../resp/errors.ts";
import { type Command, dataCommand } from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import { databasesAt, readDatabaseIndex } from "../database-index.ts";
import { copiesValue, renamesKey } from "../costs/values.ts";
import { commandFamily } from "../family.ts";
import { renameLinks } from "../../engine/slots/linked-keys.ts";

const renamings = commandFamily(
  {
    since: "1.0.0",
    group: "generic",
    complexity: "O(log N) with N keys in the database",
    effects: "as-called",
    work: renamesKey,
    syntax: "key newkey:key",
    stores: "move",
  },
  [
    {
      name: "rename",
      summary: "Gives a key another name, in place of the key that had it.",
      flags: ["write"],
      keys: ["RW access delete", "OW update"],
      run(context, args) {
        const { db, reply } = context;
        const entry = db.find(args[1] ?? "");
        const name = args[2] ?? "";
        if (entry === undefined) return reply.error(errors.noSuchKey);
        if (entry.key !== name) rename(context, entry, name);
        reply.ok();
      },
    },
    {
      name: "renamenx",
      summary: "Gives a key another name unless there is a key of that name.",
      history: [["3.2.0", "Answers 0 instead of an error when both names are the same."]],
      flags: ["write", "fast"],
      keys: ["RW access delete", "OW insert"],
      run(context, args) {
        const { db, reply } = context;
        const entry = db.find(args[1] ?? "");
        const name = args[2] ?? "";
        if (entry === undefined) return reply.error(errors.noSuchKey);
        if (db.find(name) !== undefined) return reply.integer(0);
        rename(context, entry, name);
        reply.integer(1);
      },
    },
  ],
);

const copy = dataCommand({
  name: "copy",
  summary: "Copies the value and the TTL of a key to another name or database.",
  since: "6.2.0",
  group: "generic",
  complexity: "O(N) with N bytes of the value",
  flags: ["write", "denyoom"],
  effects(context, args) {
    const type = context.db.peek(args[1]!, true)?.type ?? "string";
    if (valueTypes[type].module?.lacksCopy === true) context.effects.addResults();
    else context.effects.addAsCalled(context, args);
  },
  work: copiesValue,
  keys: ["RO access", "OW update"],
  syntax: "source:key destination:key [DB destination-db:int] [REPLACE]",
  stores: "copy",
  databases(args, dbIndex) {
    const indexes = [dbIndex];
    for (let at = 3; at < args.length; at++) {
      const word = args[at]!.toLowerCase();
      if (word === "db") indexes.push(databaseIn(args[++at], dbIndex));
      else if (word !== "replace") break;
    }
    return indexes.flatMap(onlyDatabase);
  },
  keysInDatabases(args, dbIndex) {
    const option = args.findLastIndex((arg, at) => at > 2 && arg.toLowerCase() === "db");
    return [
      { dbIndex, key: args[1]! },
      { dbIndex: option < 0 ? dbIndex : databaseIn(args[option + 1], dbIndex), key: args[2]! },
    ];
  },
  run(context, args) {
    const { db, reply } = context;
    const options = readCopyOptions(context, args);
    if (typeof options === "string") return reply.error(options);
    const name = args[2] ?? "";
    if (options.target === db && args[1] === name) return reply.error(errors.sameObject);
    const entry = db.read(args[1] ?? "");
    if (entry === undefined) return reply.integer(0);
    if (options.target.find(name) !== undefined && !options.replace) return reply.integer(0);
    const value = copyFor(context, entry.value);
    if (!isString(value)) collectionTypes[value.type].links?.clear(value);
    const oldType = db.details.oldTypeOf(options.target, name);
    store(options.target, name, value, entry);
    options.target.notice(name, "copy_to");
    db.details.overwritten(options.target, name, oldType, entry.type);
    reply.integer(1);
  },
});

const move = dataCommand({
  name: "move",
  summary: "Moves a key to another database unless that has a key of its name.",
  since: "1.0.0",
  group: "generic",
  complexity: "O(log N) with N keys in the database",
  flags: ["write", "fast"],
  effects: "as-called",
  work: renamesKey,
  targetDatabase: (args) => Number(args[2]),
  keys: ["RW access update"],
  syntax: "key db:int",
  stores: "move",
  databases: (args, dbIndex) => [...databasesAt(args, 2), ...onlyDatabase(dbIndex)],
  keysInDatabases: ([, key = "", index], dbIndex) => [
    { dbIndex, key },
    { dbIndex: databaseIn(index, dbIndex), key },
  ],
  run(context, args) {
    const { db, reply } = context;
    const target = readDatabase(context, args[2] ?? "");
    if (typeof target === "string") return reply.error(target);
    if (target === db) return reply.error(errors.sameObject);
    const entry = db.find(args[1] ?? "");
    if (entry === undefined || target.find(entry.key) !== undefined) return reply.integer(0);
    moveEntry(entry, { from: db, to: target, name: entry.key, event: "move" });
    reply.integer(1);
  },
});

function databaseIn(text: string | undefined, otherwise: number): number {
  const index = parseSafeInteger(text ?? "");
  return index !== null && index >= 0 && index < databaseCount ? index : otherwise;
}

export const relocationCommands: readonly Command[] = [...renamings, copy, move];

interface Relocation {
  readonly from: Database;
  readonly to: Database;
  readonly name: string;
  /** Notifications tell of `<event>_from` and `<event>_to`. */
  readonly event: "rename" | "move";
}

function rename(context: DataContext, entry: KeyEntry, name: string): void {
  const addedBytes = name.length - entry.key.length;
  if (addedBytes > 0 && context.db.peek(name, true) === undefined) context.budget.grow(addedBytes);
  renameLinks(context, entry, name);
  moveEntry(entry, { from: context.db, to: context.db, name, event: "rename" });
}

function moveEntry(entry: KeyEntry, { from, to, name, event }: Relocation): void {
  const { type } = entry;
  const oldType = to.details.oldTypeOf(to, name);
  from.release(entry);
  from.moved(entry, to, store(to, name, entry.value, entry));
  from.remove(entry.key, `${event}_from`);
  to.notice(name, `${event}_to`);
  to.details.overwritten(to, name, oldType, type);
}

function copyFor({ budget, keyspace, room }: DataContext, source: Value): Value {
  if (source instanceof JsonValue) return source.copy(budget);
  if (!keyspace.rules.undoesOperations) return forkOf(source);
  return copyOfValue(source, budget, (bytes) => room.residentOf(bytes));
}

/** Puts `value` under `name`, with the deadline and the encoding of `like`; the caller says what notifications call that. */
function store(database: Database, name: string, value: Value, like: KeyEntry): KeyEntry {
  const stored = database.setAnew(name, value, "");
  stored.rawEncoded = like.rawEncoded;
  if (like.expireAtMs !== 0) database.setExpiry(stored, like.expireAtMs, "");
  return stored;
}

interface CopyOptions {
  target: Database;
  replace: boolean;
}

/** The options after the names; or the text of the error to answer. */
function readCopyOptions(context: DataContext, args: readonly string[]): CopyOptions | string {
  const options: CopyOptions = { target: context.db, replace: false };
  for (let at = 3; at < args.length; at++) {
    const word = args[at]?.toLowerCase();
    if (word === "replace") {
      options.replace = true;
    } else if (word === "db" && at + 1 < args.length) {
      at += 1;
      const target = readDatabase(context, args[at] ?? "");
      if (typeof target === "string") return target;
      options.target = target;
    } else {
      return errors.syntax;
    }
  }
  return options;
}

/** The database of that number; or the text of the error to answer. */
function readDatabase(context: DataContext, text: string): Database | string {
  const index = readDatabaseIndex(text);
  return typeof index === "string" ? index : context.keyspace.db(index);
}
