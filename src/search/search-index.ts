// One index on one node, and the work that is left until its contents equal database 0: the keys that have changed, and the rest of a scan
// over the keys that were there before. Applying a command only records names here; `advance` does the work later.

import type { Database } from "../keyspace/database.ts";
import { IndexContents } from "./index-contents.ts";
import { coversKey, type Schema } from "./schema.ts";
import { escapedBytes } from "../base/byte-strings.ts";
import { leaveBytes } from "../keyspace/left-behind.ts";

/** With more changed keys, their names are dropped and the index is built again: that bounds the memory of a node that cannot keep up. */
const changedKeysMax = 1_000_000;
/** A scan passes so many keys that are not covered in about the time that one document takes. */
const scannedAtOnce = 16;

/** It lasts as long as its definition stays the same. */
export class SearchIndex {
  readonly name: string;
  readonly definition: string;
  readonly schema: Schema;
  /** Complete only while `isCurrent`. */
  contents: IndexContents;
  /** Queries on this node. */
  useCount = 0;
  indexingMs = 0;
  /** A recent mean; at first that of an expensive index. */
  msPerKey = 0.5;
  /** Why this node does not keep the index, as a part of a sentence; null while it does. */
  suspension: string | null = null;
  readonly #database: Database;
  readonly #changed = new Set<string>();
  /** One iterator for many keys: a new one would pass the places of all deleted entries again. */
  #oldestChanged: Iterator<string, undefined> | null = null;
  /** Null when the scan has ended. */
  #cursor: number | null = 0;
  #scanned: string[] = [];
  #scannedCount = 0;
  #isScansTurn = false;

  constructor(name: string, definition: string, schema: Schema, database: Database) {
    this.name = name;
    this.definition = definition;
    this.schema = schema;
    this.#database = database;
    this.contents = new IndexContents(schema);
  }

  get isBuilding(): boolean {
    return this.#cursor !== null || this.#scanned.length > 0;
  }

  get isCurrent(): boolean {
    return !this.hasKeysToIndex && this.suspension === null;
  }

  get hasKeysToIndex(): boolean {
    return this.#changed.size > 0 || this.isBuilding;
  }

  /** Of the scan, from 0 to 1. */
  get progress(): number {
    if (this.suspension !== null) return 0;
    return this.isBuilding ? Math.min(0.99, this.#scannedCount / Math.max(1, this.#database.size)) : 1;
  }

  get changedCount(): number {
    return this.#changed.size;
  }

  keyChanged(key: string): void {
    if (this.suspension !== null || !coversKey(this.schema, key)) return;
    if (this.#changed.size < changedKeysMax) this.#changed.add(key);
    else this.rebuild();
  }

  /** Any key may have changed. */
  rebuild(): void {
    if (this.contents.keys.idLimit > 1) this.contents = new IndexContents(this.schema);
    this.#changed.clear();
    this.#oldestChanged = null;
    this.#cursor = 0;
    this.#scanned = [];
    this.#scannedCount = 0;
    this.suspension = null;
  }

  /** Drops the contents, and does nothing until `resume` or `rebuild`. */
  suspend(cause: string): void {
    leaveBytes(this.contents.bytes);
    this.rebuild();
    this.#cursor = null;
    this.suspension = cause;
  }

  resume(): void {
    if (this.suspension !== null) this.rebuild();
  }

  /** Works until it is current, the clock shows `untilMs`, or `countMax` keys are done. To be called between commands or by a read. */
  advance(monotonicMs: () => number, untilMs: number, countMax: number = Infinity): void {
    if (!this.hasKeysToIndex) return;
    const startMs = monotonicMs();
    let nowMs = startMs;
    let indexedCount = 0;
    for (
      let count = 0;
      count < countMax && this.hasKeysToIndex && (count === 0 || nowMs < untilMs);
      count++
    ) {
      if (this.#indexNext()) indexedCount++;
      nowMs = monotonicMs();
    }
    this.indexingMs += nowMs - startMs;
    if (indexedCount > 0) this.msPerKey += ((nowMs - startMs) / indexedCount - this.msPerKey) / 4;
  }

  /** False if it has only passed some keys that are not covered. */
  #indexNext(): boolean {
    // In turns, so that steady writes cannot keep the scan from ending.
    this.#isScansTurn = this.#changed.size === 0 || (this.isBuilding && !this.#isScansTurn);
    const key = this.#isScansTurn ? this.#takeScanned() : this.#takeChanged();
    // Expired and staged keys are indexed too, and hidden by each query: nothing tells when a staged key becomes visible.
    if (key === undefined) return false;
    try {
      this.contents.update(key, this.#database.peekStored(key));
    } catch (error) {
      // A restart would index the same key again.
      this.suspend(`indexing a key has failed with ${escapedBytes(String(error), 200)}`);
    }
    return true;
  }

  #takeChanged(): string {
    this.#oldestChanged ??= this.#changed.values();
    const key = this.#oldestChanged.next().value!;
    this.#changed.delete(key);
    if (this.#changed.size === 0) this.#oldestChanged = null;
    return key;
  }

  #takeScanned(): string | undefined {
    if (this.#scanned.length === 0 && this.#cursor !== null) {
      const { cursor, entries } = this.#database.listing.scan(this.#cursor, scannedAtOnce, true);
      this.#cursor = cursor === 0 ? null : cursor;
      this.#scannedCount += entries.length;
      for (const { key } of entries) if (coversKey(this.schema, key)) this.#scanned.push(key);
    }
    return this.#scanned.pop();
  }
}
