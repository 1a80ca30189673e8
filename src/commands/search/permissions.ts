// Who may use an index. The keys with its prefixes count as keys of the command, so one selector must allow the command and all of them.
// Each `call` is a command's name and at least its first argument, which a rule such as `+ft.search|products` names.

import { rulesAt } from "../../base/level-rules.ts";
import { errors } from "../../resp/errors.ts";
import { searchErrors } from "../../resp/search-errors.ts";
import { SearchError } from "../../search/limits.ts";
import { type Schema, schemaOf } from "../../search/schema.ts";
import { selectorsAllowing } from "../../engine/permissions/permission.ts";
import type { Selector } from "../../engine/permissions/selector.ts";
import { defaultUserName } from "../../engine/permissions/user.ts";
import { restrictedUser, usersOf } from "../../engine/permissions/users.ts";
import { indirectDenial } from "../../engine/call-report.ts";
import type { DataContext, LocalContext } from "../../engine/context.ts";
import type { DataCommand } from "../../engine/command.ts";
import { resolveName } from "../../search/index-names.ts";

type Asker = Pick<DataContext, "commands" | "dbIndex" | "isLogged" | "keyspace" | "user">;

/** Throws SearchError unless the caller may read the index's keys with that command. */
export function checkQuery(context: DataContext, call: readonly string[], schema: Schema): void {
  if (!isPermitted(context, call, schema, false)) deny(context, call, searchErrors.noPermission);
}

function deny(context: DataContext, call: readonly string[], error: string): never {
  context.denied(indirectDenial(call[0]!, call[1] ?? ""));
  throw new SearchError(error);
}

/** As `checkQuery`, for a command that changes a definition. Below feature level 15, only one that deletes keys needs write permission. */
export function checkChange(
  context: DataContext,
  call: readonly string[],
  schema: Schema,
  deletesKeys = false,
): void {
  // A committed part of a change on all shards was checked when it was prepared, and must not fail on some of them.
  if (context.part !== null) return;
  const needsWrite = context.keyspace.rules.needsIndexWriteAccess;
  if (!needsWrite) checkQuery(context, call, schema);
  if ((needsWrite || deletesKeys) && !isPermitted(context, call, schema, true))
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
  const selectors = user === undefined ? [] : selectorsAllowing(user, commands, ["ft.aggregate", indexName]);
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
  const isDenied = (definition: string | undefined): boolean => {
    const schema = definition === undefined ? null : schemaOf(definition);
    return schema !== null && !isPermitted(asker, args, schema, writes);
  };
  if (command.namedIndexes === "new") return isDenied(JSON.stringify([args.slice(2)])) ? args[1] : undefined;
  const names = command.namedIndexes?.(args) ?? args.slice(1, 2);
  return names.find((given) =>
    isDenied(definitions.get("index", resolveName(definitions, asker.dbIndex, given) ?? given)),
  );
}

/** Whether the caller may read all keys with the index's prefixes with that command, and with `writes` change them. */
export function isPermitted(
  context: Asker,
  call: readonly string[],
  { prefixes }: Schema,
  writes: boolean,
): boolean {
  const { commands, isLogged, keyspace } = context;
  const user = restrictedUser(context.user || defaultUserName, usersOf(keyspace.definitions, commands));
  if (user === null) return true;
  if (isLogged && !keyspace.rules.needsOneSelector)
    return prefixes.every((prefix) => user.selectors.some((selector) => covers(selector, [prefix], writes)));
  return selectorsAllowing(user, commands, call).some((selector) => covers(selector, prefixes, writes));
}

function covers(selector: Selector, prefixes: readonly string[], writes: boolean): boolean {
  return prefixes.every((prefix) =>
    selector.allowsPattern(`${prefix.replace(/[*?[\\]/g, "\\$&")}*`, { reads: true, writes }),
  );
}
