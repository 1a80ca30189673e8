// Turns the clauses of a query into matchers, each with what its score is made of. As in Redis, parts that cannot match are left out, and
// so are parts of an intersection that match everything.

import { unreachable } from "../../base/assert.ts";
import type { Sliced } from "../../base/slices.ts";
import type { TagIndex } from "../fields/tag-index.ts";
import type { IndexView } from "../index-view.ts";
import { expansionsMax, nearClausesMax, SearchError } from "../limits.ts";
import { isNear, isNearInOrder } from "../scoring/proximity.ts";
import { condition, positionLists, type Scored } from "../scoring/scored.ts";
import { matcherOf, Term } from "../scoring/term.ts";
import type { Clause } from "./clauses.ts";
import { filtered, intersection, listed, type MatchContext, nothing, union } from "./matcher.ts";
import type { FieldNode, Pattern } from "./syntax.ts";
import { TextFields, type TextOptions } from "./text-fields.ts";

export interface PlanOptions extends TextOptions {
  /** `strict-redis-modules`. */
  readonly isStrict?: boolean;
  /** For the intersections that have no attributes of their own. */
  readonly slop?: number | null;
  readonly isInOrder?: boolean;
  /** A shorter prefix, suffix or infix matches nothing. */
  readonly prefixBytesMin?: number;
  /** Tags add nothing to a score. */
  readonly ignoresTagScores?: boolean;
}

type List = Clause & { readonly kind: "and" | "or" | "phrase" };

const uncountedTermsMax = 32;
const none = condition("EMPTY", nothing, 0);

/** For one query. Its methods throw SearchError. */
export class Planner implements MatchContext {
  readonly budget: MatchContext["budget"];
  expansionsLeft = expansionsMax;
  readonly idLimit: number;
  readonly isStrict: boolean;
  readonly distances: MatchContext["distances"] = new Map();
  readonly textFields: TextFields;
  readonly #view: IndexView;
  readonly #options: PlanOptions;
  #termCount = 0;

  constructor(view: IndexView, options: PlanOptions) {
    this.budget = view.budget;
    this.idLimit = view.contents.keys.idLimit;
    this.isStrict = options.isStrict === true;
    this.textFields = new TextFields(view, this, options);
    this.#view = view;
    this.#options = options;
  }

  *plan(clause: Clause): Sliced<Scored> {
    this.budget.spend(100);
    if (this.budget.isSliceOver) yield;
    const { all, contents } = this.#view;
    const { fields, weight } = clause;
    switch (clause.kind) {
      case "nothing":
        return none;
      case "all":
        return { kind: "all", matcher: all, weight, frequency: 1 };
      case "term":
        return scoredTerm(
          this.#counted(this.textFields.term(clause.form, clause.text, fields, clause.word)),
          weight,
        );
      case "pattern": {
        if (this.#isTooShort(clause.pattern)) return none;
        const words = yield* this.textFields.pattern(clause.pattern, fields);
        return scoredPattern(words, weight, (word) => this.textFields.term("word", word, fields));
      }
      case "field":
        return clause.field === null || clause.field.flags.has("NOINDEX")
          ? none
          : yield* this.#field(clause.node, weight);
      case "keys": {
        const documents = new Set(clause.keys.map((key) => contents.keys.idOf(key)));
        documents.delete(0);
        return condition("ID-LIST", listed(documents, this.budget), 0);
      }
      case "missing": {
        const missing = contents.fields.get(clause.field.name)!.missing!;
        return condition(
          "MISSING",
          filtered(all, (document) => missing.get(document) === 1),
          1,
          0,
        );
      }
      case "and":
      case "or":
      case "phrase":
        return yield* this.#list(clause);
      case "not": {
        const { kind, matcher } = yield* this.plan(clause.child);
        if (matcher.estimate === 0) return { kind: "all", matcher: all, weight, frequency: 0 };
        return kind === "all"
          ? none
          : condition(
              "NOT",
              filtered(all, (document) => !matcher.has(document)),
              0,
              weight,
            );
      }
      case "optional": {
        const child = yield* this.plan(clause.child);
        if (child.matcher.estimate === 0) return { kind: "all", matcher: all, weight: 0, frequency: 1 };
        return { kind: "optional", matcher: all, weight, child };
      }
      default:
        return unreachable(clause);
    }
  }

  #isTooShort({ kind, text }: Pattern): boolean {
    const isAffix = kind === "prefix" || kind === "suffix" || kind === "infix";
    return isAffix && text.length < (this.#options.prefixBytesMin ?? 0);
  }

  /** The first score counts the documents of all terms without a pause. So those of a long query are counted here, between pauses. */
  #counted(term: Term): Term {
    if (++this.#termCount > uncountedTermsMax) void term.documentCount;
    return term;
  }

  /** `parts` is not empty. */
  #intersect(parts: readonly Scored[], weight: number, slop: number | null, isInOrder: boolean): Scored {
    const children = parts.filter(({ kind }) => kind !== "all");
    if (children.length <= 1) return weighted(children[0] ?? parts.at(-1)!, weight);
    const matcher = intersection(
      children.map((child) => child.matcher),
      this,
    );
    if (children.length > nearClausesMax && (slop !== null || isInOrder))
      throw new SearchError(
        `ERR an intersection with SLOP or INORDER is limited to ${nearClausesMax} clauses`,
      );
    const areNear = (document: number): boolean => {
      const lists = positionLists(children, document, false);
      return lists.length <= 1 || (isInOrder ? isNearInOrder : isNear)(lists, slop ?? Infinity, this.budget);
    };
    return {
      kind: "and",
      children,
      weight,
      isInOrder,
      matcher: slop === null && !isInOrder ? matcher : filtered(matcher, areNear),
    };
  }

