// When keys were last removed, by slot. A key that is missing has no version, so this tells whether it may have existed in between.
// It belongs to one node, and begins with the first cross-shard read there.

import { keySlot } from "../base/key-slot.ts";
import { slotCount } from "./slots.ts";

export class RecentRemovals {
  readonly #bySlot = new Float64Array(slotCount);
  /** Up to this revision any key may have been removed. */
  #anyRevision: number;

  constructor(revision: number) {
    this.#anyRevision = revision;
  }

  note(key: string, revision: number): void {
    this.#bySlot[keySlot(key)] = revision;
  }

  noteAll(revision: number): void {
    this.#anyRevision = revision;
  }

  mayBeRemovedAfter(key: string, revision: number): boolean {
    return Math.max(this.#anyRevision, this.#bySlot[keySlot(key)]!) > revision;
  }
}
