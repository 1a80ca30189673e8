// One of the forms in which a value may be written. Each type has an `rdb-reader.ts` under `values/`, which lists its forms by the
// numbers that Redis gave them; `formats.ts` joins the lists.
//
// A collection is built element by element, whatever its form, so that it gets the encoding that Redis 7.2 would give it and
// nothing that another server has left in its bytes. One without elements is none, as `isSpent` tells: Redis stores no key
// for it either.

import type { Value } from "../value.ts";
import type { RdbInput, Steps } from "./rdb-input.ts";

/** Reads a value to its last byte. */
export type ValueFormat = (input: RdbInput) => Steps<Value | LeftOut>;

export type ValueFormats = Readonly<Record<number, ValueFormat>>;

/**
 * The texts that a block of bytes holds in one of Redis' small forms; see `packed/`. Throws the error of `input`, from which
 * the bytes have just come, when they are not sound.
 */
export type PackedTexts = (bytes: Buffer, input: RdbInput) => Generator<string, void, void>;

/** Stands for a value that was passed over, because vlot has no such type. */
export class LeftOut {
  /** As TYPE names it, or the name that a module gave. */
  readonly type: string;

  constructor(type: string) {
    this.type = type;
  }
}
