// Finds where the keys of a corrupt RDB file continue. Nothing marks the start of a record, so every offset is tried. An offset is
// a candidate if more consecutive keys can be read from it than arbitrary bytes would plausibly give, or if the file ends properly
// before that.
//
// A wrong offset can pass too: it reads several keys as parts of one value, and then continues like a right offset. So among
// candidates that meet, the one that finds the most keys up to that point wins.

import { RdbError } from "../values/rdb/rdb-error.ts";
import { RdbReader, type ResumePoint } from "./rdb-reader.ts";

/** Where to read: fills `into` from `offset` on and returns the count of bytes, less at the end. */
export interface ReadableFile {
  readonly sizeBytes: number;
  read(into: Uint8Array, offset: number): number;
}

const keysInRowMin = 8;
/** A key after the corruption that is longer than this is not found. */
const triedBytesMax = 64 * 1024 * 1024;
const windowBytes = 1024 * 1024;
/** So many bytes show nearly always that an offset is none. */
const firstBytes = 4096;
const nameBytesMax = 1024;
/** What a disk has lost; no name has that. */
const gap = "\0".repeat(8);
/** Bytes that may stand behind the opcode at the end: a checksum, and the mark that a transfer leaves. */
const tailBytes: ReadonlySet<number> = new Set([0, 8, 40, 48]);
/** Higher first bytes are no forms of values; those from `opcodesFrom` on are opcodes. */
const formMax = 36;
const opcodesFrom = 243;

/**
 * The first record after the unreadable one at `corrupt`; null if there is none. `likely` is where the reader stopped, which is
 * usually the end of that record. O(bytes up to the next record).
 */
export function findRecord(file: ReadableFile, corrupt: ResumePoint, likely: number): ResumePoint | null {
  const trial = new Trial(file, corrupt);
  const offset =
    // A length that is wrong by a little leads behind some keys; a long value is worth the risk.
    (likely > corrupt.offset + windowBytes ? trial.firstIn(likely, likely + 1) : null) ??
    trial.firstIn(corrupt.offset + 1, file.sizeBytes);
  return offset === null ? null : { ...corrupt, offset };
}

/** A quick test that rules out most offsets: a record begins with an opcode, or with a value format followed by the length of a key. */
function mayBegin(window: Uint8Array, place: number): boolean {
  const first = window[place]!;
  if (first >= opcodesFrom) return true;
  if (first > formMax) return false;
  const length = window[place + 1]!;
  return (length > 0 && length < 0x40 + (nameBytesMax >> 8)) || (length >= 0xc0 && length <= 0xc3);
}

class Trial {
  readonly #file: ReadableFile;
  readonly #corrupt: ResumePoint;
  readonly #piece = new Uint8Array(windowBytes);

  constructor(file: ReadableFile, corrupt: ResumePoint) {
    this.#file = file;
    this.#corrupt = corrupt;
  }

  /** The first record that begins in `[from, to)`, or another within it that is the better beginning; null without any. */
  firstIn(from: number, to: number): number | null {
    for (const [offset, ends] of this.#beginnings(from, to)) {
      let best = offset;
      let bestEnds = ends;
      const within = Math.min(ends[0]!, offset + windowBytes);
      for (const [other, otherEnds] of this.#beginnings(offset + 1, within)) {
        if (!findsMore(otherEnds, bestEnds)) continue;
        best = other;
        bestEnds = otherEnds;
      }
      return best;
    }
    return null;
  }

  /** All offsets in `[from, to)` that may be beginnings, each with the ends of the keys from there on. */
  *#beginnings(from: number, to: number): Generator<readonly [offset: number, ends: number[]], void, void> {
    const window = new Uint8Array(Math.min(windowBytes, to - from) + firstBytes);
    for (let start = from; start < to; start += windowBytes) {
      const length = this.#file.read(window, start);
      for (let place = 0; place < Math.min(length, windowBytes, to - start); place++) {
        if (!mayBegin(window, place)) continue;
        const bytes = window.subarray(place, Math.min(length, place + firstBytes));
        const ends = this.#endsFrom(start + place, bytes);
        if (ends !== null) yield [start + place, ends];
      }
    }
  }

  /** The ends of the keys from `offset` on, whose first bytes are `first`; null unless there are enough, or the file's end. */
  #endsFrom(offset: number, first: Uint8Array): number[] | null {
    const file = this.#file;
    const reader = new RdbReader({ ...this.#corrupt, offset }, file.sizeBytes);
    const names = new Set<string>();
    const ends: number[] = [];
    const limit = Math.min(file.sizeBytes, offset + triedBytesMax);
    try {
      for (let at = offset, piece = first; piece.length > 0; piece = this.#read(at, limit)) {
        at += piece.length;
        reader.push(piece);
        for (let record = reader.next(); record !== null; record = reader.next()) {
          if (record.kind === "command") return [...ends, record.offset];
          if (record.kind !== "key") continue;
          const { key } = record;
          if (key === "" || key.length > nameBytesMax || key.includes(gap) || names.has(key)) return null;
          names.add(key);
          if (ends.push(reader.offset) === keysInRowMin) return ends;
        }
        if (reader.record !== null) continue;
        const tail = file.sizeBytes - reader.recordOffset - 1;
        return tailBytes.has(tail) ? [...ends, file.sizeBytes] : null;
      }
    } catch (error) {
      if (error instanceof RdbError) return null;
      throw error;
    }
    return null;
  }

  #read(offset: number, end: number): Uint8Array {
    if (offset >= end) return this.#piece.subarray(0, 0);
    return this.#piece.subarray(0, this.#file.read(this.#piece, offset));
  }
}

/** Whether there are more of `ends` than of `others` up to where both meet. */
function findsMore(ends: readonly number[], others: readonly number[]): boolean {
  // All of them lie within the first key of the others.
  if (ends.at(-1)! <= others[0]!) return true;
  const count = ends.findIndex((end) => others.includes(end));
  return count >= 0 && count > others.indexOf(ends[count]!);
}
