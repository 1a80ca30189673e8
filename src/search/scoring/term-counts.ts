// Counts the terms of one document after the other, across fields. It counts by ids, so that a document with a million different words
// takes some megabytes.

import type { Budget } from "../../base/budget.ts";
import { IntColumn } from "../storage/columns.ts";
import type { Dictionary } from "../storage/dictionary.ts";
import { IdList } from "../storage/id-list.ts";

interface Counted {
  readonly dictionary: Dictionary;
  /** By id: the position in `sums`, plus one. */
  readonly places: IntColumn;
  readonly ids: IdList;
  readonly sums: number[];
}

/** For one query, and one kind of term. */
export class TermCounts {
  readonly #budget: Budget;
  readonly #places = new Map<Dictionary, IntColumn>();
  /** The fields of the current document so far. */
  #fields: Counted[] = [];

  constructor(budget: Budget) {
    this.#budget = budget;
  }

  /** Adds to the term's sum in the current document, and returns that. The terms of one dictionary must follow each other. */
  add(dictionary: Dictionary, term: number, frequency: number): number {
    const fields = this.#fields;
    if (fields.at(-1)?.dictionary !== dictionary) this.#addField(dictionary);
    const text = fields.length === 1 ? "" : dictionary.texts.get(term);
    this.#budget.spend(fields.length * (20 + text.length));
    for (let at = 0; at < fields.length; at++) {
      const { dictionary: other, places, sums } = fields[at]!;
      const place = places.get(other === dictionary ? term : other.idOf(text));
      if (place > 0) return (sums[place - 1]! += frequency);
    }
    const { ids, places, sums } = fields.at(-1)!;
    ids.push(term);
    places.set(term, sums.push(frequency));
    return frequency;
  }

  /** To be called after each document. */
  clear(): void {
    for (const { ids, places } of this.#fields) {
      for (let at = 0; at < ids.length; at++) places.set(ids.get(at), 0);
      ids.release();
    }
    this.#fields = [];
  }

  #addField(dictionary: Dictionary): void {
    const places = this.#places.getOrInsertComputed(dictionary, () => new IntColumn());
    this.#fields.push({ dictionary, places, ids: new IdList(this.#budget), sums: [] });
  }
}
