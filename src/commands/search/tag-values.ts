// FT.TAGVALS.

import { forEachInSlices, type Sliced, sortInSlices } from "../../base/slices.ts";
import type { DataCommand } from "../../engine/command.ts";
import { compareCells } from "../../search/aggregation/values.ts";
import { TagIndex } from "../../search/fields/tag-index.ts";
import type { IndexView } from "../../search/index-view.ts";
import { resultCountMax, SearchError } from "../../search/limits.ts";
import { queryCommand, type Records, type ReplyContext, writeTexts } from "./queries.ts";

export const ftTagValuesCommand: DataCommand = queryCommand({
  name: "ft.tagvals",
  summary: "Returns the distinct values of a TAG field.",
  since: "1.0.0",
  complexity: "O(N) with N different tags in the field",
  flags: ["readonly", "noscript"],
  categories: ["dangerous"],
  syntax: "index field",
  parse: ([, , fieldName = ""], { timeoutMs }) => ({
    timeoutMs,
    *answer(view, context) {
      yield* writeTexts(yield* tagValuesOf(view, fieldName), context, "set");
    },
    *part(view) {
      return [yield* tagValuesOf(view, fieldName)];
    },
    merge: writeUnion,
  }),
});

/** Writes the set of the texts in all records, in order. Throws SearchError. */
export function* writeUnion(parts: readonly Records[], context: ReplyContext): Sliced {
  const { budget } = context;
  const texts = new Set<string>();
  for (const records of parts)
    for (const record of records)
      yield* forEachInSlices(record as readonly string[], budget, (text) => {
        budget.spend(20);
        if (texts.add(text).size > resultCountMax)
          throw new SearchError(`ERR the reply is limited to ${resultCountMax} values`);
      });
  yield* writeTexts(yield* sortInSlices([...texts], budget, compareCells), context, "set");
}

/** In order. */
function* tagValuesOf({ budget, contents, isVisible }: IndexView, fieldName: string): Sliced<string[]> {
  const indexed = contents.fields.get(fieldName);
  if (indexed === undefined) throw new SearchError("SEARCH_ATTR_BAD No such field");
  if (!(indexed.index instanceof TagIndex)) throw new SearchError("SEARCH_ATTR_BAD Not a tag field");
  const { postings } = indexed.index;
  const { dictionary, ordered } = postings;
  const terms: number[] = [];
  const [first, end] = [false, true].map((isBefore) => ordered.find(() => isBefore));
  yield* ordered.forEach(first!, end!, budget, (term) => terms.push(term));
  const tags: string[] = [];
  for (const term of terms) {
    budget.spend(20 + dictionary.texts.lengthOf(term));
    const isShown = isVisible === null || (yield* postings.someDocument(term, budget, isVisible));
    if (isShown && tags.push(dictionary.texts.get(term)) > resultCountMax)
      throw new SearchError(`ERR FT.TAGVALS is limited to ${resultCountMax} values`);
    if (budget.isSliceOver) yield;
  }
  return tags;
}
