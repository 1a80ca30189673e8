// The commands on suggestion dictionaries, which are ordinary keys and belong to no search index: FT.SUGADD, FT.SUGDEL and FT.SUGLEN.

import { parseDouble } from "../../base/numbers/parse-double.ts";
import { type Command, dataCommand } from "../../engine/command.ts";
import { errorFor } from "../../resp/errors.ts";
import { storedText, SuggestionDictionary } from "../../values/suggestions/dictionary.ts";
import { findCollection, keepCollection, readCollection } from "../typed-entry.ts";
import { suggestionFacts } from "./definition.ts";
import { suggestionErrors } from "./errors.ts";
import { sugGet } from "./getting.ts";

const complexity = "O(L) with L characters in the suggestion";

const sugAdd = dataCommand({
  ...suggestionFacts,
  name: "ft.sugadd",
  summary: "Adds a suggestion or changes its score, and returns the size of the dictionary.",
  complexity,
  flags: ["write", "denyoom"],
  effects: "as-called",
  keys: ["RW update"],
  syntax: "key string score:double [INCR] [PAYLOAD payload]",
  run(context, args) {
    const { reply } = context;
    const options = readOptions(args);
    if (typeof options === "string") return reply.error(options);
    const entry = findCollection(context, args[1]!, SuggestionDictionary);
    if (entry === null) return;
    const given = parseDouble(args[3]!);
    if (given === null) return reply.error(suggestionErrors.badScore);
    const dictionary = entry?.value ?? new SuggestionDictionary();
    const text = storedText(args[2]!);
    // As in RediSearch, an unusable string or a score of 0 is ignored without an error.
    if (text === null || Math.fround(given) === 0) return reply.integer(dictionary.size);
    const score = Math.fround(given) + (options.isIncrement ? (dictionary.get(text)?.score ?? 0) : 0);
    if (Number.isNaN(score)) return reply.error(suggestionErrors.badScore);
    dictionary.set(text, score, options.payload);
    keepCollection(context, args[1]!, entry, dictionary);
    reply.integer(dictionary.size);
  },
});

const sugDel = dataCommand({
  ...suggestionFacts,
  name: "ft.sugdel",
  summary: "Deletes a suggestion, and the key with the last one.",
  complexity,
  flags: ["write"],
  effects: "as-called",
  keys: ["RW delete"],
  syntax: "key string",
  run(context, args) {
    const entry = findCollection(context, args[1]!, SuggestionDictionary);
    if (entry === null) return;
    const text = storedText(args[2]!);
    const isDeleted = entry !== undefined && text !== null && entry.value.delete(text);
    if (isDeleted) context.db.changed(entry);
    context.reply.integer(isDeleted ? 1 : 0);
  },
});

const sugLen = dataCommand({
  ...suggestionFacts,
  name: "ft.suglen",
  summary: "Returns the number of suggestions in a dictionary.",
  flags: ["readonly"],
  keys: ["RO"],
  syntax: "key",
  run(context, args) {
    const entry = readCollection(context, args[1]!, SuggestionDictionary);
    if (entry !== null) context.reply.integer(entry?.value.size ?? 0);
  },
});

export const suggestionCommands: readonly Command[] = [sugAdd, sugGet, sugDel, sugLen];

/** Parses the options of FT.SUGADD, or returns the error reply. */
function readOptions(args: readonly string[]): { isIncrement: boolean; payload: string } | string {
  if (args.length > 7) return errorFor.wrongArity("ft.sugadd");
  const options = { isIncrement: false, payload: "" };
  for (let at = 4; at < args.length; at++) {
    const word = args[at]!.toLowerCase();
    if (word === "incr") options.isIncrement = true;
    else if (word !== "payload") return suggestionErrors.unknownArgument(args[at]!);
    else if (++at === args.length) return suggestionErrors.noPayload;
    else options.payload = args[at]!;
  }
  return options;
}
