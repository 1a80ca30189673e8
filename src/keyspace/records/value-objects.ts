// The values of one database that are objects or long strings, by number. It counts the keys that hold each object, so that its pages are
// freed with the last.

import { type Forkable, freeValue } from "../../values/pages/forkable.ts";
import { dataBytesOf, overheadBytesOf, pagedBytesOf, type Value } from "../../values/value.ts";
import { leaveBytes } from "../left-behind.ts";
import { Objects } from "./objects.ts";
import type { OpenCollections } from "./open-collections.ts";

const measures = { sizeOf: dataBytesOf, overheadOf: overheadBytesOf, pagedOf: pagedBytesOf };

/** Values are read, and their sizes asked for, through `all`. */
export class ValueObjects {
  readonly all = new Objects<Value>(measures);
  readonly #open: OpenCollections;

  constructor(open: OpenCollections) {
    this.#open = open;
  }

  /**
   * What the objects take of a tier's budget, less their `dataBytes`. Pages are counted by the tier. The rest counts half as much again: as a
   * tier replaces objects, they leave garbage and partly used memory, which blocks do not.
   */
  get hotCorrectionBytes(): number {
    const { dataBytes, overheadBytes, pagedBytes } = this.all;
    return overheadBytes - pagedBytes + Math.floor((dataBytes + overheadBytes - pagedBytes) / 2);
  }

  /** Returns its number. */
  add(value: Value): number {
    if (typeof value === "object") value.holders++;
    return this.all.add(value);
  }

  /** The value may be used until the command ends. */
  drop(at: number): void {
    const value = this.all.delete(at);
    this.#leave(value);
    if (typeof value === "object") this.#open.drop(value);
  }

  /** From now on, `attach` is called for each value that is large enough to move by pages, whenever it has been used. */
  watchPaged(attach: (value: Forkable) => void): void {
    this.all.onPaged = (value) => attach(value as Forkable);
    this.all.remeasurePaged();
  }

  /** See `Objects.discard`. */
  discard(): boolean {
    return this.all.discard((value) => {
      this.#leave(value);
      if (typeof value === "object" && --value.holders === 0) freeValue(value);
    });
  }

  /** Counts the garbage of `value`. A tier frees and counts the data of pages itself. */
  #leave(value: Value): void {
    const freedBytes = this.all.onPaged === null ? 0 : pagedBytesOf(value);
    leaveBytes(dataBytesOf(value) + overheadBytesOf(value) - freedBytes);
  }
}
