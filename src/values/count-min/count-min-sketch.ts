// The count-min sketch of a key: a grid of counters (sketches/grid.ts), each of 4 bytes with the lowest first. An increment adds to all of an
// item's counters, and the least of them is the item's estimate.

import type { ByteString } from "../../base/byte-range.ts";
import {
  addToUint64,
  lowerHalfOf,
  type Uint64,
  uint64FromHalves,
  upperHalfOf,
} from "../../base/numbers/uint64.ts";
import {
  type Collection,
  more,
  type PartReader,
  type PartSteps,
  type PartWriter,
} from "../collections/collection.ts";
import type { PageRequest, SharedPart, TableReader, TableWriter } from "../pages/forkable.ts";
import { PagedBytes } from "../pages/paged-bytes.ts";
import { type CellVisitor, prefetchCells, type Sketch } from "../sketches/cells.ts";
import { cellOf, countMax, type Grid } from "../sketches/grid.ts";
import { readRows, sketchBytesMax, textCountOf, writeRows } from "../sketches/rows.ts";

export const counterBytes = 4;
/** As `dataBytes` counts them. */
const objectBytes = 450;

/** The `dataBytes` of a sketch of that size, which may be beyond `sketchBytesMax`. */
export function dataBytesFor({ depth, width }: Grid): number {
  return objectBytes + width * depth * counterBytes;
}

/** Its callers charge the budget, because the work of each method is known beforehand. */
export class CountMinSketch implements Collection, Grid, Sketch {
  readonly type = "cmsk-type";
  readonly encoding = "raw";
  readonly isSpent = false;
  readonly width: number;
  readonly depth: number;
  readonly counters: PagedBytes;
  /** The sum of all increments. It wraps around. */
  total: Uint64;
  holders = 0;

  /** `grid` is within the limit on the size. */
  constructor(
    { depth, width }: Grid,
    total: Uint64 = 0,
    counters: PagedBytes = new PagedBytes(width * depth * counterBytes),
  ) {
    this.width = width;
    this.depth = depth;
    this.total = total;
    this.counters = counters;
  }

  /** Reads what `write` wrote. */
  static *read(first: PartReader): PartSteps<CountMinSketch> {
    const reader = yield* more(first);
    const sketch = new CountMinSketch(readGrid(reader), readTotal(reader));
    yield* readRows(reader, [sketch.counters], sketch);
    return sketch;
  }

  /** Reads what `writeTables` wrote. */
  static readTables(reader: TableReader): CountMinSketch {
    return new CountMinSketch(readGrid(reader), readTotal(reader), PagedBytes.readTables(reader));
  }

  /** The count of the texts with its counters in a snapshot. */
  get size(): number {
    return textCountOf([this.counters]);
  }

  get dataBytes(): number {
    return objectBytes + this.counters.length;
  }

  get pagedBytes(): number {
    return this.counters.length;
  }

  get sharedParts(): readonly SharedPart[] {
    return [this.counters.table];
  }

  get newestRow(): PagedBytes {
    return this.counters;
  }

  /** At least the sum of the item's increments, or `countMax`. */
  estimate(item: ByteString): number {
    let least = countMax;
    for (let row = 0; row < this.depth; row++)
      least = Math.min(least, this.counters.wordAt(cellOf(this, item, row) * counterBytes));
    return least;
  }

  /** Returns the item's new estimate. `increment` is not negative. */
  increase(item: ByteString, increment: number | bigint): number {
    let least = countMax;
    for (let row = 0; row < this.depth; row++) {
      const offset = cellOf(this, item, row) * counterBytes;
      const count = Math.min(this.counters.wordAt(offset) + Number(increment), countMax);
      this.counters.setWord(offset, count);
      least = Math.min(least, count);
    }
    this.total = addToUint64(this.total, increment);
    return least;
  }

  prefetch(name: string, text: string, request: PageRequest): void {
    if (name === "item") prefetchCells(this, text, request);
  }

  visitCells(item: ByteString, cellsMax: number, visit: CellVisitor): void {
    for (let row = 0; row < Math.min(this.depth, cellsMax); row++)
      visit(this.counters, cellOf(this, item, row) * counterBytes, counterBytes);
  }

  fork(): CountMinSketch {
    return new CountMinSketch(this, this.total, this.counters.fork());
  }

  /** Its width and depth, the upper and lower half of its total, and its counters as one row. */
  *write(writer: PartWriter): Generator<void, void, void> {
    this.#writeHeader(writer);
    yield* writeRows(writer, [this.counters]);
  }

  writeTables(writer: TableWriter): void {
    this.#writeHeader(writer);
    this.counters.writeTables(writer);
  }

  #writeHeader(writer: PartWriter): void {
    for (const number of [this.width, this.depth, upperHalfOf(this.total), lowerHalfOf(this.total)])
      writer.number(number);
  }
}

function readGrid(reader: PartReader): Grid {
  const grid = {
    width: reader.integer("width of a sketch", 1, sketchBytesMax),
    depth: reader.integer("depth of a sketch", 1, sketchBytesMax),
  };
  if (dataBytesFor(grid) > sketchBytesMax) throw reader.damage("the size of a count-min sketch");
  return grid;
}

function readTotal(reader: PartReader): Uint64 {
  const readHalf = (): number => reader.integer("total of a sketch", 0, 0xffff_ffff);
  return uint64FromHalves(readHalf(), readHalf());
}
