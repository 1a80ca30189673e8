// TEXT fields. Only the words themselves have postings: a second, small table says which words have which stem. The score of a matcher
// from here is a frequency, which the executor turns into BM25.

import { assert } from "../../base/assert.ts";
import type { Sliced } from "../../base/slices.ts";
import type { Json } from "../../values/json/json.ts";
import { filtered, intersection, type MatchContext, type Matcher, nothing } from "../query/matcher.ts";
import type { FieldNode, TextNode } from "../query/syntax.ts";
import type { TextField } from "../schema.ts";
import { Postings } from "../storage/postings.ts";
import { appendWords, lowerCase, stemOf } from "../words.ts";
import { elementsOf, type FieldIndex, invalidValue } from "./field-index.ts";
import { addTerms, termsMatcher } from "./terms.ts";
import type { Image } from "../storage/image.ts";

/** Keeps the order of words, for phrases. */
export class TextIndex implements FieldIndex {
  readonly postings: Postings;
  /** Its "documents" are the words that differ from their stems, and its terms those stems. */
  readonly #stems = new Postings();
  readonly #field: TextField;
  readonly #stopWords: ReadonlySet<string>;

  constructor(field: TextField, stopWords: ReadonlySet<string>) {
    this.#field = field;
    this.#stopWords = stopWords;
    const added = (term: number, word: string): void => {
      const stem = stemOf(word);
      if (stem !== word) this.#stems.set(term, [stem]);
    };
    const removed = (term: number): void => this.#stems.set(term, []);
    this.postings = new Postings(field.flags.has("NOSTEM") ? null : { added, removed });
  }

  get bytes(): number {
    return this.postings.bytes + this.#stems.bytes;
  }

  get recordCount(): number {
    return this.postings.recordCount;
  }

  set(document: number, values: readonly Json[]): void {
    const words: (string | null)[] = [];
    for (const value of elementsOf(values)) {
      if (typeof value !== "string") throw invalidValue(this.#field);
      if (words.length > 0) words.push(null);
      if (value === "" && this.#field.flags.has("INDEXEMPTY")) words.push("");
      appendWords(words, value, this.#stopWords);
    }
    this.postings.set(document, words);
  }

  remove(document: number): void {
    this.postings.set(document, []);
  }

  *match(node: FieldNode | TextNode, context: MatchContext): Sliced<Matcher> {
    if (node.kind === "phrase") return this.#phrase(node.text, context);
    assert(node.kind === "word", "a word or a phrase for a TEXT field");
    const text = lowerCase(node.pattern.text);
    const terms = new Set<number>();
    yield* addTerms(terms, this.postings, { ...node.pattern, text }, context);
    if (node.pattern.kind === "exact" && !context.isVerbatim && !this.#field.flags.has("NOSTEM")) {
      const stem = stemOf(text);
      yield* addTerms(terms, this.postings, { kind: "exact", text: stem }, context);
      this.#stems.forEachDocument(this.#stems.dictionary.idOf(stem), (term) => terms.add(term));
    }
    return termsMatcher(this.postings, terms, this.#field.weight, context);
  }

  transfer(image: Image): void {
    this.postings.transfer(image);
    this.#stems.transfer(image);
  }

  #phrase(text: string, context: MatchContext): Matcher {
    const { postings } = this;
    const words: string[] = text === "" ? [""] : [];
    appendWords(words, text, this.#stopWords);
    context.budget.spend(text.length);
    const terms = words.map((word) => postings.dictionary.idOf(word));
    if (terms.includes(0)) return nothing;
    const occurrences = (document: number): number => {
      const start = postings.runs.startOf(document);
      const last = start + postings.runs.lengthOf(document) - terms.length;
      let count = 0;
      for (let posting = start; posting <= last; posting++) {
        let length = 0;
        while (length < terms.length && postings.terms.get(posting + length) === terms[length]) length++;
        context.budget.spend(1 + length);
        if (length === terms.length) count++;
      }
      return count;
    };
    const parts = [...new Set(terms)].map((term) => termsMatcher(postings, new Set([term]), null, context));
    return {
      ...filtered(intersection(parts, context), (document) => occurrences(document) > 0),
      score: (document) => this.#field.weight * occurrences(document),
    };
  }
}
