// Ids in an order that their owner defines: a list of sorted blocks. Adding and removing take a binary search and a move within one block.

import { firstWhere } from "../../base/binary-search.ts";
import type { Budget } from "../../base/budget.ts";
import type { Sliced } from "../../base/slices.ts";
import type { Image } from "./image.ts";

const blockLength = 512;

interface Block {
  ids: Int32Array;
  count: number;
  /** An image has seen `ids`, which have to be copied before a change. */
  isShared: boolean;
}

/** A place in the order, valid until the next change. */
export interface Place {
  readonly block: number;
  readonly offset: number;
}

/** Up to some tens of millions. */
export class OrderedIds {
  /** Only a sole block can be empty. */
  #blocks: Block[] = [{ ids: new Int32Array(8), count: 0, isShared: false }];
  readonly #compare: (id: number, other: number) => number;
  /** What `add` or `remove` looks for. */
  #sought = 0;
  readonly #isBeforeSought = (id: number): boolean => this.#compare(id, this.#sought) < 0;

  /** `compare` is 0 only for the same id, and must not change for ids that are inside. */
  constructor(compare: (id: number, other: number) => number) {
    this.#compare = compare;
  }

  get bytes(): number {
    return this.#blocks.length * this.#blocks[0]!.ids.byteLength;
  }

  add(id: number): void {
    this.#sought = id;
    const place = this.find(this.#isBeforeSought);
    const block = this.#writable(place.block);
    block.ids.copyWithin(place.offset + 1, place.offset, block.count++);
    block.ids[place.offset] = id;
    if (block.count < block.ids.length) return;
    const ids = new Int32Array(Math.min(blockLength, 2 * block.count));
    if (block.count < blockLength) {
      ids.set(block.ids);
      block.ids = ids;
      return;
    }
    block.count = blockLength / 2;
    ids.set(block.ids.subarray(block.count));
    this.#blocks.splice(place.block + 1, 0, { ids, count: block.count, isShared: false });
  }

  /** `id` must be inside. */
  remove(id: number): void {
    this.#sought = id;
    const place = this.find(this.#isBeforeSought);
    const blocks = this.#blocks;
    const block = this.#writable(place.block);
    block.ids.copyWithin(place.offset, place.offset + 1, block.count--);
    if (blocks.length === 1) return;
    const at = Math.max(0, place.block - 1);
    const left = blocks[at]!;
    const right = blocks[at + 1]!;
    if (block.count > 0 && left.count + right.count > blockLength / 2) return;
    this.#writable(at).ids.set(right.ids.subarray(0, right.count), left.count);
    left.count += right.count;
    blocks.splice(at + 1, 1);
  }

  /** The place of the first id for which `isBefore` is false. */
  find(isBefore: (id: number) => boolean): Place {
    const blocks = this.#blocks;
    const block = firstWhere(
      0,
      blocks.length - 1,
      (at) => !isBefore(blocks[at]!.ids[blocks[at]!.count - 1]!),
    );
    const { ids, count } = blocks[block]!;
    return { block, offset: firstWhere(0, count, (at) => !isBefore(ids[at]!)) };
  }

  /** How many ids are in `[from, to)`. O(blocks between them). */
  count(from: Place, to: Place): number {
    let count = to.offset - from.offset;
    for (let at = from.block; at < to.block; at++) count += this.#blocks[at]!.count;
    return to.block < from.block ? 0 : Math.max(0, count);
  }

  /** Visits the ids in `[from, to)`. */
  *forEach(from: Place, to: Place, budget: Budget, visit: (id: number) => void): Sliced {
    for (let at = from.block; at <= to.block; at++) {
      const { ids, count } = this.#blocks[at]!;
      const end = at === to.block ? to.offset : count;
      for (let offset = at === from.block ? from.offset : 0; offset < end; offset++) {
        budget.spend(4);
        visit(ids[offset]!);
        if (budget.isSliceOver) yield;
      }
    }
  }

  transfer(image: Image): void {
    const counts = image.numbers(this.#blocks.map(({ count }) => count));
    const pages = image.pages(this.#blocks.map(({ ids }) => ids));
    this.#blocks = pages.map((ids, at) => ({ ids, count: counts[at]!, isShared: true }));
  }

  #writable(at: number): Block {
    const block = this.#blocks[at]!;
    if (block.isShared) block.ids = block.ids.slice();
    block.isShared = false;
    return block;
  }
}
