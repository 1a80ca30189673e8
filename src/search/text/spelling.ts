// What one shard knows about the spelling of a query's words: how many of its documents have each word, and the words that are like it.

import type { Sliced } from "../../base/slices.ts";
import { shown } from "../arguments.ts";
import { testOf } from "../fields/terms.ts";
import type { IndexView } from "../index-view.ts";
import { SearchError } from "../limits.ts";
import type { Clause } from "../query/clauses.ts";
import { filtered, type Matcher } from "../query/matcher.ts";
import { Planner } from "../query/planner.ts";
import { lowerCase } from "../words.ts";
import { dictionaryWords } from "./word-lists.ts";

export interface SpellingOptions {
  /** In edits. */
  readonly distance: number;
  /** Dictionaries whose words are suggested too. */
  readonly included: readonly string[];
  /** Dictionaries whose words are right. */
  readonly excluded: readonly string[];
}

/** `isOffered` is 0 for a word that the documents have only in other fields than those of the query. */
export type Suggestion = readonly [word: string, documentCount: number, isOffered: number];
/** The suggestions are null for a word that is right. */
export type Spelling = readonly [word: string, suggestions: readonly Suggestion[] | null];

type Word = Clause & { readonly kind: "term" };

/** For each word of the clause, in their order. Throws SearchError. */
export function* spellingsOf(view: IndexView, clause: Clause, options: SpellingOptions): Sliced<Spelling[]> {
  const { budget } = view;
  const { textFields } = new Planner(view, {});
  const included = yield* wordsIn(view, options.included);
  const excluded = yield* wordsIn(view, options.excluded);
  const countOf = (word: string, fields: Word["fields"]): Sliced<number> =>
    visibleCount(view, textFields.term("word", word, fields).matcher);
  const spellings: Spelling[] = [];
  for (const { fields, text } of wordsOf(clause)) {
    if (excluded.has(text) || (yield* countOf(text, null)) > 0) {
      spellings.push([text, null]);
      continue;
    }
    const pattern = { kind: "fuzzy", text, distance: options.distance } as const;
    const { sources } = yield* textFields.pattern(pattern, null);
    const similar = new Set(
      sources.flatMap(({ postings, terms }) =>
        Array.from(terms, (term) => postings.dictionary.texts.get(term)),
      ),
    );
    const isSimilar = testOf(pattern, budget);
    for (const word of included) {
      budget.spend(20);
      if (isSimilar(lowerCase(word))) similar.add(word);
      if (budget.isSliceOver) yield;
    }
    const suggestions: Suggestion[] = [];
    for (const word of similar) {
      const count = yield* countOf(word, null);
      const isOffered = fields === null || count === 0 || (yield* countOf(word, fields)) > 0;
      budget.reserve(64 + word.length);
      if (word !== "" && (count > 0 || included.has(word)))
        suggestions.push([word, count, Number(isOffered)]);
    }
    spellings.push([text, suggestions]);
  }
  return spellings;
}

/** How many of the matcher's documents are visible. */
export function* visibleCount({ isVisible }: IndexView, matcher: Matcher): Sliced<number> {
  let count = 0;
  yield* (isVisible === null ? matcher : filtered(matcher, isVisible)).forEach(() => count++);
  return count;
}

function wordsOf(clause: Clause): readonly Word[] {
  if ("children" in clause) return clause.children.flatMap(wordsOf);
  if ("child" in clause) return wordsOf(clause.child);
  return clause.kind === "term" ? [clause] : [];
}

function* wordsIn(
  { budget, dictionaries }: IndexView,
  names: readonly string[],
): Sliced<ReadonlySet<string>> {
  const words = new Set<string>();
  for (const name of new Set(names)) {
    const definition = dictionaries.get(name);
    if (definition === undefined) throw new SearchError(`Dict does not exist: ${shown(name)}`);
    budget.reserve(8 * definition.length);
    for (const word of dictionaryWords(definition)) {
      words.add(word);
      budget.spend(30);
      if (budget.isSliceOver) yield;
    }
  }
  return words;
}