  *#list({ children, fields, isInOrder, kind, slop, weight }: List): Sliced<Scored> {
    const options = this.#options;
    const isByPosition = (slop ?? options.slop ?? isInOrder) !== null || options.isInOrder === true;
    if (kind !== "or" && isByPosition) this.textFields.checkOrder(fields);
    const parts: Scored[] = [];
    for (const child of children) parts.push(yield* this.plan(child));
    if (kind === "or") return this.#unite(parts, weight);
    if (kind === "and")
      return this.#intersect(
        parts,
        weight,
        slop ?? options.slop ?? null,
        isInOrder === true || options.isInOrder === true,
      );
    const anywhere = this.#intersect(parts, weight, null, false);
    if (anywhere.kind !== "and" || this.#view.contents.schema.flags.has("NOOFFSETS")) return anywhere;
    const words = children.flatMap((child) => (child.kind === "term" ? child.text : []));
    return { ...anywhere, isInOrder: true, matcher: this.textFields.phrase(words, fields) };
  }

  #unite(parts: readonly Scored[], weight: number): Scored {
    const children = parts.filter(({ matcher }) => matcher.estimate > 0);
    if (children.length <= 1) return weighted(children[0] ?? none, weight);
    const terms = matcherOf(
      children.flatMap((child) => (child.kind === "term" ? child.term.sources : [])),
      this,
    );
    const others = children.flatMap(({ kind, matcher }) => (kind === "term" ? [] : matcher));
    return { kind: "or", children, weight, isInOrder: false, matcher: union([terms, ...others], this) };
  }

  *#field(node: FieldNode, weight: number): Sliced<Scored> {
    const { field, index } = this.#view.contents.fields.get(node.field)!;
    if (node.kind === "tags") return yield* this.#tags(node.patterns, index as TagIndex, weight);
    return condition(
      field.type === "GEOSHAPE" ? "GEO-SHAPE" : field.type,
      yield* index!.match!(node, this),
      Number(node.kind === "range" || node.kind === "circle"),
    );
  }

  *#tags(patterns: readonly Pattern[], index: TagIndex, weight: number): Sliced<Scored> {
    const context = { ...this.textFields.termContext, hasFrequencies: false, positionsOf: () => [] };
    const { postings } = index;
    const termOf = (text: string, terms: ReadonlySet<number>): Term =>
      new Term(text, [{ postings, terms, frequency: 1, isSearched: true, appliesTo: null }], context);
    const tagWeight = this.#options.ignoresTagScores === true ? 0 : weight;
    const parts: Scored[] = [];
    for (const pattern of patterns) {
      if (this.#isTooShort(pattern)) continue;
      const tags = termOf(pattern.text, yield* index.tagsOf(pattern, this));
      parts.push(
        scoredPattern(tags, tagWeight, (tag) => termOf(tag, new Set([postings.dictionary.idOf(tag)]))),
      );
      this.budget.spend(200);
      if (this.budget.isSliceOver) yield;
    }
    // As in Redis, the weight of a list counts for each tag and again for their union.
    return this.#unite(parts, parts.filter(({ matcher }) => matcher.estimate > 0).length > 1 ? weight : 1);
  }
}

function scoredTerm(term: Term, weight: number): Scored {
  return { kind: "term", term, weight, matcher: term.matcher };
}

/** `termOf` gives the term for one of the words or tags that `all` stands for. */
function scoredPattern(all: Term, weight: number, termOf: (text: string) => Term): Scored {
  const only = all.onlyText;
  if (only !== null) return scoredTerm(termOf(only), weight);
  const terms = new Map<string, Term>();
  const firstTermOf = (document: number): Term => {
    const text = all.firstTextIn(document);
    if (!terms.has(text)) terms.set(text, termOf(text));
    return terms.get(text)!;
  };
  return { kind: "pattern", all, weight, matcher: all.matcher, firstTermOf };
}

function weighted(part: Scored, weight: number): Scored {
  return weight === 1 ? part : { ...part, weight: weight * part.weight };
}
