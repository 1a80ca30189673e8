// FT.SUGGET: the best suggestions for a prefix.

import { parseDouble } from "../../base/numbers/parse-double.ts";
import { dataCommand } from "../../engine/command.ts";
import { errorFor } from "../../resp/errors.ts";
import { type Completion, completionsOf, foldedPrefix } from "../../values/suggestions/completion.ts";
import { SuggestionDictionary } from "../../values/suggestions/dictionary.ts";
import { readCollection } from "../typed-entry.ts";
import { suggestionFacts } from "./definition.ts";
import { suggestionErrors } from "./errors.ts";

/** As in RediSearch. */
const prefixBytesMax = 199;
const prefixLengthMax = 99;
const countDefault = 5;
const countMax = 2 ** 32 - 1;
const trimFactor = 10;

/** OPTIMIZE has no effect in RediSearch either. */
const flagWords = ["FUZZY", "WITHSCORES", "WITHPAYLOADS", "TRIM", "OPTIMIZE"];

interface Options {
  /** Of `flagWords`. */
  readonly flags: ReadonlySet<string>;
  readonly count: number;
}

export const sugGet = dataCommand({
  ...suggestionFacts,
  name: "ft.sugget",
  summary: "Returns the best suggestions for a prefix.",
  complexity: "About O(M log M) with M suggestions returned; at worst a pass over the dictionary",
  flags: ["readonly"],
  keys: ["RO access"],
  syntax: "key prefix [FUZZY] [WITHSCORES] [WITHPAYLOADS] [TRIM] [OPTIMIZE] [MAX max:int]",
  run(context, args) {
    const { budget, reply } = context;
    const prefix = args[2]!;
    if (args.length > 10) return reply.error(errorFor.wrongArity("ft.sugget"));
    if (prefix.length > prefixBytesMax) return reply.error(suggestionErrors.prefixBytes);
    const options = readOptions(args);
    if (typeof options === "string") return reply.error(options);
    const entry = readCollection(context, args[1]!, SuggestionDictionary);
    if (entry === null) return;
    if (entry === undefined) return reply.array(0);
    if (foldedPrefix(prefix).length > prefixLengthMax) return reply.error(suggestionErrors.prefixLength);
    const { count, flags } = options;
    const found = completionsOf(
      entry.value.root!,
      { prefix, count, editsMax: flags.has("FUZZY") ? 1 : 0 },
      budget,
    );
    const completions = flags.has("TRIM") ? trimmed(found) : found;
    const hasScores = flags.has("WITHSCORES");
    const hasPayloads = flags.has("WITHPAYLOADS");
    reply.array(completions.length * (1 + Number(hasScores) + Number(hasPayloads)));
    for (const { rank, suggestion } of completions) {
      reply.bulk(suggestion.text);
      if (hasScores) reply.double(rank);
      if (hasPayloads && suggestion.payload === "") reply.nil();
      else if (hasPayloads) reply.bulk(suggestion.payload);
    }
  },
});

/** Without those that rank far below the best. */
function trimmed(completions: readonly Completion[]): readonly Completion[] {
  const best = completions[0]?.rank ?? 0;
  return best > 0 ? completions.filter(({ rank }) => rank >= best / trimFactor) : completions;
}

/** Parses the options, or returns the error reply. */
function readOptions(args: readonly string[]): Options | string {
  const flags = new Set<string>();
  let count = countDefault;
  for (let at = 3; at < args.length; at++) {
    const word = args[at]!;
    const flag = flagWords.find((each) => each.toLowerCase() === word.toLowerCase());
    if (flag !== undefined) flags.add(flag);
    else if (word.toLowerCase() !== "max") return suggestionErrors.unknownOption(word);
    else if (++at === args.length) return suggestionErrors.noCount;
    else {
      count = Math.trunc(parseDouble(args[at]!) ?? NaN);
      if (Number.isNaN(count)) return suggestionErrors.badCount;
      if (count < 1 || count > countMax) return suggestionErrors.countRange;
    }
  }
  return { flags, count };
}
