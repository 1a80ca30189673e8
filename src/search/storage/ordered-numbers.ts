// The numbers of each document as a run of entries, and all entries in the order of their numbers.

import type { Budget } from "../../base/budget.ts";
import type { Sliced } from "../../base/slices.ts";
import { FloatColumn, IntColumn } from "./columns.ts";
import { OrderedIds } from "./ordered-ids.ts";
import { Runs } from "./runs.ts";
import type { Image } from "./image.ts";

/** For adding an entry to the order, or removing it. */
const stepsPerEntry = 200;

/** The numbers of one field. */
export class OrderedNumbers {
  /** By entry. */
  readonly values = new FloatColumn();
  readonly documents = new IntColumn();
  /** By document. */
  readonly runs = new Runs(this.documents);
  readonly ordered = new OrderedIds((entry, other) => {
    const value = this.values.get(entry);
    const otherValue = this.values.get(other);
    if (value === otherValue) return entry - other;
    return value < otherValue ? -1 : 1;
  });
  count = 0;

  get bytes(): number {
    return this.values.bytes + this.documents.bytes + this.runs.bytes + this.ordered.bytes;
  }

  /** Replaces the numbers of a document, none of which is NaN. Returns the entry of the first. Nothing else may use the numbers meanwhile. */
  *set(document: number, numbers: readonly number[], budget: Budget): Sliced<number> {
    const oldStart = this.runs.startOf(document);
    const oldLength = this.runs.lengthOf(document);
    let isSame = oldLength === numbers.length;
    for (let at = 0; isSame && at < oldLength; at++) {
      isSame = this.values.get(oldStart + at) === numbers[at];
      budget.spend(2);
      if (budget.isSliceOver) yield;
    }
    if (isSame) return oldStart;
    for (let at = 0; at < oldLength; at++) {
      this.ordered.remove(oldStart + at);
      budget.spend(stepsPerEntry);
      if (budget.isSliceOver) yield;
    }
    const start = this.runs.resize(document, numbers.length);
    for (let at = 0; at < numbers.length; at++) {
      this.values.set(start + at, numbers[at]!);
      this.documents.set(start + at, document);
      this.ordered.add(start + at);
      budget.spend(stepsPerEntry);
      if (budget.isSliceOver) yield;
    }
    this.count += numbers.length - oldLength;
    return start;
  }

  transfer(image: Image): void {
    for (const part of [this.values, this.documents, this.runs, this.ordered]) part.transfer(image);
    this.count = image.number(this.count);
  }
}
