import { expect, test } from "bun:test";
import { SeededRandom } from "../../src/base/random.ts";
import type { ResumePoint } from "../../src/rdb/rdb-reader.ts";
import { findRecord, type ReadableFile } from "../../src/rdb/record-search.ts";
import { rdbFile, string } from "./rdb-bytes.ts";
import { sized } from "../support/long-tests.ts";

const headBytes = 9;

function fileOf(bytes: Buffer): ReadableFile {
  return { sizeBytes: bytes.length, read: (into, offset) => bytes.copy(into, 0, offset) };
}

function point(offset: number): ResumePoint {
  return { writer: "redis", version: 12, offset, database: 0 };
}

/** Records with names of their own, hashes and strings in turn. */
function records(count: number): string[] {
  return Array.from({ length: count }, (_, at) => {
    const pairs = Array.from({ length: 10 }, (__, field) => string(`f${field}`) + string(`text ${at}`)).join(
      "",
    );
    return at % 2 === 0
      ? `\x00${string(`key:${at}`)}${string("v".repeat(at))}`
      : `\x04${string(`key:${at}`)}\x0a${pairs}`;
  });
}

test("findRecord() finds the next key behind bytes that are none, wherever they stand", () => {
  const all = records(20);
  for (let damaged = 0; damaged < all.length; damaged++) {
    const before = all.slice(0, damaged).join("").length + headBytes;
    const bytes = rdbFile(all.join(""));
    const next = before + all[damaged]!.length;
    // A length that lies.
    bytes.fill(0x82, before + 1, next);
    expect([damaged, findRecord(fileOf(bytes), point(before), before + 2)]).toEqual([damaged, point(next)]);
  }
});

test("findRecord() finds a deadline before the next key", () => {
  const [first = "", ...rest] = records(10);
  const bytes = rdbFile(`${first}\xfc12345678${rest.join("")}`);
  expect(findRecord(fileOf(bytes), point(headBytes), 0)).toEqual(point(headBytes + first.length));
});

test("findRecord() finds nothing in bytes that only look like keys", () => {
  const random = new SeededRandom(7);
  const length = sized({ quick: 50_000, long: 210_000 });
  const noise = Buffer.from(Uint8Array.from({ length }, () => random.below(256)));
  expect(findRecord(fileOf(noise), point(0), 0)).toBeNull();
  expect(findRecord(fileOf(Buffer.alloc(length / 2)), point(0), 0)).toBeNull();
  const text = Buffer.alloc(length, "12 short words, 3 more and 7 at the end. ");
  expect(findRecord(fileOf(text), point(0), 0)).toBeNull();
});
