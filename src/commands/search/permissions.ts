// Who may use an index. The keys with its prefixes count as keys of the command, so one selector must allow the command, all of them and
// the index's database, which need not be the selected one.
// Each `call` is a command's name and at least its first argument, which a rule such as `+ft.search|products` names.

import { rulesAt } from "../../base/level-rules.ts";
import { errors } from "../../resp/errors.ts";
import { searchErrors } from "../../resp/search-errors.ts";
import { SearchError } from "../../search/limits.ts";
import { type Schema, schemaOf } from "../../search/schema.ts";
import { selectorsAllowing } from "../../engine/permissions/permission.ts";
import type { Selector } from "../../engine/permissions/selector.ts";
import type { User } from "../../engine/permissions/user.ts";
import { restrictedClient } from "../../engine/permissions/users.ts";
import { indirectDenial } from "../../engine/call-report.ts";
import type { DataContext, LocalContext } from "../../engine/context.ts";
import type { DataCommand } from "../../engine/command.ts";
import { databaseOf, givenName, resolveName, storedName } from "../../search/index-names.ts";

type Asker = Pick<DataContext, "commands" | "dbIndex" | "isLogged" | "keyspace" | "user">;

/** An index by its stored name. */
export interface DefinedIndex {
  readonly name: string;
  readonly schema: Schema;
}

/** Throws SearchError unless the caller may read the index's keys with that command. */
export function checkQuery(context: DataContext, call: readonly string[], index: DefinedIndex): void {
  checkDatabase(context, call, index);
  if (!isPermitted(context, call, index, false)) deny(context, call, searchErrors.noPermission);
}

function checkDatabase(context: DataContext, call: readonly string[], { name }: DefinedIndex): void {
  const user = restrictedAsker(context);
  if (
    user?.hasDatabaseRules !== true ||
    selectorsAllowing(user, context.commands, call, databaseOf(name)).length > 0
  )
    return;
  context.denied(indirectDenial(call[0]!, givenName(name), "database"));
  throw new SearchError(errors.noPermissionForDatabase);
}

function deny(context: DataContext, call: readonly string[], error: string): never {
  context.denied(indirectDenial(call[0]!, call[1] ?? ""));
  throw new SearchError(error);
}

/** As `checkQuery`, for a command that changes a definition. Below feature level 15, only one that deletes keys needs write permission. */
export function checkChange(
  context: DataContext,
  call: readonly string[],
  index: DefinedIndex,
  deletesKeys = false,
): void {
  // A committed part of a change on all shards was checked when it was prepared, and must not fail on some of them.
  if (context.part !== null) return;
  const { needsIndexWriteAccess: needsWrite, restrictsDatabases } = context.keyspace.rules;
  // The node drops a temporary index, whatever the user `default` may do.
  if (restrictsDatabases && context.caller.isNode === true) return;
  checkDatabase(context, call, index);
  if (!needsWrite) checkQuery(context, call, index);
  if ((needsWrite || deletesKeys) && !isPermitted(context, call, index, true))
    deny(context, call, errors.noPermissionForKey);
}

/** Throws SearchError unless the client could still run the aggregation that its cursor is from. */
export function checkCursor(
  { client, cluster, commands, server }: LocalContext,
  { dbIndex, indexName }: { readonly dbIndex: number; readonly indexName: string },
): void {
  const definitions = cluster.keyspace?.definitions;
  const name = definitions && resolveName(definitions, dbIndex, indexName);
  const schema = name === undefined ? null : schemaOf(definitions!.get("index", name)!);
  const user = server.access.user(client.user);
  const database = name === undefined ? dbIndex : databaseOf(name);
  const selectors =
    user === undefined ? [] : selectorsAllowing(user, commands, ["ft.aggregate", indexName], database);
  if (!selectors.some((selector) => covers(selector, schema?.prefixes ?? [""], false)))
    throw new SearchError(searchErrors.noPermission);
}

/** The index or alias among a search command's arguments for which the command would get NOPERM; undefined if there is none. */
export function deniedIndexOf(
  asker: Asker,
  command: DataCommand,
  args: readonly string[],
): string | undefined {
  const { definitions, level } = asker.keyspace;
  const deletesKeys = command.changesUnnamedKeys?.(args) === true;
  const writes = asker.isLogged && (deletesKeys || rulesAt(level).needsIndexWriteAccess);
  const isDenied = (name: string, definition = definitions.get("index", name)): boolean => {
    const schema = definition === undefined ? null : schemaOf(definition);
    return schema !== null && !isPermitted(asker, args, { name, schema }, writes);
  };
  if (command.namedIndexes === "new")
    return isDenied(storedName(asker.dbIndex, args[1]!), JSON.stringify([args.slice(2)]))
      ? args[1]
      : undefined;
  const names = command.namedIndexes?.(args) ?? args.slice(1, 2);
  return names.find((given) => isDenied(resolveName(definitions, asker.dbIndex, given) ?? given));
}

/** Whether the caller may read all keys with the index's prefixes with that command, and with `writes` change them. */
export function isPermitted(
  context: Asker,
  call: readonly string[],
  { name, schema: { prefixes } }: DefinedIndex,
  writes: boolean,
): boolean {
  const { commands, isLogged, keyspace } = context;
  const user = restrictedAsker(context);
  if (user === null) return true;
  if (isLogged && !keyspace.rules.needsOneSelector)
    return prefixes.every((prefix) => user.selectors.some((selector) => covers(selector, [prefix], writes)));
  return selectorsAllowing(user, commands, call, databaseOf(name)).some((selector) =>
    covers(selector, prefixes, writes),
  );
}

function restrictedAsker(asker: Asker): User | null {
  return restrictedClient(asker, asker.user);
}

function covers(selector: Selector, prefixes: readonly string[], writes: boolean): boolean {
  return prefixes.every((prefix) =>
    selector.allowsPattern(`${prefix.replace(/[*?[\\]/g, "\\$&")}*`, { reads: true, writes }),
  );
}
