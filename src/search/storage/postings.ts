// Which documents have which terms, in both directions. A document is a run of postings, one for each of its terms in their order. The
// first posting of a term in a document is also in that term's doubly linked list. So a document is added or removed in O(its terms), no
// list is ever compacted, and "does this document have that term" is a walk over one run.
//
//   posting:   term | document | previous in the list | next in the list        16 bytes, in four columns

import { Budget } from "../../base/budget.ts";
import { completed, type Sliced } from "../../base/slices.ts";
import { IntColumn } from "./columns.ts";
import { Dictionary } from "./dictionary.ts";
import { IdList } from "./id-list.ts";
import { OrderedIds } from "./ordered-ids.ts";
import { Runs } from "./runs.ts";
import type { Image, Transferable } from "./image.ts";

/** In `previous`: the posting is in no list. */
const unlisted = -1;
/** For adding a term to the dictionary or removing it, with the listener's work: each time, and for each byte. */
const stepsPerTerm = 800;
const stepsPerTermByte = 8;

/** Hears when the first document gets a term, and when the last one loses it. */
export interface TermListener {
  added(term: number, text: string): void;
  removed(term: number): void;
}

/** The postings of one field. */
export class Postings {
  readonly dictionary = new Dictionary();
  /** The terms in the order of their bytes. */
  readonly ordered = new OrderedIds((term, other) => this.dictionary.texts.compare(term, other));
  /** By posting; 0 is a gap, which no phrase spans. */
  readonly terms = new IntColumn();
  /** By document. */
  readonly runs = new Runs(this.terms);
  /** Of pairs of term and document. */
  recordCount = 0;
  readonly #documents = new IntColumn();
  readonly #previous = new IntColumn();
  readonly #next = new IntColumn();
  /** By term. */
  readonly #heads = new IntColumn();
  readonly #counts = new IntColumn();
  readonly #listener: TermListener | null;

  constructor(listener: TermListener | null = null) {
    this.#listener = listener;
  }

  get bytes(): number {
    return this.#parts.reduce((sum, { bytes }) => sum + bytes, 0);
  }

  get #parts(): readonly (Transferable & { readonly bytes: number })[] {
    const lists = [this.#documents, this.#previous, this.#next, this.#heads, this.#counts];
    return [this.dictionary, this.ordered, this.terms, this.runs, ...lists];
  }

  /** How many documents have the term. */
  countOf(term: number): number {
    return this.#counts.get(term);
  }

