// Finds the documents of a query: turns its syntax tree into matchers, by the schema.

import { unreachable } from "../../base/assert.ts";
import { forEachInSlices, type Sliced, sortInSlices } from "../../base/slices.ts";
import { shown } from "../arguments.ts";
import type { FieldIndex } from "../fields/field-index.ts";
import { checkIndexesEmpty } from "../fields/tag-index.ts";
import { VectorFieldIndex } from "../fields/vector-field-index.ts";
import type { IndexedField } from "../index-contents.ts";
import type { IndexView } from "../index-view.ts";
import { expansionsMax, SearchError } from "../limits.ts";
import type { Field } from "../schema.ts";
import { appendWords, lowerCase } from "../words.ts";
import {
  filtered,
  intersection,
  listed,
  type MatchContext,
  type Matcher,
  nothing,
  union,
} from "./matcher.ts";
import type { FieldName, FieldNode, Knn, Query, QueryNode, TextNode } from "./syntax.ts";

export interface QueryOptions {
  readonly dialect: number;
  readonly isVerbatim?: boolean;
  /** Only these keys can match. */
  readonly keys?: readonly string[] | null;
  /** Words without a field name are looked for in these fields only. */
  readonly textFields?: readonly string[] | null;
}

/** The visible documents that match a query. */
export interface Matches extends Pick<Matcher, "forEach">, Pick<MatchContext, "distances"> {
  /** BM25 of the words and phrases that one of these documents matches, times its own score. */
  scoreOf(document: number): number;
}

/** The parameters of Redis' BM25STD. */
const k1 = 1.2;
const b = 0.75;

const typeOfNode: Readonly<Record<FieldNode["kind"], Field["type"]>> = {
  tags: "TAG",
  range: "NUMERIC",
  circle: "GEO",
  "vector-range": "VECTOR",
};

/** Throws SearchError, and so may the methods of the result. */
export function* findMatches(
  view: IndexView,
  { filter, knn }: Query,
  options: QueryOptions,
): Sliced<Matches> {
  const { all, contents, isVisible } = view;
  const planner = new Planner(view, options);
  const textFields = [...contents.fields.values()].filter(
    ({ field }) => field.type === "TEXT" && (options.textFields?.includes(field.name) ?? true),
  );
  let matcher = (yield* planner.plan(filter, textFields)) ?? nothing;
  if (options.keys != null) {
    const documents = new Set(options.keys.map((key) => contents.keys.idOf(key)));
    documents.delete(0);
    matcher = intersection([listed(documents, view.budget), matcher], planner);
  }
  if (isVisible !== null) matcher = filtered(matcher, isVisible);
  const { score } = matcher;
  const { forEach } = knn === null ? matcher : yield* planner.nearest(knn, matcher === all ? null : matcher);
  return {
    forEach,
    distances: planner.distances,
    scoreOf: (document) => (score === null ? 0 : score(document) * contents.scoreOf(document)),
  };
}

class Planner implements MatchContext {
  readonly budget: MatchContext["budget"];
  expansionsLeft = expansionsMax;
  readonly idLimit: number;
  readonly isVerbatim: boolean;
  readonly distances: MatchContext["distances"] = new Map();
  readonly #view: IndexView;
  readonly #dialect: number;

  constructor(view: IndexView, { dialect, isVerbatim = false }: QueryOptions) {
    this.budget = view.budget;
    this.idLimit = view.contents.keys.idLimit;
    this.isVerbatim = isVerbatim;
    this.#view = view;
    this.#dialect = dialect;
  }

