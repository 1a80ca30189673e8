// Finds the documents of a query, and their scores.

import { LargeMap, quickPartSize } from "../../base/large-map.ts";
import { lazily } from "../../base/lazily.ts";
import { forEachInSlices, type Sliced, sortInSlices } from "../../base/slices.ts";
import { VectorFieldIndex } from "../fields/vector-field-index.ts";
import type { IndexView } from "../index-view.ts";
import { condition, type Scored, termsOf } from "../scoring/scored.ts";
import { defaultScorerOptions, type Explanation, Scorer, type ScorerOptions } from "../scoring/scorers.ts";
import type { Term } from "../scoring/term.ts";
import type { Language } from "../text/languages.ts";
import { type Clause, clauseOf, fieldOf, resolve } from "./clauses.ts";
import { expanded, type Expander } from "./expansion.ts";
import { filtered, listed, type MatchContext, type Matcher } from "./matcher.ts";
import { Planner, type PlanOptions } from "./planner.ts";
import type { Knn, Query } from "./syntax.ts";

export interface QueryOptions extends PlanOptions, Partial<ScorerOptions> {
  readonly dialect: number;
  /** FORMAT EXPAND. */
  readonly isExpanded?: boolean;
  /** Words are not expanded. */
  readonly isVerbatim?: boolean;
  /** Null expands nothing. */
  readonly expander?: Expander | null;
  /** Of the query's words; null for the default of the index. */
  readonly language?: Language | null;
  readonly keepsStopWords?: boolean;
  /** Only these keys can match. */
  readonly keys?: readonly string[] | null;
}

/** The visible documents that match a query. The methods take one of them. */
export interface Matches extends Pick<Matcher, "forEach">, Pick<MatchContext, "distances"> {
  scoreOf(document: number): number;
  explainScore(document: number): Explanation;
  /** The terms by which the document matches. */
  termsOf(document: number): readonly Term[];
}

/** Throws SearchError, and so may the methods of the result. */
export function* findMatches(view: IndexView, query: Query, options: QueryOptions): Sliced<Matches> {
  const { all, isVisible } = view;
  const planner = new Planner(view, options);
  let root = yield* planner.plan(yield* clauseFor(view, query, options));
  const matcher = isVisible === null ? root.matcher : filtered(root.matcher, isVisible);
  const { knn } = query;
  const { forEach } =
    knn === null
      ? matcher
      : yield* nearest(view, knn, matcher === all ? null : matcher, { planner, options });
  // The nearest of all documents have no score.
  if (knn !== null && root.kind === "all") root = condition("VECTOR", all, 0);
  view.plans.push(root);
  view.usedDialects.add(options.dialect);
  const scorer = lazily(() => scorerOf(view, planner, root, options));
  if (options.scorer === "BM25STD.NORM") {
    let top = 0;
    yield* forEach((document) => (top = Math.max(top, scorer().scoreOf(document))));
    scorer().topScore = top;
  }
  return {
    forEach,
    distances: planner.distances,
    scoreOf: (document) => scorer().scoreOf(document),
    explainScore: (document) => scorer().explain(document),
    termsOf: (document) => termsOf(root, document),
  };
}

/** The filter of a query as it applies to the index. Throws SearchError. */
export function* clauseFor(
  { budget, contents: { schema }, synonyms }: IndexView,
  { filter }: Query,
  options: QueryOptions,
): Sliced<Clause> {
  const { dialect, expander = "DEFAULT", isStrict = false } = options;
  const stopWords = options.keepsStopWords === true ? new Set<string>() : schema.stopWords;
  const clause =
    (yield* resolve(filter, { schema, dialect, isStrict, stopWords, budget })) ??
    clauseOf({ kind: "nothing" });
  const language = options.language ?? schema.defaultLanguage;
  const whole =
    options.isVerbatim === true || expander === null
      ? clause
      : yield* expanded(clause, { schema, language, expander, synonyms, budget });
  const { keys = null } = options;
  return keys === null
    ? whole
    : clauseOf({ kind: "and", children: [clauseOf({ kind: "keys", keys }), whole] });
}

function scorerOf(view: IndexView, { textFields }: Planner, root: Scored, options: QueryOptions): Scorer {
  const { budget, contents } = view;
  const { keys, lengths, totalLength } = contents;
  const index = {
    budget,
    meanLength: totalLength / keys.size,
    lengthOf: (document: number) => lengths.get(document),
    ownScoreOf: (document: number) => contents.scoreOf(document),
    topFrequencyOf: (document: number) => textFields.topFrequencyOf(document),
    payloadOf: (document: number) => view.payloadOf(document),
  };
  return new Scorer(root, index, { ...defaultScorerOptions, ...options });
}

function* nearest(
  { budget, contents }: IndexView,
  knn: Knn,
  filter: Matcher | null,
  { options, planner }: { readonly planner: Planner; readonly options: QueryOptions },
): Sliced<Matcher> {
  const { texts } = contents.keys;
  const field = fieldOf(knn, "VECTOR", { dialect: options.dialect, schema: contents.schema });
  const index = field && contents.fields.get(field.name)!.index;
  const sorted = yield* sortInSlices(
    index instanceof VectorFieldIndex ? yield* index.nearest(knn, filter, planner) : [],
    budget,
    (one, other) => one.distance - other.distance || texts.compare(one.document, other.document),
  );
  const distances = new LargeMap<number, number>(quickPartSize);
  yield* forEachInSlices(sorted.slice(0, knn.count), budget, ({ document, distance }) => {
    budget.spend(10);
    distances.set(document, distance);
  });
  planner.distances.set(knn.distanceName!, distances);
  return listed(distances, budget);
}
