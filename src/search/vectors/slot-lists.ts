// Collections of slots in columns, so that they grow without a long pause. In the columns a slot is stored plus one, and 0 is none.

import { IntColumn } from "../storage/columns.ts";
import type { Image } from "../storage/image.ts";

/** First in, first out. It has a slot at most once. */
export class SlotQueue {
  size = 0;
  #first = 0;
  #last = 0;
  readonly #next = new IntColumn();

  get bytes(): number {
    return this.#next.bytes;
  }

  /** Only while it is not empty. */
  get first(): number {
    return this.#first - 1;
  }

  push(slot: number): void {
    if (this.size++ === 0) this.#first = slot + 1;
    else this.#next.set(this.#last - 1, slot + 1);
    this.#last = slot + 1;
  }

  shift(): number {
    const { first } = this;
    this.#first = this.#next.get(first);
    this.size--;
    return first;
  }

  transfer(image: Image): void {
    this.size = image.number(this.size);
    this.#first = image.number(this.#first);
    this.#last = image.number(this.#last);
    this.#next.transfer(image);
  }
}

/** A deletion moves the last slot to the free position. So a loop from the last position down meets every slot that stays in the set. */
export class SlotSet {
  size = 0;
  readonly #slots = new IntColumn();
  /** By slot, plus one. */
  readonly #positions = new IntColumn();

  get bytes(): number {
    return this.#slots.bytes + this.#positions.bytes;
  }

  at(position: number): number {
    return this.#slots.get(position) - 1;
  }

  /** It does not have the slot. */
  add(slot: number): void {
    this.#slots.set(this.size++, slot + 1);
    this.#positions.set(slot, this.size);
  }

  delete(slot: number): void {
    const position = this.#positions.get(slot) - 1;
    if (position < 0) return;
    const last = this.at(--this.size);
    this.#slots.set(position, last + 1);
    this.#positions.set(last, position + 1);
    this.#positions.set(slot, 0);
  }

  transfer(image: Image): void {
    this.size = image.number(this.size);
    this.#slots.transfer(image);
    this.#positions.transfer(image);
  }
}