  /** Null for a part that has only stop words: it is left out. */
  *plan(node: QueryNode, textFields: readonly IndexedField[]): Sliced<Matcher | null> {
    this.budget.spend(100);
    if (this.budget.isSliceOver) yield;
    const { all } = this.#view;
    switch (node.kind) {
      case "all":
        return all;
      case "word":
      case "phrase":
        return yield* this.#text(node, textFields);
      case "tags":
      case "range":
      case "circle":
      case "vector-range": {
        const index = this.#indexOf(node, typeOfNode[node.kind]);
        return index === null ? nothing : yield* index.match(node, this);
      }
      case "missing":
        return this.#missing(node);
      case "and":
      case "or": {
        const parts: Matcher[] = [];
        for (const child of node.children) {
          const part = yield* this.plan(child, textFields);
          if (part !== null) parts.push(part);
        }
        if (parts.length === 0) return null;
        return node.kind === "and" ? intersection(parts, this) : union(parts, this);
      }
      case "in-fields":
        return yield* this.plan(node.child, [
          ...new Set(node.fields.flatMap((name) => this.#fieldOf(name, "TEXT") ?? [])),
        ]);
      case "not":
      case "optional":
      case "weighted": {
        const child = yield* this.plan(node.child, textFields);
        if (child === null) return null;
        const { score } = child;
        if (node.kind === "not") return filtered(all, (document) => !child.has(document));
        if (node.kind === "weighted")
          return { ...child, score: score && ((document) => node.weight * score(document)) };
        return { ...all, score: score && ((document) => (child.has(document) ? score(document) : 0)) };
      }
      default:
        return unreachable(node);
    }
  }

  *nearest(knn: Knn, filter: Matcher | null): Sliced<Matcher> {
    const { budget } = this;
    const { texts } = this.#view.contents.keys;
    const index = this.#indexOf(knn, "VECTOR");
    const nearest = yield* sortInSlices(
      index instanceof VectorFieldIndex ? yield* index.nearest(knn, filter, this) : [],
      budget,
      (one, other) => one.distance - other.distance || texts.compare(one.document, other.document),
    );
    const distances = new Map<number, number>();
    yield* forEachInSlices(nearest.slice(0, knn.count), budget, ({ document, distance }) => {
      budget.spend(10);
      distances.set(document, distance);
    });
    this.distances.set(knn.distanceName!, distances);
    return listed(distances, budget);
  }

  /** All forms of a word in all fields count as one term of BM25. */
  *#text(node: TextNode, fields: readonly IndexedField[]): Sliced<Matcher | null> {
    const { keys, lengths, schema, totalLength } = this.#view.contents;
    if ((node.kind === "word" ? node.pattern.text : node.text) === "") {
      if (fields.length === 1) checkIndexesEmpty(fields[0]!.field);
    } else if (isOnlyStopWords(node, schema.stopWords)) return null;
    this.budget.spend(100 * fields.length);
    const parts: Matcher[] = [];
    for (const { index } of fields) if (index !== null) parts.push(yield* index.match(node, this));
    const found = union(parts, this);
    const frequencyOf = found.score;
    if (frequencyOf === null) return found;
    const count = Math.min(keys.size, found.estimate);
    const idf = Math.log(1 + (keys.size - count + 0.5) / (count + 0.5));
    const meanLength = totalLength / keys.size;
    const score = (document: number): number => {
      const frequency = frequencyOf(document);
      return (
        (idf * frequency * (k1 + 1)) / (frequency + k1 * (1 - b + (b * lengths.get(document)) / meanLength))
      );
    };
    return { ...found, score };
  }

  #missing(name: FieldName): Matcher {
    const missing = this.#fieldOf(name, null)?.missing ?? null;
    if (missing === null)
      throw new SearchError(
        `\`ismissing\` requires field \`${shown(name.field)}\` to be defined with \`INDEXMISSING\``,
      );
    return filtered(this.#view.all, (document) => missing.get(document) === 1);
  }

  #indexOf(name: FieldName, type: Field["type"]): FieldIndex | null {
    const found = this.#fieldOf(name, type);
    return found === null || found.field.flags.has("NOINDEX") ? null : found.index;
  }

  /** As in Redis, an unknown field or one of another type matches nothing in dialect 1, and is an error in later ones. */
  #fieldOf({ field: name, offset }: FieldName, type: Field["type"] | null): IndexedField | null {
    const found = this.#view.contents.fields.get(name);
    if (found !== undefined && (type === null || found.field.type === type)) return found;
    if (this.#dialect === 1) return null;
    const problem = found === undefined ? "Unknown field" : `Expected a ${type} field`;
    throw new SearchError(`${problem} at offset ${offset} near ${shown(name)}`);
  }
}

function isOnlyStopWords(node: TextNode, stopWords: ReadonlySet<string>): boolean {
  if (node.kind === "word")
    return node.pattern.kind === "exact" && stopWords.has(lowerCase(node.pattern.text));
  const words: string[] = [];
  appendWords(words, node.text, stopWords);
  return words.length === 0;
}
