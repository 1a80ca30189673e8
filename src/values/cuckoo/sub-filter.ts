// One cuckoo filter of fixed size: buckets of slots, each with an item's fingerprint or 0. An item has two buckets, and either follows from
// the other and the fingerprint. Hashes and the choice of slots are RedisBloom's, so that both servers build the same filter.

import type { Budget } from "../../base/budget.ts";
import type { ByteString } from "../../base/byte-range.ts";
import { type Halves, murmurHash64 } from "../../base/murmur-hash.ts";
import type { PagedBytes } from "../pages/paged-bytes.ts";
import type { CellVisitor } from "../sketches/cells.ts";

export const emptySlot = 0;
const seed: Halves = { high: 0, low: 0 };
const fingerprintFactor = 0x5bd1_e995;
/** In a large filter, each bucket is a cache miss. */
const stepsPerBucket = 6;
const stepsPerKick = 20;

/** Where an item belongs. One object serves one item after the other. */
export class Probe {
  /** Its lowest bits are the number of the first bucket. */
  hash = 0;
  /** In `[1, 255]`. */
  fingerprint = 0;
  readonly #halves: Halves = { high: 0, low: 0 };

  of(item: ByteString): this {
    murmurHash64(item, seed, this.#halves);
    const { high, low } = this.#halves;
    this.hash = low;
    // The whole hash modulo 255, because 2^16 modulo 255 is 1.
    this.fingerprint = (((high >>> 16) + (high & 0xffff) + (low >>> 16) + (low & 0xffff)) % 255) + 1;
    return this;
  }
}

/** The cost of `SubFilter.find`. */
export function stepsPerSearch(bucketSize: number): number {
  return 2 * (stepsPerBucket + bucketSize);
}

/** The count of its buckets is a power of two. */
export class SubFilter {
  readonly slots: PagedBytes;
  readonly #bucketSize: number;
  readonly #mask: number;

  constructor(slots: PagedBytes, bucketSize: number) {
    this.slots = slots;
    this.#bucketSize = bucketSize;
    this.#mask = (slots.length / bucketSize - 1) | 0;
  }

  /** The first slot in the two buckets of `probe` that holds `content`; -1 if there is none. */
  find({ fingerprint, hash }: Probe, content: number): number {
    const slot = this.#findIn(hash, content);
    return slot >= 0 ? slot : this.#findIn(otherBucket(hash, fingerprint), content);
  }

  /** How often the fingerprint is in its buckets. If both are the same, it counts twice, as in RedisBloom. */
  count({ fingerprint, hash }: Probe): number {
    const first = this.#startOf(hash);
    const second = this.#startOf(otherBucket(hash, fingerprint));
    let count = 0;
    for (let at = 0; at < this.#bucketSize; at++) {
      if (this.slots.byteAt(first + at) === fingerprint) count++;
      if (this.slots.byteAt(second + at) === fingerprint) count++;
    }
    return count;
  }

  /**
   * For an item whose buckets are full: the new contents of slots that insert it by moving other fingerprints to their other buckets. Null
   * if `kickLimit` moves reach no empty slot. Changes nothing. Throws BudgetError.
   */
  planKicks(probe: Probe, kickLimit: number, budget: Budget): ReadonlyMap<number, number> | null {
    const contents = new Map<number, number>();
    let { fingerprint, hash } = probe;
    for (let kicks = 0; kicks < kickLimit; kicks++) {
      budget.spend(stepsPerKick + this.#bucketSize);
      const slot = this.#startOf(hash) + (kicks % this.#bucketSize);
      const kicked = contents.get(slot) ?? this.slots.byteAt(slot);
      contents.set(slot, fingerprint);
      fingerprint = kicked;
      hash = otherBucket(hash, kicked);
      const empty = this.#findIn(hash, emptySlot);
      if (empty >= 0) return contents.set(empty, kicked);
    }
    return null;
  }

  /** See `Sketch.visitCells`. */
  visitCells({ fingerprint, hash }: Probe, visit: CellVisitor): void {
    visit(this.slots, this.#startOf(hash), this.#bucketSize);
    visit(this.slots, this.#startOf(otherBucket(hash, fingerprint)), this.#bucketSize);
  }

  #findIn(hash: number, content: number): number {
    const start = this.#startOf(hash);
    for (let slot = start; slot < start + this.#bucketSize; slot++)
      if (this.slots.byteAt(slot) === content) return slot;
    return -1;
  }

  #startOf(hash: number): number {
    return (hash & this.#mask) * this.#bucketSize;
  }
}

function otherBucket(hash: number, fingerprint: number): number {
  return hash ^ Math.imul(fingerprint, fingerprintFactor);
}
