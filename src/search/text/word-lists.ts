// The synonyms of an index, and the dictionaries for spelling. Each is a replicated definition in JSON: a dictionary is a sorted list of
// words, and synonyms are a list of groups, each its id and then its words as they were given.

import type { Definitions } from "../../keyspace/definitions.ts";
import { SearchError, synonymGroupsMax } from "../limits.ts";
import { listsIn } from "../schema.ts";
import { lowerCase } from "../words.ts";

/** Immutable. */
export class Synonyms {
  /** By id, in the order of their definition. */
  readonly groups: ReadonlyMap<string, readonly string[]>;
  /** By word. */
  readonly groupIds = new Map<string, string[]>();

  /** `definition` is undefined for an index without synonyms. */
  constructor(definition: string | undefined) {
    this.groups = new Map(
      listsIn(definition ?? "[]").map(([id = "", ...words]) => [id, [...new Set(words.map(lowerCase))]]),
    );
    for (const [id, words] of this.groups)
      for (const word of words) {
        const ids = this.groupIds.get(word);
        if (ids === undefined) this.groupIds.set(word, [id]);
        else ids.push(id);
      }
  }
}

const none = new Synonyms(undefined);
/** By the name of the index. */
const parsed = new WeakMap<
  Definitions,
  { readonly revision: number; readonly byName: Map<string, Synonyms> }
>();

/** O(1) unless synonyms have changed. */
export function synonymsOf(definitions: Definitions, indexName: string): Synonyms {
  const definition = definitions.get("synonyms", indexName);
  if (definition === undefined) return none;
  const revision = definitions.revision("synonyms");
  if (parsed.get(definitions)?.revision !== revision)
    parsed.set(definitions, { revision, byName: new Map() });
  const { byName } = parsed.get(definitions)!;
  if (!byName.has(indexName)) byName.set(indexName, new Synonyms(definition));
  return byName.get(indexName)!;
}

/** The definition of synonyms with more words in a group. Throws SearchError. */
export function withSynonyms(definition: string | undefined, id: string, words: readonly string[]): string {
  const groups = listsIn(definition ?? "[]");
  const counts = new Map(words.map((word) => [word, 0]));
  for (const [other, ...members] of groups)
    for (const word of other === id ? [] : members)
      if (counts.has(word)) counts.set(word, counts.get(word)! + 1);
  if (counts.values().some((count) => count >= synonymGroupsMax))
    throw new SearchError(
      `ERR Maximum group IDs per term limit reached: a word can be in ${synonymGroupsMax} groups`,
    );
  const at = groups.findIndex(([each]) => each === id);
  const group = [id, ...new Set([...(groups[at]?.slice(1) ?? []), ...words])];
  return JSON.stringify(at < 0 ? [...groups, group] : groups.with(at, group));
}

/** The words of a dictionary in order; none for undefined. */
export function dictionaryWords(definition: string | undefined): readonly string[] {
  return listsIn(`[${definition ?? ""}]`)[0] ?? [];
}

/** Null for no words. */
export function dictionaryDefinition(words: ReadonlySet<string>): string | null {
  return words.size === 0 ? null : JSON.stringify([...words].sort());
}
