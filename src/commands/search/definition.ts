// The commands that define indexes and aliases. They go through the log, and use replicated state only: never the contents of an index.

import { guaranteesLevel } from "../../base/version.ts";
import { errorFor } from "../../resp/errors.ts";
import type { Definitions } from "../../keyspace/definitions.ts";
import { searchErrors } from "../../resp/search-errors.ts";
import { Arguments } from "../../search/arguments.ts";
import { Document, hasType } from "../../search/document.ts";
import {
  dropDeletedKeysMax,
  dropVisitedKeysMax,
  nameBytesMax,
  notSupported,
  SearchError,
  SearchLimitError,
} from "../../search/limits.ts";
import { coversKey, definitionOf, type Schema, schemaOf } from "../../search/schema.ts";
import { slotOfKey } from "../../shard-state/pins.ts";
import type { DataCommand } from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import { type Change, definitionCommand } from "./definition-changes.ts";
import { checkChange, type DefinedIndex } from "./permissions.ts";
import { checkCount, checkFieldCount } from "./definition-limits.ts";
import { skippedVersionOf } from "../../search/skipped-keys.ts";
import { isOnlyShard } from "../../shard-state/sharded-cluster.ts";
import { databaseOf, givenName, indexBehind, resolveName, storedName } from "../../search/index-names.ts";

const create = definitionCommand({
  name: "ft.create",
  summary: "Creates an index on hashes or JSON documents.",
  since: "1.0.0",
  complexity: "O(K) with K fields. Each node then indexes the existing keys in the background.",
  flags: ["write", "denyoom", "noscript"],
  arity: -5,
  syntax: "index [option...] SCHEMA field...",
  namedIndexes: "new",
  changeOf(context, [, given = "", ...args]) {
    const { definitions, rules } = context.keyspace;
    const name = storedName(context.dbIndex, given);
    if (databaseOf(name) !== 0 && !rules.indexesAllDatabases)
      throw new SearchError(searchErrors.otherDatabase);
    if (indexBehind(definitions, name) !== undefined) throw new SearchError(searchErrors.exists);
    checkName(givenName(name));
    const definition = definitionOf(args, "[]", rules);
    const schema = schemaOf(definition)!;
    // The index's keys are deleted with it.
    checkChange(context, ["ft.create", given], { name, schema }, schema.idleSecondsMax !== null);
    if (schema.idleSecondsMax !== null && !isOnlyShard(context.keyspace.shard) && context.part === null)
      throw notSupported("TEMPORARY with several shards");
    checkCount(context.keyspace, "index");
    checkFieldCount(definitions, name, definition);
    return {
      texts: [{ kind: "index", name, text: definition }],
      skipsExisting: schema.flags.has("SKIPINITIALSCAN"),
    };
  },
});

const alter = definitionCommand({
  name: "ft.alter",
  summary: "Adds fields to an index.",
  since: "1.0.0",
  complexity: "O(K) with K fields. Each node then builds the index again in the background.",
  flags: ["write", "denyoom", "noscript"],
  arity: -6,
  syntax: "index SCHEMA ADD field...",
  changeOf(context, args) {
    const { definitions } = context.keyspace;
    const { name } = definedIndex(context, args, args[1]!);
    const words = new Arguments(args, 2);
    if (words.take("SKIPINITIALSCAN")) throw notSupported("SKIPINITIALSCAN in FT.ALTER");
    if (!words.take("SCHEMA") || !words.take("ADD")) throw words.unknown();
    const text = definitionOf(args.slice(4), definitions.get("index", name)!, context.keyspace.rules);
    checkFieldCount(definitions, name, text);
    return { texts: [{ kind: "index", name, text }] };
  },
});

const dropFacts = {
  since: "2.0.0",
  complexity: "O(1); deleting the documents too takes a pass over the keys of its database",
  flags: ["write", "noscript"],
  categories: ["dangerous"],
  effects: "result",
  event: "del",
} as const;

const dropIndex = definitionCommand({
  ...dropFacts,
  name: "ft.dropindex",
  summary: "Deletes an index and its aliases, and with DD its documents.",
  syntax: "index [delete-documents=DD]",
  changesUnnamedKeys: (args) => args[2]?.toLowerCase() === "dd",
  changeOf: (context, args) => dropChange(context, args, "DD"),
});

const drop = definitionCommand({
  ...dropFacts,
  name: "ft.drop",
  level: guaranteesLevel,
  summary: "Deletes an index and its aliases, and without KEEPDOCS its documents.",
  syntax: "index [keep-documents=KEEPDOCS]",
  changesUnnamedKeys: (args) => args[2]?.toLowerCase() !== "keepdocs",
  changeOf: (context, args) => dropChange(context, args, "KEEPDOCS"),
});

const aliasAdd = definitionCommand({
  name: "ft.aliasadd",
  summary: "Gives an index another name.",
  since: "1.0.0",
  flags: ["write", "denyoom", "noscript"],
  syntax: "alias index",
  namedIndexes: (args) => args.slice(2),
  changeOf: (context, args) => aliasChange(context, args, false),
});

const aliasUpdate = definitionCommand({
  name: "ft.aliasupdate",
  summary: "Gives an index another name, which another index may have had.",
  since: "1.0.0",
  flags: ["write", "denyoom", "noscript"],
  syntax: "alias index",
  namedIndexes: (args) => args.slice(1, 3),
  changeOf: (context, args) => aliasChange(context, args, true),
});

