// The numbers of each document as a run of entries, and all entries in the order of their numbers.

import { FloatColumn, IntColumn } from "./columns.ts";
import { OrderedIds } from "./ordered-ids.ts";
import { Runs } from "./runs.ts";
import type { Image } from "./image.ts";

/** Of one field. */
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

  /** Replaces the numbers of a document, none of which is NaN. Returns the entry of the first. */
  set(document: number, numbers: readonly number[]): number {
    const oldStart = this.runs.startOf(document);
    const oldLength = this.runs.lengthOf(document);
    if (
      oldLength === numbers.length &&
      numbers.every((value, at) => this.values.get(oldStart + at) === value)
    )
      return oldStart;
    for (let at = 0; at < oldLength; at++) this.ordered.remove(oldStart + at);
    const start = this.runs.resize(document, numbers.length);
    for (let at = 0; at < numbers.length; at++) {
      this.values.set(start + at, numbers[at]!);
      this.documents.set(start + at, document);
      this.ordered.add(start + at);
    }
    this.count += numbers.length - oldLength;
    return start;
  }

  transfer(image: Image): void {
    for (const part of [this.values, this.documents, this.runs, this.ordered]) part.transfer(image);
    this.count = image.number(this.count);
  }
}
