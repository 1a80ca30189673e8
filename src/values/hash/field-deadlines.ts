// The expiry times of the fields of one hash (Redis 7.4), as a sorted set. Only hashes that have any pay for them. The database keeps those
// of all its hashes in a heap by the earliest, as it does with the expiry times of keys: fields expire by the replicated clock, at the same
// place of the log on every node.

import type { HeapItem } from "../../base/heap.ts";
import type { PageRequest, SharedPart, TableReader, TableWriter } from "../pages/forkable.ts";
import { SortedSetValue } from "../sorted-set/sorted-set-value.ts";

/** The expiry times of one hash's fields. */
export class FieldDeadlines implements HeapItem {
  /** Place in the database's heap; -1 while it is in none. */
  heapIndex = -1;
  /** The earliest deadline when it was put there. */
  rankMs = Infinity;
  /** The key of the hash; null while that has none. */
  entry: { readonly sequence: number } | null = null;
  readonly #fields: SortedSetValue;
  #earliestMs = Infinity;

  constructor(fields: SortedSetValue = new SortedSetValue()) {
    this.#fields = fields;
  }

  /** Reads what `writeTables` wrote. */
  static readTables(reader: TableReader): FieldDeadlines {
    if (reader.double("count of TTLs") === 0) return new FieldDeadlines();
    const hasPages = reader.double("whether they have pages") === 1;
    const fields = hasPages
      ? SortedSetValue.readTables(reader)
      : (SortedSetValue.read(reader).next().value as SortedSetValue);
    const deadlines = new FieldDeadlines(fields);
    deadlines.#earliestMs = reader.double("expiry time");
    return deadlines;
  }

  get size(): number {
    return this.#fields.size;
  }

  /** Milliseconds since 1970; Infinity when there is none. */
  get earliestMs(): number {
    return this.#earliestMs;
  }

  /** The field with the earliest deadline, and of several the first by their bytes; there is one. */
  get earliestField(): string {
    return this.#fields.placeAt(0).member;
  }

  get sharedParts(): readonly SharedPart[] {
    return this.#fields.sharedParts;
  }

  /** Milliseconds since 1970; 0 when the field has none. */
  of(field: string): number {
    return this.#fields.scoreOf(field) ?? 0;
  }

  /** In the order of the expiry times, from 0; null beyond the last. */
  at(rank: number): { readonly name: string; readonly atMs: number } | null {
    if (rank >= this.size) return null;
    const { member, score } = this.#fields.placeAt(rank);
    return { name: member, atMs: score };
  }

  set(field: string, deadlineMs: number): void {
    this.#fields.set(field, deadlineMs);
    this.#earliestMs = this.#fields.placeAt(0).score;
  }

  /** False when the field had none. */
  delete(field: string): boolean {
    if (!this.#fields.delete(field)) return false;
    this.#earliestMs = this.size === 0 ? Infinity : this.#fields.placeAt(0).score;
    return true;
  }

  /** See `Forkable.prefetch`. */
  prefetch(field: string, request: PageRequest): void {
    this.#fields.prefetch("member", field, request);
  }

  writeTables(writer: TableWriter): void {
    const fields = this.#fields;
    writer.number(fields.size);
    if (fields.size === 0) return;
    writer.number(fields.pagedBytes > 0 ? 1 : 0);
    if (fields.pagedBytes > 0) fields.writeTables(writer);
    else for (const _ of fields.write(writer));
    writer.number(this.#earliestMs);
  }

  fork(): FieldDeadlines {
    const fork = new FieldDeadlines(this.#fields.fork());
    fork.#earliestMs = this.#earliestMs;
    return fork;
  }
}

/** The order in which a database expires the fields of its hashes. */
export function fieldsExpireBefore(a: FieldDeadlines, b: FieldDeadlines): boolean {
  return (
    a.rankMs < b.rankMs || (a.rankMs === b.rankMs && (a.entry?.sequence ?? 0) < (b.entry?.sequence ?? 0))
  );
}
