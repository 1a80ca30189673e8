import { describe, expect, test } from "bun:test";
import { SeededRandom } from "../../src/base/random.ts";
import {
  bufferLengthMin,
  byteAt,
  editableBytes,
  editedValue,
  piecesOf,
} from "../../src/values/string/string-bytes.ts";
import { StringBuffer } from "../../src/values/string/string-buffer.ts";
import { lengthOf, sliceOf, stringOf } from "../../src/values/string/string-value.ts";

describe("editableBytes() and editedValue()", () => {
  test("leave a short string text, and make a long one a buffer that stays", () => {
    const short = editableBytes("abc", 5);
    short.write(4, "!");
    expect(editedValue(short)).toBe("abc\0!");
    expect(editedValue(editableBytes(12, 2))).toBe("12");
    const long = editedValue(editableBytes("abc", bufferLengthMin));
    expect(long).toBeInstanceOf(StringBuffer);
    expect(stringOf(long)).toBe("abc".padEnd(bufferLengthMin, "\0"));
    expect(editedValue(editableBytes(long, 0))).toBe(long);
  });

  test("show nothing of the string that was edited before", () => {
    editedValue(editableBytes("x".repeat(100), 100));
    expect(editedValue(editableBytes("a", 50))).toBe("a".padEnd(50, "\0"));
    const shortened = editableBytes("x".repeat(100), 100);
    shortened.replace(10, 100, []);
    shortened.extend(12);
    expect(editedValue(shortened)).toBe("xxxxxxxxxx\0\0");
  });
});

test("a StringBuffer is at every step what a string would be", () => {
  const random = new SeededRandom(7);
  let text = "begin";
  const buffer = new StringBuffer(text);
  for (let step = 0; step < 3000; step++) {
    const from = random.below(text.length + 1);
    const to = from + random.below(Math.min(8, text.length - from + 1));
    const piece = String.fromCharCode(...Array.from({ length: random.below(9) }, () => random.below(256)));
    if (random.below(2) === 0) {
      buffer.replace(from, to, Buffer.from(piece, "latin1"));
      text = text.slice(0, from) + piece + text.slice(to);
    } else {
      const offset = from + random.below(20);
      buffer.write(offset, piece);
      text = text.slice(0, offset).padEnd(offset, "\0") + piece + text.slice(offset + piece.length);
    }
    expect(buffer.text).toBe(text);
  }
  expect(lengthOf(buffer)).toBe(text.length);
  expect(sliceOf(buffer, 3, 10)).toBe(text.slice(3, 10));
  expect(sliceOf(buffer, text.length - 2, text.length + 5)).toBe(text.slice(-2));
  expect(sliceOf(buffer, text.length + 2, text.length + 5)).toBe("");
  expect(byteAt(buffer, 1)).toBe(text.charCodeAt(1));
  expect(byteAt(buffer, text.length)).toBe(0);
});

test("piecesOf() gives the bytes of a range, of either form, where words may begin", () => {
  const text = Array.from({ length: 200_000 }, (_, at) => String.fromCharCode((at * 7) % 251)).join("");
  for (const value of [text, new StringBuffer(text)]) {
    for (const [from, to] of [
      [0, text.length],
      [1, 150_000],
      [65_536, 65_540],
      [5, 5],
    ] as const) {
      let read = "";
      for (const piece of piecesOf(value, from, to)) {
        expect(piece.byteOffset % 4).toBe(0);
        read += piece.latin1Slice();
      }
      expect(read === text.slice(from, to)).toBe(true);
    }
  }
  expect([...piecesOf(-12, 0, 3)].map((piece) => piece.latin1Slice())).toEqual(["-12"]);
});
