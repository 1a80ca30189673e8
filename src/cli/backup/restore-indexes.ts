// The search indexes and aliases that `vlot restore --keys` creates again: a flush drops them with the keys.

import { literalPrefixOf } from "../../base/glob.ts";
import type { Definitions } from "../../keyspace/definitions.ts";
import { shownKey } from "../../values/rdb/rdb-error.ts";
import { listsIn, schemaOf } from "../../search/schema.ts";
import { RefusalError, type RoutedClient } from "./routed-client.ts";
import { databaseOf, givenName } from "../../search/index-names.ts";

/** An index or an alias of the source. */
export interface SearchDefinition {
  /** Such as `index 'people'`. */
  readonly title: string;
  /** Its stored name, by which a command in database 0 can name it. */
  readonly name: string;
  /** The commands that create the index or alias. */
  readonly commands: readonly (readonly string[])[];
}

/** The replies to a command that has already taken effect. */
const repeatedErrors = /^(SEARCH_\w+ )?(Index already exists|Alias already exists|Duplicate field)/;

/** The indexes that can cover a key that matches `pattern`, each followed by its aliases. */
export function searchDefinitionsFor(definitions: Definitions, pattern: string): readonly SearchDefinition[] {
  const found: SearchDefinition[] = [];
  for (const [index, text] of definitions.entries("index")) {
    if (schemaOf(text)?.prefixes.some((prefix) => mayOverlap(pattern, prefix)) !== true) continue;
    const commands = listsIn(text).map((list, at) =>
      (at === 0 ? ["FT.CREATE", index] : ["FT.ALTER", index, "SCHEMA", "ADD"]).concat(list),
    );
    for (const group of listsIn(definitions.get("synonyms", index) ?? "[]"))
      commands.push(["FT.SYNUPDATE", index, ...group]);
    found.push({ title: titleOf("index", index), name: index, commands });
    for (const [name, target] of definitions.entries("alias"))
      if (target === index)
        found.push({
          title: titleOf("alias", name),
          name,
          commands: [["FT.ALIASADD", givenName(name), index]],
        });
  }
  return found;
}

function titleOf(kind: string, stored: string): string {
  const dbIndex = databaseOf(stored);
  return `${kind} ${shownKey(givenName(stored))}${dbIndex === 0 ? "" : ` of database ${dbIndex}`}`;
}

/** Whether the cluster has no index and no alias of that name. Throws ClusterError. */
export async function isUndefined(client: RoutedClient, { name }: SearchDefinition): Promise<boolean> {
  const args = ["FT.INFO", name];
  const { reply } = await client.ask(name, args);
  if (reply.kind !== "error") return false;
  if (/Unknown index name|no such index/.test(reply.text)) return true;
  throw new RefusalError(args, reply.text);
}

/** Throws ClusterError. */
export async function define(client: RoutedClient, { name, commands }: SearchDefinition): Promise<void> {
  for (const [at, args] of commands.entries()) {
    const { reply, isRepeated } = await client.ask(name, args);
    if (reply.kind !== "error" || (isRepeated && repeatedErrors.test(reply.text))) continue;
    const advice = "The index lacks fields or synonyms: drop it with FT.DROPINDEX before the next run.";
    throw new RefusalError(args, reply.text, at === 0 ? undefined : advice);
  }
}

/** False only if no key both matches `pattern` and begins with `prefix`. */
export function mayOverlap(pattern: string, prefix: string): boolean {
  const literal = literalPrefixOf(pattern);
  return literal.startsWith(prefix) || (literal !== pattern && prefix.startsWith(literal));
}
