// FT.SPELLCHECK. The score of a suggestion is the share of all documents that have it.

import type { Budget } from "../../base/budget.ts";
import { parseSafeInteger } from "../../base/numbers/parse-integer.ts";
import { forEachInSlices, type Sliced, sortInSlices } from "../../base/slices.ts";
import { guaranteesLevel } from "../../base/version.ts";
import type { DataCommand } from "../../engine/command.ts";
import { compareCells } from "../../search/aggregation/values.ts";
import { Arguments } from "../../search/arguments.ts";
import { SearchError } from "../../search/limits.ts";
import { clauseFor } from "../../search/query/executor.ts";
import { parseQuery } from "../../search/query/parser.ts";
import { type Spelling, spellingsOf, type Suggestion, visibleCount } from "../../search/text/spelling.ts";
import { queryCommand, type Records, type ReplyContext, sharedQuery } from "./queries.ts";
import { CommonQueryOptions } from "./query-options.ts";

const distanceMax = 4;
const keywords = ["DISTANCE", "TERMS", "DIALECT", "PARAMS", "TIMEOUT"];

export const ftSpellCheckCommand: DataCommand = queryCommand({
  name: "ft.spellcheck",
  summary: "Suggests corrections for the words of a query that no document has.",
  since: "1.4.0",
  level: guaranteesLevel,
  complexity: "O(N) per unknown word, with N different words in the index",
  flags: ["readonly", "noscript"],
  syntax: "index query [option...]",
  parse(list, defaults) {
    const args = new Arguments(list, 3);
    const common = new CommonQueryOptions(defaults);
    const options = { distance: 1, included: [] as string[], excluded: [] as string[] };
    while (!args.isAtEnd) {
      if (args.take("DISTANCE")) options.distance = parseDistance(args);
      else if (args.take("TERMS")) {
        if (args.remainingCount < 2)
          throw new SearchError("TERM arg is given but no TERM params comes after");
        const names = args.take("INCLUDE")
          ? options.included
          : args.take("EXCLUDE")
            ? options.excluded
            : null;
        if (names === null) throw new SearchError("bad format, exclude/include operation was not given");
        do names.push(args.text("TERMS"));
        while (!args.isAtEnd && !keywords.includes(args.keyword));
      } else if (!keywords.includes(args.keyword) || !common.take(args)) throw args.unknown();
    }
    const { dialect, timeoutMs } = common;
    // Strict parsing: a word that can be parsed in two ways would get suggestions for both.
    const query = parseQuery(list[2]!, { dialect, isStrict: true, parameters: common.parameters });
    return sharedQuery(timeoutMs, {
      *part(view) {
        const clause = yield* clauseFor(view, query, { dialect, isVerbatim: true, keepsStopWords: true });
        const total = view.isVisible === null ? view.all.estimate : yield* visibleCount(view, view.all);
        return [[total], ...(yield* spellingsOf(view, clause, options))];
      },
      merge: writeSpellings,
    });
  },
});

function parseDistance(args: Arguments): number {
  if (args.isAtEnd) throw new SearchError("DISTANCE arg is given but no DISTANCE comes after");
  const distance = parseSafeInteger(args.text("DISTANCE")) ?? 0;
  if (distance >= 1 && distance <= distanceMax) return distance;
  throw new SearchError(`bad distance given, distance must be a natural number between 1 to ${distanceMax}`);
}

/** A word is misspelled only if all shards report it. */
function* writeSpellings(parts: readonly Records[], { budget, reply }: ReplyContext): Sliced {
  const total = Math.max(
    1,
    parts.reduce((sum, [head]) => sum + (head![0] as number), 0),
  );
  const wrong: (readonly [string, readonly Suggestion[]])[] = [];
  for (let at = 1; at < parts[0]!.length; at++) {
    const spellings = parts.map((records) => records[at] as Spelling);
    if (spellings.every(([, suggestions]) => suggestions !== null))
      wrong.push([
        spellings[0]![0],
        yield* bestFirst(
          spellings.flatMap(([, suggestions]) => suggestions!),
          budget,
        ),
      ]);
  }
  budget.endTimeLimit();
  const isMap = reply.protocol === 3;
  if (isMap) {
    reply.map(1);
    reply.simple("results");
    reply.map(wrong.length);
  } else reply.array(wrong.length);
  for (const [word, suggestions] of wrong) {
    if (!isMap) {
      reply.array(3);
      reply.simple("TERM");
    }
    reply.bulk(word);
    reply.array(suggestions.length);
    yield* forEachInSlices(suggestions, budget, ([suggested, count]) => {
      budget.spend(50);
      reply.map(1);
      if (isMap) reply.bulk(suggested);
      reply.double(count / total);
      if (!isMap) reply.bulk(suggested);
    });
  }
}

/** Adds up those of the shards. */
function* bestFirst(all: readonly Suggestion[], budget: Budget): Sliced<readonly Suggestion[]> {
  const byWord = new Map<string, Suggestion>();
  yield* forEachInSlices(all, budget, ([word, count, isOffered]) => {
    const [, known = 0, wasOffered = 0] = byWord.get(word) ?? [];
    budget.spend(30);
    byWord.set(word, [word, known + count, wasOffered + (count > 0 ? isOffered : 0)]);
  });
  const offered = [...byWord.values()].filter(([, count, isOffered]) => count === 0 || isOffered > 0);
  return yield* sortInSlices(
    offered,
    budget,
    (one, other) => other[1] - one[1] || compareCells(one[0], other[0]),
  );
}
