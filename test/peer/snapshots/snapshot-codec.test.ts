import { describe, expect, test } from "bun:test";
import type { HeaderField } from "../../../src/peer/header-codec.ts";
import { packHeader, unpackHeader } from "../../../src/peer/header-codec.ts";
import {
  chunkBytesMax,
  decodeChunk,
  decodeProgress,
  encodeChunk,
  encodeProgress,
} from "../../../src/peer/snapshots/snapshot-codec.ts";
import type { SnapshotChunk, SnapshotProgress } from "../../../src/peer/snapshots/snapshot-codec.ts";
import { snapshotBytesMax } from "../../../src/peer/snapshots/snapshot-file.ts";

const chunk: SnapshotChunk = {
  term: 2 ** 40,
  run: 7,
  id: { index: 2 ** 50, term: 9, sizeBytes: snapshotBytesMax, checksum: 0xffff_ffff },
  offset: snapshotBytesMax - 5,
};
const progress: SnapshotProgress = { term: 3, run: 7, state: "installed", offset: 2 ** 33 };

/** Every change of one field to something that no field may be, one field too few, and one too many. */
function* spoiled(fields: readonly HeaderField[]): Generator<HeaderField[]> {
  for (let at = 0; at < fields.length; at++) {
    for (const wrong of [true, -1, 1.5, Number.NaN, Infinity, 2 ** 53]) yield fields.with(at, wrong);
  }
  yield fields.slice(1);
  yield [...fields, 1];
}

describe("the frames of a snapshot", () => {
  test("bring back what was encoded, through the bytes of a header", () => {
    const throughBytes = (fields: readonly HeaderField[]) => unpackHeader(packHeader(fields, 0))!;
    expect(decodeChunk(throughBytes(encodeChunk(chunk)), 5)).toEqual(chunk);
    for (const state of ["receiving", "waiting", "installed", "refused", "failed"] as const) {
      const sent = { ...progress, state };
      expect(decodeProgress(throughBytes(encodeProgress(sent)), 0)).toEqual(sent);
    }
  });

  test("are refused with any field of the wrong type, out of range or missing", () => {
    for (const fields of spoiled(encodeChunk(chunk))) expect(decodeChunk(fields, 5)).toBeString();
    for (const fields of spoiled(encodeProgress(progress))) expect(decodeProgress(fields, 0)).toBeString();
    expect(decodeProgress([3, 7, 5, 0], 0)).toBe("state is not an integer in [0, 4]");
  });

  test("are refused with bytes beyond the end, too many at once, or where none belong", () => {
    expect(decodeChunk(encodeChunk(chunk), 6)).toBe(`bytes beyond the end at ${snapshotBytesMax}`);
    expect(decodeChunk(encodeChunk({ ...chunk, offset: 0 }), chunkBytesMax + 1)).toContain("too many");
    expect(decodeProgress(encodeProgress(progress), 1)).toBe("unexpected frame body");
  });

  test("are refused when the snapshot is of a later term than its leader", () => {
    expect(decodeChunk(encodeChunk({ ...chunk, term: 8 }), 0)).toContain("after the leader's");
  });
});
