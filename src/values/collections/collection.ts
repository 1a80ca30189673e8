// What lists, sets, hashes, sorted sets and streams have in common, and how they write themselves into a snapshot or a digest.

import type { TextOutput } from "./listpack-entry.ts";
import type { Forkable } from "../pages/forkable.ts";
import type { CollectionType } from "../table.ts";

/** Names as OBJECT ENCODING spells them; each stands for the form that Redis would have chosen. */
export type CollectionEncoding =
  "listpack" | "listpackex" | "quicklist" | "intset" | "hashtable" | "skiplist" | "stream" | "raw";

/** The number by which the keyspace tells the forms of packed collections apart. It is stored in memory only. */
export type PackedForm = number;
export const packedForms = { list: 1, set: 2, integers: 3, hash: 4, zset: 5 } as const;

/** Names with their values, by which a key can be found. A name may occur twice. */
export type Labels = readonly (readonly [name: string, value: string])[];

/** A value with elements. It knows no key: whoever changes one tells the database (`Database.changed`). */
export interface Collection extends Forkable {
  /** As TYPE names it, in lower case. */
  readonly type: CollectionType;
  readonly encoding: CollectionEncoding;
  /** Count of elements. */
  readonly size: number;
  /** Its key must go, since nothing is left in it. */
  readonly isSpent: boolean;
  /** Its share of `Keyspace.dataBytes`; see data-size.ts. For one that can be packed into a record, its bytes there. O(1). */
  readonly dataBytes: number;
  /** What it adds to that from feature level 15 on, where `dataBytes` is far below its memory. 0 for one that can be packed. O(1). */
  readonly overheadBytes?: number;
  fork(): Collection;
  /**
   * Writes everything that a client could ever observe, so that the reader of its type makes an equal value of it. Pauses
   * after every few numbers and texts: the writer may begin a new chunk there. It must not change meanwhile.
   */
  write(writer: PartWriter): Generator<void, void, void>;
}

/** What comes by `bulk` and `bulkSlice`, from where texts lie as bytes, is the same as by `text`. */
export interface PartWriter extends TextOutput {
  /** An integer, or any double. */
  number(value: number): void;
  /** A byte string of any length. */
  text(text: string): void;
  /**
   * The value has passed an element that is much work, here or for the reader, beside the little that is written of it. If true, it has to
   * pause; that pause changes no number or text.
   */
  skip?(): boolean;
}

/** For `PartWriter.skip`. */
export const skipsPerPause = 512;

/** Reads in the order of writing; whatever is not as asked for throws. */
export interface PartReader {
  readonly isAtEnd: boolean;
  /** An integer in `[min, max]`; `what` names it in the error. */
  integer(what: string, min: number, max: number): number;
  /** Any double but NaN. */
  double(what: string): number;
  text(): string;
  /** The error of a text or a number that no version wrote. */
  damage(finding: string): Error;
}

/**
 * Reads a collection from one chunk or several: pauses when a chunk is at its end, and takes the next one's reader. A pause may
 * yield the value so far, so that its pages can move to the tier before it is complete.
 */
export type PartSteps<Value> = Generator<Forkable | undefined, Value, PartReader>;

/** An integer of any sign and size, for a number that a command's argument decides and that no reader's safety depends on. */
export function anyInteger(reader: PartReader, what: string): number {
  return reader.integer(what, -Number.MAX_VALUE, Number.MAX_VALUE);
}

/** The reader to go on with: the same, or when it is at its end the next chunk's. */
export function* more(reader: PartReader, partial?: Forkable): PartSteps<PartReader> {
  return reader.isAtEnd ? yield partial : reader;
}
