// Gives byte strings dense ids from 1 on, and uses the ids of removed ones again. The hash table grows by one bucket at a time (linear
// hashing), so no operation takes long, and nothing is on the heap.

import { hashSeed, seededHashOf } from "../../values/collections/string-hash.ts";
import { IntColumn } from "./columns.ts";
import { TextColumn } from "./text-column.ts";
import type { Image } from "./image.ts";

/** Operations take O(length of the text). */
export class Dictionary {
  readonly texts = new TextColumn();
  size = 0;
  /** All ids are below it. */
  idLimit = 1;
  readonly #buckets = new IntColumn();
  /** The next id in the same bucket, or the next free id. */
  readonly #next = new IntColumn();
  readonly #hashes = new IntColumn();
  #seed = hashSeed();
  #firstFree = 0;
  #bucketCount = 1;
  /** The smallest `2^n - 1` that covers all buckets. */
  #mask = 0;

  get bytes(): number {
    return this.texts.bytes + this.#buckets.bytes + this.#next.bytes + this.#hashes.bytes;
  }

  has(id: number): boolean {
    return this.texts.lengthOf(id) >= 0;
  }

  /** 0 for a text that is not there. */
  idOf(text: string): number {
    const hash = seededHashOf(text, this.#seed);
    let id = this.#buckets.get(this.#bucketOf(hash));
    while (id !== 0 && (this.#hashes.get(id) !== hash || this.texts.compareWith(id, text) !== 0))
      id = this.#next.get(id);
    return id;
  }

  /** `text` must not be there. */
  add(text: string): number {
    const id = this.#firstFree === 0 ? this.idLimit++ : this.#firstFree;
    this.#firstFree = this.#firstFree === 0 ? 0 : this.#next.get(id);
    this.texts.set(id, text);
    this.#hashes.set(id, seededHashOf(text, this.#seed));
    this.#link(id);
    if (++this.size > this.#bucketCount) this.#addBucket();
    return id;
  }

  remove(id: number): void {
    const next = this.#next;
    const bucket = this.#bucketOf(this.#hashes.get(id));
    let before = this.#buckets.get(bucket);
    if (before === id) this.#buckets.set(bucket, next.get(id));
    else {
      while (next.get(before) !== id) before = next.get(before);
      next.set(before, next.get(id));
    }
    this.texts.remove(id);
    next.set(id, this.#firstFree);
    this.#firstFree = id;
    this.size--;
  }

  transfer(image: Image): void {
    for (const part of [this.texts, this.#buckets, this.#next, this.#hashes]) part.transfer(image);
    this.#seed = image.number(this.#seed);
    this.size = image.number(this.size);
    this.idLimit = image.number(this.idLimit);
    this.#firstFree = image.number(this.#firstFree);
    this.#bucketCount = image.number(this.#bucketCount);
    this.#mask = image.number(this.#mask);
  }

  #bucketOf(hash: number): number {
    const bucket = hash & this.#mask;
    return bucket < this.#bucketCount ? bucket : bucket & (this.#mask >>> 1);
  }

  #link(id: number): void {
    const bucket = this.#bucketOf(this.#hashes.get(id));
    this.#next.set(id, this.#buckets.get(bucket));
    this.#buckets.set(bucket, id);
  }

  #addBucket(): void {
    const added = this.#bucketCount++;
    if (added > this.#mask) this.#mask = this.#mask * 2 + 1;
    const split = added & (this.#mask >>> 1);
    let id = this.#buckets.get(split);
    this.#buckets.set(split, 0);
    while (id !== 0) {
      const next = this.#next.get(id);
      this.#link(id);
      id = next;
    }
  }
}
