// One term of a query: a tag, or a word, a stem, a sound or a group of synonyms. As in Redis, the statistics of a term are those of all
// TEXT fields together, also if the query looks for it only in some.

import { termsMatcher } from "../fields/terms.ts";
import { distinct, filtered, type ListContext, type Matcher, union } from "../query/matcher.ts";
import type { Postings } from "../storage/postings.ts";

/** The words or tags of one field that a term stands for. */
export interface TermSource {
  readonly postings: Postings;
  readonly terms: ReadonlySet<number>;
  /** What each occurrence adds to the frequency. */
  readonly frequency: number;
  /** Whether the query looks in this field. */
  readonly isSearched: boolean;
  /** The documents in which they stand for the term; null for all. */
  readonly appliesTo: ((document: number) => boolean) | null;
}

export interface TermContext extends ListContext {
  /** Of the index. */
  readonly documentCount: number;
  /** False if each term counts once in a document. */
  readonly hasFrequencies: boolean;
  /** Where the sources' words are among all words of a document, in ascending order. */
  positionsOf(sources: readonly TermSource[], document: number): number[];
}

/** With more postings in several lists, the documents of a term are estimated: to count them would take longer than most queries. */
const countedPostingsMax = 20_000;

/** For one query. */
export class Term {
  readonly text: string;
  readonly sources: readonly TermSource[];
  readonly matcher: Matcher;
  readonly #context: TermContext;
  /** By source. */
  readonly #counters: readonly ReturnType<Postings["counterOf"]>[];
  readonly #isSearchedEverywhere: boolean;
  #documentCount: number | null = null;
  #idf: number | null = null;
  /** The last result of `#countIn`. */
  #document = 0;
  #frequency = 0;

  constructor(text: string, given: readonly TermSource[], context: TermContext) {
    const sources = given.filter(({ terms }) => terms.size > 0);
    this.text = text;
    this.sources = sources;
    this.#counters = sources.map(({ postings, terms }) => postings.counterOf(terms, context.budget));
    this.matcher = matcherOf(sources, context);
    this.#context = context;
    this.#isSearchedEverywhere = sources.every(({ isSearched }) => isSearched);
  }

  /** The number of documents that have the term. */
  get documentCount(): number {
    return (this.#documentCount ??= this.#countDocuments());
  }

  /** The inverse document frequency of BM25STD. */
  get idf(): number {
    if (this.#idf !== null) return this.#idf;
    const count = this.documentCount;
    return (this.#idf = Math.log(1 + (this.#context.documentCount - count + 0.5) / (count + 0.5)));
  }

  /** The inverse document frequency of TFIDF and BM25: an integer. */
  get rarity(): number {
    return 31 - Math.clz32(1 + (this.#context.documentCount + 1) / Math.max(1, this.documentCount));
  }

  /** The word or tag that it stands for, if that is only one; else null. */
  get onlyText(): string | null {
    if (this.sources.some(({ terms }) => terms.size > 1)) return null;
    const texts = new Set(
      this.sources.map(({ postings, terms: [term] }) => postings.dictionary.texts.get(term!)),
    );
    return texts.size === 1 ? [...texts][0]! : null;
  }

  /** The first in byte order of the term's words or tags that the document has. It must have at least one. */
  firstTextIn(document: number): string {
    let first: string | null = null;
    for (const { postings, terms } of this.sources) {
      const { texts } = postings.dictionary;
      this.#context.budget.spend(4 * postings.runs.lengthOf(document));
      postings.forEachTerm(document, (term) => {
        if (terms.has(term) && (first === null || texts.compareWith(term, first) < 0))
          first = texts.get(term);
      });
    }
    return first!;
  }

  has(document: number): boolean {
    return this.#isSearchedEverywhere ? this.#countIn(document) > 0 : this.matcher.has(document);
  }

  /** The document has the term. */
  frequencyIn(document: number): number {
    return this.#context.hasFrequencies ? this.#countIn(document) : 1;
  }

  #countIn(document: number): number {
    if (document === this.#document) return this.#frequency;
    const { sources } = this;
    let sum = 0;
    for (let at = 0; at < sources.length; at++) {
      const { appliesTo, frequency } = sources[at]!;
      if (appliesTo === null || appliesTo(document))
        sum += frequency * this.#counters[at]!(document, Infinity);
    }
    this.#document = document;
    return (this.#frequency = sum);
  }

  positionsIn(document: number, isInAnyField: boolean): number[] {
    const sources = this.sources.filter(
      (each) => (isInAnyField || each.isSearched) && (each.appliesTo?.(document) ?? true),
    );
    return this.#context.positionsOf(sources, document);
  }

  /** Whether it stands for that word of a field in the document. */
  isWord(postings: Postings, word: number, document: number): boolean {
    return this.sources.some(
      (each) => each.postings === postings && each.terms.has(word) && (each.appliesTo?.(document) ?? true),
    );
  }

  #countDocuments(): number {
    const context = this.#context;
    const counts = this.sources.flatMap(({ postings, terms }) =>
      Array.from(terms, (term) => postings.countOf(term)),
    );
    const sum = counts.reduce((one, other) => one + other, 0);
    const isFiltered = this.sources.some(({ appliesTo }) => appliesTo !== null);
    context.budget.spend(10 * counts.length);
    if (counts.length <= 1 && !isFiltered) return sum;
    if (sum > countedPostingsMax && !isFiltered) {
      // As if the lists were independent. They are sorted so that every node rounds alike.
      const total = context.documentCount;
      const without = counts
        .sort((one, other) => one - other)
        .reduce((share, count) => share * (1 - count / total), 1);
      return Math.round(total * (1 - without));
    }
    let count = 0;
    const visit = distinct(context, sum, () => void count++);
    for (const { appliesTo, postings, terms } of this.sources)
      for (const term of terms)
        postings.forEachDocument(
          term,
          appliesTo === null ? visit : (document) => appliesTo(document) && visit(document),
        );
    context.budget.spend(4 * sum);
    return count;
  }
}

/** The documents that have one of the sources in a field that is searched. */
export function matcherOf(sources: readonly TermSource[], context: ListContext): Matcher {
  const searched = sources.filter(({ isSearched }) => isSearched);
  const parts = searched.flatMap(({ appliesTo, postings, terms }) =>
    appliesTo === null ? [] : filtered(termsMatcher(postings, terms, context), appliesTo),
  );
  // One matcher for each field, so that a document's words are read once.
  const unconditional = searched.filter(({ appliesTo }) => appliesTo === null);
  for (const [postings, same] of Map.groupBy(unconditional, (each) => each.postings))
    parts.push(
      termsMatcher(
        postings,
        same.length === 1 ? same[0]!.terms : new Set(same.flatMap(({ terms }) => Array.from(terms))),
        context,
      ),
    );
  return union(parts, context);
}
