// The deadlines of a database's keys: a binary heap by deadline, and by sequence among equals, so that keys expire in the same order on
// every replica. Each row knows its place here, and so can leave from the middle.
//
// Deadlines and rows lie in pages, so that no growth copies more than one. The first page begins small.

import { freeBytes } from "../../base/free-bytes.ts";
import type { KeyRows } from "../records/key-rows.ts";

/** A page has 2^this places. */
const pageShift = 14;
const pageLength = 1 << pageShift;
const pageMask = pageLength - 1;
const firstLength = 16;

export class DeadlineHeap {
  readonly #rows: KeyRows;
  readonly #deadlines: Float64Array[] = [];
  readonly #members: Int32Array[] = [];
  #size = 0;

  constructor(rows: KeyRows) {
    this.#rows = rows;
  }

  get size(): number {
    return this.#size;
  }

  /** The earliest deadline, milliseconds since 1970; Infinity when there is none. */
  get firstMs(): number {
    return this.#size === 0 ? Infinity : this.#deadlines[0]![0]!;
  }

  /** The row at `place`, which is in `[0, size)`. That of the earliest deadline is at 0, the others are in no order to rely on. */
  rowAt(place: number): number {
    return this.#members[place >>> pageShift]![place & pageMask]!;
  }

  deadlineAt(place: number): number {
    return this.#deadlines[place >>> pageShift]![place & pageMask]!;
  }

  /** The deadline of `row`; 0 for none. */
  deadlineOf(row: number): number {
    const place = this.#rows.placeOf(row);
    return place < 0 ? 0 : this.deadlineAt(place);
  }

  /** `row` has taken over the place of another one. */
  renumber(row: number): void {
    const place = this.#rows.placeOf(row);
    if (place >= 0) this.#members[place >>> pageShift]![place & pageMask] = row;
  }

  /** `row` has no deadline yet. */
  push(row: number, deadlineMs: number): void {
    const place = this.#size++;
    if ((place & pageMask) >= (this.#members[place >>> pageShift]?.length ?? 0))
      this.#enlarge(place >>> pageShift);
    this.#rise(row, deadlineMs, place);
  }

  /** Takes `row` out, which has a deadline. */
  delete(row: number): void {
    const place = this.#rows.placeOf(row);
    this.#rows.setPlace(row, -1);
    const last = --this.#size;
    const moved = this.rowAt(last);
    const movedMs = this.deadlineAt(last);
    // One page more than needed stays.
    if ((last & pageMask) === 0 && this.#members.length > (last >>> pageShift) + 2) this.#dropPage();
    if (place === last) return;
    // The last one fills the hole; it may belong above or below it.
    const parent = (place - 1) >> 1;
    if (place > 0 && this.#isBefore(moved, movedMs, parent)) this.#rise(moved, movedMs, place);
    else this.#sink(moved, movedMs, place);
  }

  /** Frees up to `countMax` pages; false when there are no more. The heap cannot be used afterwards. */
  discard(countMax: number): boolean {
    for (let left = countMax; left > 0 && this.#members.length > 0; left--) this.#dropPage();
    return this.#members.length > 0;
  }

  #dropPage(): void {
    freeBytes(this.#members.pop()!);
    freeBytes(this.#deadlines.pop()!);
  }

  /** Whether a row with this deadline comes before the one at `place`. */
  #isBefore(row: number, deadlineMs: number, place: number): boolean {
    const otherMs = this.deadlineAt(place);
    if (deadlineMs !== otherMs) return deadlineMs < otherMs;
    return this.#rows.sequenceOf(row) < this.#rows.sequenceOf(this.rowAt(place));
  }

  /** Puts a row at `place` or as far above as it belongs. */
  #rise(row: number, deadlineMs: number, from: number): void {
    let place = from;
    while (place > 0) {
      const parent = (place - 1) >> 1;
      if (!this.#isBefore(row, deadlineMs, parent)) break;
      this.#put(this.rowAt(parent), this.deadlineAt(parent), place);
      place = parent;
    }
    this.#put(row, deadlineMs, place);
  }

  /** Puts a row at `place` or as far below as it belongs. */
  #sink(row: number, deadlineMs: number, from: number): void {
    let place = from;
    for (;;) {
      let child = place * 2 + 1;
      if (child >= this.#size) break;
      if (child + 1 < this.#size && this.#isBefore(this.rowAt(child + 1), this.deadlineAt(child + 1), child))
        child++;
      if (this.#isBefore(row, deadlineMs, child)) break;
      this.#put(this.rowAt(child), this.deadlineAt(child), place);
      place = child;
    }
    this.#put(row, deadlineMs, place);
  }

  #put(row: number, deadlineMs: number, place: number): void {
    this.#members[place >>> pageShift]![place & pageMask] = row;
    this.#deadlines[place >>> pageShift]![place & pageMask] = deadlineMs;
    this.#rows.setPlace(row, place);
  }

  /** Adds a page, or doubles the first one. */
  #enlarge(page: number): void {
    const oldMembers = this.#members[page];
    const oldDeadlines = this.#deadlines[page];
    const length = oldMembers === undefined ? (page === 0 ? firstLength : pageLength) : oldMembers.length * 2;
    const members = new Int32Array(length);
    const deadlines = new Float64Array(length);
    if (oldMembers !== undefined) members.set(oldMembers);
    if (oldDeadlines !== undefined) deadlines.set(oldDeadlines);
    this.#members[page] = members;
    this.#deadlines[page] = deadlines;
  }
}
