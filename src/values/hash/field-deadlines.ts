// The deadlines of the fields of one hash (Redis 7.4). Only hashes that have any pay for them. The database keeps those of all its
// hashes in a heap by the earliest, as it does with the deadlines of keys: fields expire by the replicated clock, at the same
// place of the log on every node.

import { Heap, type HeapItem } from "../../base/heap.ts";
import { LargeMap } from "../../base/large-map.ts";

/** What an entry of a map takes beside its key. */
const deletedEntryBytes = 64;

class FieldDeadline implements HeapItem {
  readonly field: string;
  readonly deadlineMs: number;
  heapIndex = -1;

  constructor(field: string, deadlineMs: number) {
    this.field = field;
    this.deadlineMs = deadlineMs;
  }
}

const none = new FieldDeadline("", 0);

/** The expiry times of one hash's fields. */
export class FieldDeadlines implements HeapItem {
  /** Place in the database's heap; -1 while it is in none. */
  heapIndex = -1;
  /** The earliest deadline when it was put there. */
  rankMs = Infinity;
  /** The key of the hash; null while that has none. */
  entry: { readonly sequence: number } | null = null;
  readonly #byField = new LargeMap<string, FieldDeadline>();
  /**
   * Fields that are `none` in `#byField`, or were. The runtime's map keeps a deleted entry in its chain until it is rebuilt: deleting and
   * setting one field again and again took 30 us each time among 20,000 others, and longer among more. So entries are deleted in batches.
   */
  #deleted: string[] | null = null;
  #deletedBytes = 0;
  readonly #byTime = new Heap<FieldDeadline>(isEarlier);

  get size(): number {
    return this.#byTime.size;
  }

  /** Milliseconds since 1970; Infinity when there is none. */
  get earliestMs(): number {
    return this.#byTime.first?.deadlineMs ?? Infinity;
  }

  /** The field with the earliest deadline; there is one. */
  get earliestField(): string {
    return this.#byTime.first!.field;
  }

  /** Milliseconds since 1970; 0 when the field has none. */
  of(field: string): number {
    return this.#byField.get(field)?.deadlineMs ?? 0;
  }

  set(field: string, deadlineMs: number): void {
    this.delete(field);
    const deadline = new FieldDeadline(field, deadlineMs);
    this.#byField.set(field, deadline);
    this.#byTime.push(deadline);
  }

  /** False when the field had none. */
  delete(field: string): boolean {
    const deadline = this.#byField.get(field);
    if (deadline === undefined || deadline === none) return false;
    this.#byTime.delete(deadline);
    this.#byField.set(field, none);
    (this.#deleted ??= []).push(field);
    this.#deletedBytes += deletedEntryBytes + field.length;
    // Up to a byte for each field that has a deadline.
    if (this.#deletedBytes > this.size) this.#dropDeleted();
    return true;
  }

  copy(): FieldDeadlines {
    const copy = new FieldDeadlines();
    for (const [field, { deadlineMs }] of this.entries()) copy.set(field, deadlineMs);
    return copy;
  }

  /** In an order of its own, that no client sees. */
  *entries(): Iterable<[string, { readonly deadlineMs: number }]> {
    for (const [field, deadline] of this.#byField.entries()) if (deadline !== none) yield [field, deadline];
  }

  #dropDeleted(): void {
    for (const field of this.#deleted ?? [])
      if (this.#byField.get(field) === none) this.#byField.delete(field);
    this.#deleted = null;
    this.#deletedBytes = 0;
  }
}

function isEarlier(a: FieldDeadline, b: FieldDeadline): boolean {
  return a.deadlineMs < b.deadlineMs || (a.deadlineMs === b.deadlineMs && a.field < b.field);
}

/** The order in which a database expires the fields of its hashes. */
export function fieldsExpireBefore(a: FieldDeadlines, b: FieldDeadlines): boolean {
  return (
    a.rankMs < b.rankMs || (a.rankMs === b.rankMs && (a.entry?.sequence ?? 0) < (b.entry?.sequence ?? 0))
  );
}
