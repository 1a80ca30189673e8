// How the probabilistic types ("sketches") store their bits and counters, which are rows of bytes of known lengths.
//
//   in a snapshot     the count of the texts of all rows; each row in texts of 32 kB and a rest
//   in an RDB file    each row is one string part

import { bytesOf } from "../../base/byte-strings.ts";
import { more, type PartReader, type PartSteps, type PartWriter } from "../collections/collection.ts";
import type { Forkable } from "../pages/forkable.ts";
import { PagedBytes } from "../pages/paged-bytes.ts";
import { readBytesPart, readTextPart, writeStringPart } from "../rdb/module-parts.ts";
import type { RdbInput, Steps } from "../rdb/rdb-input.ts";
import type { Chunks, RdbOutput } from "../rdb/rdb-output.ts";

/** Of one sketch, whose DUMP payload then fits into one argument. It decides the results of log entries: a change needs a feature level. */
export const sketchMegabytesMax = 500;
export const sketchBytesMax = sketchMegabytesMax * 1024 * 1024;

const textBytes = 32 * 1024;
/** Redis writes a string of up to so many bytes as an integer if the bytes happen to be its digits. */
const integerCharsMax = 11;

/** The count of the texts that `writeRows` writes. */
export function textCountOf(rows: readonly PagedBytes[]): number {
  return rows.reduce((sum, { length }) => sum + Math.ceil(length / textBytes), 0);
}

/** As `Collection.write`. */
export function* writeRows(writer: PartWriter, rows: readonly PagedBytes[]): Generator<void, void, void> {
  writer.number(textCountOf(rows));
  for (const row of rows) {
    for (const text of textsOf(row)) {
      writer.text(text);
      yield;
    }
  }
}

/** Fills the `rows` of `sketch` with what `writeRows` wrote. Returns the reader to continue with. */
export function* readRows(
  first: PartReader,
  rows: readonly PagedBytes[],
  sketch: Forkable,
): PartSteps<PartReader> {
  let reader = yield* more(first);
  const count = textCountOf(rows);
  reader.integer("count of a sketch's pages", count, count);
  for (const row of rows) {
    for (let at = 0; at < row.length; at += textBytes) {
      reader = yield* more(reader, sketch);
      const page = bytesOf(reader.text());
      if (page.length !== Math.min(textBytes, row.length - at)) throw reader.damage("a sketch's page");
      row.write(at, page);
    }
  }
  return reader;
}

/** Writes the row without a copy of all of it. */
export function* writeRowPart(output: RdbOutput, row: PagedBytes): Chunks {
  yield* writeStringPart(output, row.length, textsOf(row));
}

/** Null unless the part has `length` bytes. */
export function* readRowPart(input: RdbInput, length: number): Steps<PagedBytes | null> {
  const bytes = length > integerCharsMax ? yield* readBytesPart(input) : bytesOf(yield* readTextPart(input));
  if (bytes.length !== length) return null;
  const row = new PagedBytes(length);
  row.write(0, bytes);
  return row;
}

function* textsOf(row: PagedBytes): Generator<string, void, void> {
  for (let at = 0; at < row.length; at += textBytes)
    yield row.bytesIn(at, Math.min(row.length, at + textBytes)).latin1Slice();
}
