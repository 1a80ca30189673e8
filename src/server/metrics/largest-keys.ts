// Finds the keys that take the most memory by scanning all keys: each poll continues the scan for a moment, and the scan repeats
// as long as polls arrive. The result is approximate, because keys change during the scan.

import type { Clock } from "../../base/clock.ts";
import type { KeyEntry } from "../../keyspace/key-entry.ts";
import { sizeOfKey } from "../../keyspace/key-memory.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import type { ValueType } from "../../values/value.ts";

export interface FoundKey {
  readonly key: string;
  readonly dbIndex: number;
  readonly type: ValueType;
  readonly bytes: number;
}

/** The longest time that one poll may take. */
const pollMsMax = 1;
/** The keys scanned between two readings of the clock. */
const stepKeys = 64;
export const keptMax = 50;

export class LargestKeys {
  readonly #clock: Pick<Clock, "monotonicMs">;
  readonly #keyspace: () => Keyspace | null;
  #dbIndex = 0;
  #cursor = 0;
  #walkedKeys = 0;
  /** Whether a full scan has been completed. */
  #isComplete = false;
  /** Of this round and of the last, the largest first. */
  #found: FoundKey[] = [];

  constructor(clock: Pick<Clock, "monotonicMs">, keyspace: () => Keyspace | null) {
    this.#clock = clock;
    this.#keyspace = keyspace;
  }

  /** Continues the scan for a moment; `largest` has the result so far. */
  poll(): void {
    const keyspace = this.#keyspace();
    if (keyspace === null) return;
    const endMs = this.#clock.monotonicMs() + pollMsMax;
    do if (!this.#step(keyspace)) return;
    while (this.#clock.monotonicMs() < endMs);
  }

  /** The keys found that still exist, the largest first. */
  get largest(): readonly FoundKey[] {
    const keyspace = this.#keyspace();
    if (keyspace === null) return [];
    this.#found = this.#found
      .flatMap(({ key, dbIndex }) => {
        const entry = keyspace.db(dbIndex).peek(key);
        return entry === undefined ? [] : [foundAt(dbIndex, entry)];
      })
      .sort((a, b) => b.bytes - a.bytes);
    return this.#found;
  }

  /** The share of the keys that has been scanned, from 0 to 1. */
  get seen(): number {
    if (this.#isComplete) return 1;
    const keys = this.#keyspace()?.databases.reduce((sum, { size }) => sum + size, 0) ?? 0;
    return keys === 0 ? 1 : Math.min(1, this.#walkedKeys / keys);
  }

  /** False at the end of a round. */
  #step(keyspace: Keyspace): boolean {
    const { cursor, entries } = keyspace.db(this.#dbIndex).listing.scan(this.#cursor, stepKeys);
    for (const entry of entries) this.#consider(foundAt(this.#dbIndex, entry));
    this.#walkedKeys += entries.length;
    this.#cursor = cursor;
    if (cursor !== 0) return true;
    this.#dbIndex = (this.#dbIndex + 1) % keyspace.databases.length;
    if (this.#dbIndex !== 0) return true;
    this.#isComplete = true;
    this.#walkedKeys = 0;
    return false;
  }

  #consider(found: FoundKey): void {
    const smallest = this.#found.at(-1);
    if (this.#found.length >= keptMax && smallest !== undefined && found.bytes <= smallest.bytes) return;
    const known = this.#found.findIndex(({ key, dbIndex }) => key === found.key && dbIndex === found.dbIndex);
    if (known !== -1) this.#found.splice(known, 1);
    const at = this.#found.findIndex(({ bytes }) => bytes < found.bytes);
    this.#found.splice(at === -1 ? this.#found.length : at, 0, found);
    this.#found.length = Math.min(this.#found.length, keptMax);
  }
}

function foundAt(dbIndex: number, entry: KeyEntry): FoundKey {
  return { key: entry.key, dbIndex, type: entry.type, bytes: sizeOfKey(entry) };
}