const aliasDelete = definitionCommand({
  name: "ft.aliasdel",
  summary: "Deletes an alias.",
  since: "1.0.0",
  flags: ["write", "noscript"],
  syntax: "alias",
  changeOf(context, [, given = ""]) {
    const { definitions } = context.keyspace;
    const name = nameOf(context, "alias", given);
    if (definitions.get("alias", name) === undefined) throw new SearchError(searchErrors.unknownAlias);
    if (isAlias(definitions, name))
      checkedIndex(context, ["ft.aliasdel", given], indexBehind(definitions, name), given);
    return { texts: [{ kind: "alias", name, text: null }] };
  },
});

export const searchDefinitionCommands: readonly DataCommand[] = [
  create,
  alter,
  dropIndex,
  drop,
  aliasAdd,
  aliasUpdate,
  aliasDelete,
];

/** By its name or an alias. Throws SearchError unless it exists and the caller may run `call` on it. */
export function definedIndex(context: DataContext, call: readonly string[], given: string): DefinedIndex {
  return checkedIndex(
    context,
    call,
    resolveName(context.keyspace.definitions, context.dbIndex, given),
    given,
  );
}

function checkedIndex(
  context: DataContext,
  call: readonly string[],
  name: string | undefined,
  given: string,
): DefinedIndex {
  const { definitions } = context.keyspace;
  const schema = name === undefined ? null : schemaOf(definitions.get("index", name)!);
  if (name === undefined || schema === null)
    throw new SearchError(
      call[0]!.toLowerCase() === "ft.dropindex"
        ? searchErrors.nothingToDrop
        : searchErrors.unknownIndex(given),
    );
  checkChange(context, call, { name, schema });
  return { name, schema };
}

/** `option` is the command's only one. */
function dropChange(context: DataContext, args: readonly string[], option: "DD" | "KEEPDOCS"): Change {
  const { definitions } = context.keyspace;
  const { name, schema } = definedIndex(context, args, args[1]!);
  if (args.length > 3) throw new SearchError(errorFor.wrongArity(args[0]!.toLowerCase()));
  const words = new Arguments(args, 2);
  const deletesDocuments = words.take(option) === (option === "DD");
  // redis-py sends an empty argument in the place of the option.
  if (!words.isAtEnd && args[2] !== "") throw words.unknown();
  const aliases = [...definitions.entries("alias")].filter(([, target]) => target === name);
  return {
    texts: [
      ...aliases.map(([each]) => ({ kind: "alias" as const, name: each, text: null })),
      ...(definitions.get("synonyms", name) === undefined
        ? []
        : [{ kind: "synonyms" as const, name, text: null }]),
      { kind: "index", name, text: null },
    ],
    deleted: {
      dbIndex: databaseOf(name),
      keys: deletesDocuments ? documentsToDelete(context, args, name, schema) : [],
    },
  };
}

/** This shard's keys that have the index's type and one of its prefixes, and pass its filter. Throws SearchError or BudgetError. */
function documentsToDelete(
  context: DataContext,
  call: readonly string[],
  name: string,
  schema: Schema,
): string[] {
  const dbIndex = databaseOf(name);
  const skippedVersion = skippedVersionOf(context.keyspace, name);
  const { budget } = context;
  const { pins, shard } = context.keyspace;
  const database = context.keyspace.db(dbIndex);
  const tooLarge = searchErrors.dropTooLarge(dropVisitedKeysMax, dropDeletedKeysMax);
  checkChange(context, call, { name, schema }, true);
  if (database.size > dropVisitedKeysMax) throw new SearchLimitError(tooLarge);
  const keys: string[] = [];
  for (const entry of database.listing.entries()) {
    if (!hasType(entry, schema.keyType) || !coversKey(schema, entry.key) || entry.version <= skippedVersion)
      continue;
    if (shard !== null && shard.standingOf(slotOfKey(pins, dbIndex, entry.key)) !== "served") continue;
    if (schema.filter?.accepts(entry.key, Document.of(entry, schema.keyType, budget)!, budget) === false)
      continue;
    if (keys.push(entry.key) > dropDeletedKeysMax) throw new SearchLimitError(tooLarge);
  }
  return keys;
}

/** An alias belongs to the database of its index. */
function aliasChange(context: DataContext, args: readonly string[], mayReplace: boolean): Change {
  const [, given = "", givenTarget = ""] = args;
  const { definitions } = context.keyspace;
  const target = nameOf(context, "index", givenTarget);
  const name = storedName(databaseOf(target), given);
  if (definitions.get("index", target) === undefined) throw new SearchError(searchErrors.aliasTarget);
  checkedIndex(context, args, target, givenTarget);
  checkName(given);
  if (definitions.get("index", name) !== undefined) throw new SearchError(searchErrors.aliasIsIndex);
  if (isAlias(definitions, name)) {
    if (!mayReplace) throw new SearchError(searchErrors.aliasExists);
    checkedIndex(context, args, indexBehind(definitions, name), given);
  } else checkCount(context.keyspace, "alias");
  return { texts: [{ kind: "alias", name, text: target }] };
}

/** The stored name in the client's database if that is defined, and else the one in database 0. */
function nameOf({ dbIndex, keyspace }: DataContext, kind: "alias" | "index", given: string): string {
  const own = storedName(dbIndex, given);
  return keyspace.definitions.get(kind, own) === undefined ? given : own;
}

/** False too for an alias whose index another shard has dropped. */
function isAlias(definitions: Definitions, name: string): boolean {
  return (indexBehind(definitions, name) ?? name) !== name;
}

/** Throws SearchError. */
export function checkName(name: string): void {
  if (name.length > nameBytesMax) throw new SearchLimitError(searchErrors.nameTooLong(nameBytesMax));
}
