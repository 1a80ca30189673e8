// NUMERIC fields, as doubles.

import { assert } from "../../base/assert.ts";
import type { Budget } from "../../base/budget.ts";
import { type Sliced, unsliced } from "../../base/slices.ts";
import { isNumber, type Json, numericOf } from "../../values/json/json.ts";
import { numberOf, shown } from "../arguments.ts";
import { SearchError } from "../limits.ts";
import { distinct, type MatchContext, type Matcher } from "../query/matcher.ts";
import type { FieldNode, NumberRange } from "../query/syntax.ts";
import type { Field, Schema } from "../schema.ts";
import { OrderedNumbers } from "../storage/ordered-numbers.ts";
import { elementsOf, type FieldIndex, invalidValue } from "./field-index.ts";
import type { Image } from "../storage/image.ts";

/** For the distance of a position. */
const stepsPerTest = 30;

/** A range takes O(log N) to find. */
export class NumericIndex implements FieldIndex {
  readonly #numbers = new OrderedNumbers();
  readonly #field: Field;
  readonly #keyType: Schema["keyType"];

  constructor(field: Field, keyType: Schema["keyType"]) {
    this.#field = field;
    this.#keyType = keyType;
  }

  get bytes(): number {
    return this.#numbers.bytes;
  }

  get recordCount(): number {
    return this.#numbers.count;
  }

  /** The first number of the document; null if it has none. */
  firstOf(document: number): number | null {
    const { runs, values } = this.#numbers;
    return runs.lengthOf(document) === 0 ? null : values.get(runs.startOf(document));
  }

  *set(document: number, values: readonly Json[], budget: Budget): Sliced {
    const elements = elementsOf(values);
    const numbers: number[] = [];
    for (let at = 0; at < elements.length; at++) {
      const value = elements[at]!;
      const number = numberIn(value, this.#keyType);
      if (number === null && this.#keyType === "HASH")
        throw new SearchError(
          `SEARCH_NUMERIC_VALUE_INVALID Invalid numeric value: '${shown(value as string)}'`,
        );
      if (number === null) throw invalidValue(this.#field, values, value);
      numbers.push(number);
      budget.spend(5);
      if (budget.isSliceOver) yield;
    }
    yield* this.#numbers.set(document, numbers, budget);
  }

  remove(document: number, budget: Budget): Sliced<unknown> {
    return this.#numbers.set(document, [], budget);
  }

  match(node: FieldNode, context: MatchContext): Sliced<Matcher> {
    assert(node.kind === "range", "a range for a NUMERIC field");
    return unsliced(rangeMatcher(this.#numbers, node, null, context));
  }

  transfer(image: Image): void {
    this.#numbers.transfer(image);
  }
}

/** A number of a JSON document, or a text of a hash that is one; else null. Never -0. */
export function numberIn(value: Json, keyType: Schema["keyType"]): number | null {
  if (isNumber(value)) return Number(numericOf(value)) + 0;
  const number = keyType === "HASH" && typeof value === "string" ? numberOf(value) : null;
  return number === null ? null : number + 0;
}

/** The documents with an entry that is in the range and, unless that is null, passes `test`. */
export function rangeMatcher(
  numbers: OrderedNumbers,
  { min, max, excludesMin, excludesMax }: NumberRange,
  test: ((entry: number) => boolean) | null,
  context: MatchContext,
): Matcher {
  const { documents, ordered, runs, values } = numbers;
  const isBelow = (entry: number): boolean =>
    excludesMin ? values.get(entry) <= min : values.get(entry) < min;
  const isNotAbove = (entry: number): boolean =>
    excludesMax ? values.get(entry) < max : values.get(entry) <= max;
  const from = ordered.find(isBelow);
  const to = ordered.find(isNotAbove);
  const estimate = ordered.count(from, to);
  context.budget.spend(100 + (estimate >>> 8));
  return {
    estimate,
    forEach(visit) {
      const visitOnce = distinct(context, estimate, visit);
      return ordered.forEach(from, to, context.budget, (entry) => {
        if (test !== null) context.budget.spend(stepsPerTest);
        if (test === null || test(entry)) visitOnce(documents.get(entry));
      });
    },
    has(document) {
      const start = runs.startOf(document);
      const end = start + runs.lengthOf(document);
      context.budget.spend(1 + end - start);
      for (let entry = start; entry < end; entry++)
        if (!isBelow(entry) && isNotAbove(entry) && (test === null || test(entry))) return true;
      return false;
    },
  };
}