  /** Visits each document that has the term once. */
  forEachDocument(term: number, visit: (document: number) => void): void {
    for (let posting = this.#heads.get(term); posting !== 0; posting = this.#next.get(posting))
      visit(this.#documents.get(posting));
  }

  /** The same for a query. */
  *forEachInSlices(term: number, budget: Budget, visit: (document: number) => void): Sliced {
    for (let posting = this.#heads.get(term); posting !== 0; posting = this.#next.get(posting)) {
      budget.spend(4);
      visit(this.#documents.get(posting));
      if (budget.isSliceOver) yield;
    }
  }

  /** Whether a document that has the term passes `test`. */
  *someDocument(term: number, budget: Budget, test: (document: number) => boolean): Sliced<boolean> {
    for (let posting = this.#heads.get(term); posting !== 0; posting = this.#next.get(posting)) {
      budget.spend(4);
      if (test(this.#documents.get(posting))) return true;
      if (budget.isSliceOver) yield;
    }
    return false;
  }

  /** Visits the terms of a document in their order, and 0 for each gap. */
  forEachTerm(document: number, visit: (term: number) => void): void {
    const start = this.runs.startOf(document);
    const end = start + this.runs.lengthOf(document);
    for (let posting = start; posting < end; posting++) visit(this.terms.get(posting));
  }

  /** The result counts how often a document has one of `wanted`, up to `countMax`. */
  counterOf(wanted: ReadonlySet<number>, budget: Budget): (document: number, countMax: number) => number {
    const { runs, terms } = this;
    const [first = -1, second = first] = wanted;
    const areFew = wanted.size <= 2;
    return (document, countMax) => {
      const start = runs.startOf(document);
      const end = start + runs.lengthOf(document);
      budget.spend(1 + end - start);
      let count = 0;
      for (let posting = start; posting < end && count < countMax; posting++) {
        const term = terms.get(posting);
        if (areFew ? term === first || term === second : wanted.has(term)) count++;
      }
      return count;
    };
  }

  /** Whether the document has these terms in a row. */
  hasInRow(row: readonly number[], document: number, budget: Budget): boolean {
    const start = this.runs.startOf(document);
    const last = start + this.runs.lengthOf(document) - row.length;
    for (let posting = start; posting <= last; posting++) {
      let length = 0;
      while (length < row.length && this.terms.get(posting + length) === row[length]) length++;
      budget.spend(1 + length);
      if (length === row.length) return true;
    }
    return false;
  }

  /** The id of a term, which is added if it is new. It must then be among the terms of the next `set`. */
  termOf(text: string, budget: Budget): number {
    const known = this.dictionary.idOf(text);
    budget.spend(known === 0 ? stepsPerTerm + stepsPerTermByte * text.length : 20 + text.length);
    if (known !== 0) return known;
    const term = this.dictionary.add(text);
    this.ordered.add(term);
    this.#listener?.added(term, text);
    return term;
  }

  /** Replaces the terms of a document, and releases the list; 0 is a gap. Nothing else may use the postings until it has ended. */
  *set(document: number, terms: IdList, budget: Budget): Sliced {
    const oldStart = this.runs.startOf(document);
    const oldLength = this.runs.lengthOf(document);
    let isSame = oldLength === terms.length;
    for (let at = 0; isSame && at < oldLength; at++) {
      isSame = this.terms.get(oldStart + at) === terms.get(at);
      budget.spend(2);
      if (budget.isSliceOver) yield;
    }
    if (isSame) return terms.release();
    const unused = new IdList(budget);
    for (let at = 0; at < oldLength; at++) {
      this.#unlink(oldStart + at, unused);
      budget.spend(10);
      if (budget.isSliceOver) yield;
    }
    const start = this.runs.resize(document, terms.length);
    for (let at = 0; at < terms.length; at++) {
      this.#link(start + at, terms.get(at), document);
      budget.spend(10);
      if (budget.isSliceOver) yield;
    }
    for (let at = 0; at < unused.length; at++) {
      this.#removeIfUnused(unused.get(at), budget);
      if (budget.isSliceOver) yield;
    }
    terms.release();
    unused.release();
  }

  /** As `set`, at once. */
  setFew(document: number, texts: readonly string[]): void {
    if (texts.length === 0 && this.runs.lengthOf(document) === 0) return;
    const budget = new Budget();
    const terms = new IdList(budget);
    for (const text of texts) terms.push(this.termOf(text, budget));
    completed(this.set(document, terms, budget));
  }

  transfer(image: Image): void {
    for (const part of this.#parts) part.transfer(image);
    this.recordCount = image.number(this.recordCount);
  }

  /** Adds the term to `unused` if no document has it afterwards. */
  #unlink(posting: number, unused: IdList): void {
    const previous = this.#previous.get(posting);
    if (previous === unlisted) return;
    const term = this.terms.get(posting);
    const next = this.#next.get(posting);
    if (previous === 0) this.#heads.set(term, next);
    else this.#next.set(previous, next);
    if (next !== 0) this.#previous.set(next, previous);
    this.#counts.set(term, this.#counts.get(term) - 1);
    this.recordCount--;
    if (previous === 0 && next === 0) unused.push(term);
  }

  #removeIfUnused(term: number, budget: Budget): void {
    if (this.#counts.get(term) > 0) return budget.spend(2);
    budget.spend(stepsPerTerm + stepsPerTermByte * this.dictionary.texts.lengthOf(term));
    this.#listener?.removed(term);
    this.ordered.remove(term);
    this.dictionary.remove(term);
  }

  #link(posting: number, term: number, document: number): void {
    const head = this.#heads.get(term);
    this.terms.set(posting, term);
    if (term === 0 || (head !== 0 && this.#documents.get(head) === document))
      return this.#previous.set(posting, unlisted);
    this.#documents.set(posting, document);
    this.#previous.set(posting, 0);
    this.#next.set(posting, head);
    if (head !== 0) this.#previous.set(head, posting);
    this.#heads.set(term, posting);
    this.#counts.set(term, this.#counts.get(term) + 1);
    this.recordCount++;
  }
}
