// The synonyms of an index, and the dictionaries that FT.SPELLCHECK can use. They are definitions that all shards share, as indexes are.

import { sortInSlices } from "../../base/slices.ts";
import { guaranteesLevel } from "../../base/version.ts";
import type { DataCommand } from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import type { SearchKind } from "../../keyspace/definitions.ts";
import { searchErrors } from "../../resp/search-errors.ts";
import { compareCells } from "../../search/aggregation/values.ts";
import { dictionaryCountMax, SearchLimitError, wordListBytesMax } from "../../search/limits.ts";
import { dictionaryDefinition, dictionaryWords, withSynonyms } from "../../search/text/word-lists.ts";
import { searchCommand } from "./access.ts";
import { checkName, definedIndex } from "./definition.ts";
import { type Change, definitionCommand } from "./definition-changes.ts";
import { queryCommand, type Records, sharedQuery } from "./queries.ts";

const facts = {
  since: "1.4.0",
  level: guaranteesLevel,
  complexity: "O(N) with N bytes in the whole list",
} as const;
/** For parsing, sorting and encoding a list. */
const stepsPerByte = 8;

const updateSynonyms = definitionCommand({
  ...facts,
  name: "ft.synupdate",
  summary: "Adds words to a group of synonyms.",
  flags: ["write", "denyoom", "noscript"],
  syntax: "index group-id term...",
  changeOf(context, args) {
    const [, given = "", id = "", ...words] = args;
    const { name } = definedIndex(context, args, given);
    if (words[0]!.toUpperCase() === "SKIPINITIALSCAN")
      throw new SearchLimitError(searchErrors.synonymsNeedNoScan);
    const text = withSynonyms(listFor(context, "synonyms", name, args), id, words);
    return { texts: [{ kind: "synonyms", name, text: checkedSize(text) }] };
  },
});

const dumpSynonyms = queryCommand({
  ...facts,
  name: "ft.syndump",
  summary: "Returns the groups of each word that has synonyms.",
  flags: ["readonly", "noscript"],
  syntax: "index",
  parse: (_args, { timeoutMs }) =>
    sharedQuery(timeoutMs, {
      part: ({ budget, synonyms }) =>
        sortInSlices(Array.from(synonyms.groupIds), budget, ([one], [other]) => compareCells(one, other)),
      *merge([records], { budget, reply }) {
        budget.endTimeLimit();
        reply.map(records!.length);
        for (const [word, ids] of records as readonly (readonly [string, string[]])[]) {
          reply.bulk(word);
          reply.array(ids.length);
          for (const id of ids) reply.bulk(id);
          budget.spend(20 * (2 + ids.length));
          if (budget.isSliceOver) yield;
        }
      },
    }),
});

const addWords = definitionCommand({
  ...facts,
  name: "ft.dictadd",
  summary: "Adds words to a dictionary, and returns how many were new.",
  flags: ["write", "denyoom", "noscript"],
  syntax: "dict term...",
  namedIndexes: () => [],
  changeOf(context, args) {
    const { definitions } = context.keyspace;
    checkName(args[1]!);
    if (
      definitions.get("dictionary", args[1]!) === undefined &&
      definitions.count("dictionary") >= dictionaryCountMax
    )
      throw new SearchLimitError(searchErrors.tooMany("dictionaries", dictionaryCountMax));
    return dictionaryChange(context, args, (words, word) => word !== "" && words.add(word));
  },
});

const deleteWords = definitionCommand({
  ...facts,
  name: "ft.dictdel",
  summary: "Deletes words from a dictionary, and returns how many were in it.",
  flags: ["write", "noscript"],
  syntax: "dict term...",
  namedIndexes: () => [],
  changeOf: (context, args) => dictionaryChange(context, args, (words, word) => words.delete(word)),
});

const dumpWords = searchCommand({
  ...facts,
  name: "ft.dictdump",
  summary: "Returns the words of a dictionary.",
  flags: ["readonly", "noscript"],
  usesAllKeys: "shard",
  syntax: "dict",
  namedIndexes: () => [],
  run(context, args) {
    const [words] = dictionaryRecords(context, args);
    context.reply.set(words.length);
    for (const word of words) context.reply.bulk(word);
  },
});

export const wordListCommands: readonly DataCommand[] = [
  updateSynonyms,
  dumpSynonyms,
  addWords,
  deleteWords,
  dumpWords,
];

/** What a shard sends for FT.DICTDUMP. */
export function dictionaryRecords(
  { keyspace }: DataContext,
  [, name = ""]: readonly string[],
): Records & [readonly string[]] {
  return [dictionaryWords(keyspace.definitions.get("dictionary", name))];
}

function dictionaryChange(
  context: DataContext,
  args: readonly string[],
  change: (words: Set<string>, word: string) => unknown,
): Change {
  const [, name = "", ...given] = args;
  const words = new Set(dictionaryWords(listFor(context, "dictionary", name, args)));
  const { size } = words;
  for (const word of given) change(words, word);
  const count = Math.abs(words.size - size);
  const text = dictionaryDefinition(words);
  return { texts: count === 0 ? [] : [{ kind: "dictionary", name, text: text && checkedSize(text) }], count };
}

/** The definition that the command changes. Its work is charged first. */
function listFor(
  { budget, keyspace }: DataContext,
  kind: SearchKind,
  name: string,
  args: readonly string[],
): string | undefined {
  const definition = keyspace.definitions.get(kind, name);
  const bytes = args.reduce((sum, arg) => sum + arg.length + 1, 0);
  if (bytes > wordListBytesMax) throw new SearchLimitError(searchErrors.listTooLarge(wordListBytesMax));
  budget.spend(stepsPerByte * (bytes + (definition?.length ?? 0)));
  return definition;
}

function checkedSize(text: string): string {
  if (text.length <= wordListBytesMax) return text;
  throw new SearchLimitError(searchErrors.listTooLarge(wordListBytesMax));
}
