// A binary heap of slots with the greatest key on top, in typed arrays.

import type { Budget } from "../../base/budget.ts";
import type { Sliced } from "../../base/slices.ts";

export class SlotHeap {
  size = 0;
  #keys = new Float64Array(64);
  #slots = new Int32Array(64);

  /** Only while it is not empty. */
  get topKey(): number {
    return this.#keys[0]!;
  }

  get topSlot(): number {
    return this.#slots[0]!;
  }

  push(key: number, slot: number): void {
    if (this.size === this.#keys.length) this.#grow();
    const keys = this.#keys;
    const slots = this.#slots;
    let at = this.size++;
    for (let parent = (at - 1) >> 1; at > 0 && keys[parent]! < key; parent = (at - 1) >> 1) {
      keys[at] = keys[parent]!;
      slots[at] = slots[parent]!;
      at = parent;
    }
    keys[at] = key;
    slots[at] = slot;
  }

  pop(): void {
    const size = --this.size;
    this.#replaceTop(this.#keys[size]!, this.#slots[size]!);
  }

  /** Keeps the `sizeMax` least keys. */
  offer(key: number, slot: number, sizeMax: number): void {
    if (this.size < sizeMax) this.push(key, slot);
    else if (key < this.topKey) this.#replaceTop(key, slot);
  }

  /** Empties it; the least key comes first. */
  *takeAll(budget: Budget): Sliced<Found[]> {
    const all: Found[] = [];
    for (; this.size > 0; this.pop()) {
      all.push({ slot: this.topSlot, distance: this.topKey });
      budget.spend(30);
      if (budget.isSliceOver) yield;
    }
    return all.toReversed();
  }

  #replaceTop(key: number, slot: number): void {
    const keys = this.#keys;
    const slots = this.#slots;
    const { size } = this;
    let at = 0;
    for (let child = 1; child < size; child = 2 * at + 1) {
      if (child + 1 < size && keys[child + 1]! > keys[child]!) child++;
      if (keys[child]! <= key) break;
      keys[at] = keys[child]!;
      slots[at] = slots[child]!;
      at = child;
    }
    keys[at] = key;
    slots[at] = slot;
  }

  #grow(): void {
    this.#keys = new Float64Array(this.#keys.buffer.transfer(2 * this.#keys.byteLength));
    this.#slots = new Int32Array(this.#slots.buffer.transfer(2 * this.#slots.byteLength));
  }
}

export interface Found {
  readonly slot: number;
  readonly distance: number;
}
