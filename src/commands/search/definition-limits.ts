// How many indexes, aliases and fields a cluster may have. All checks use replicated state only, and throw SearchError.

import type { Definitions, SearchKind } from "../../keyspace/definitions.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import { searchErrors } from "../../resp/search-errors.ts";
import { aliasCountMax, allFieldsMax, indexCountMax, SearchLimitError } from "../../search/limits.ts";
import { schemaOf } from "../../search/schema.ts";

/** By the name of each index: a text that it has had, and the number of fields in that. */
const knownCounts = new WeakMap<
  Definitions,
  Map<string, { readonly text: string; readonly count: number }>
>();

/** For one more of the kind. */
export function checkCount(
  { definitions, rules }: Keyspace,
  kind: Extract<SearchKind, "alias" | "index">,
): void {
  const countMax = (kind === "index" ? indexCountMax : aliasCountMax)[
    rules.allowsManyIndexes ? "new" : "old"
  ];
  if (definitions.count(kind) >= countMax)
    throw new SearchLimitError(searchErrors.tooMany(kind === "index" ? "indexes" : "aliases", countMax));
}

/** For the index `name` with a new definition. O(indexes). */
export function checkFieldCount(definitions: Definitions, name: string, definition: string): void {
  if (definitions.count("index") < indexCountMax.old) return;
  const known = knownCounts.get(definitions) ?? new Map();
  if (known.size > 2 * definitions.count("index")) known.clear();
  knownCounts.set(definitions, known);
  let count = fieldCountOf(definition);
  for (const [other, text] of definitions.entries("index")) {
    if (known.get(other)?.text !== text) known.set(other, { text, count: fieldCountOf(text) });
    if (other !== name) count += known.get(other)!.count;
  }
  if (count > allFieldsMax)
    throw new SearchLimitError(searchErrors.tooMany("fields in all indexes", allFieldsMax));
}

function fieldCountOf(definition: string): number {
  return schemaOf(definition)?.fields.size ?? 0;
}
