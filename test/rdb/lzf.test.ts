import { expect, test } from "bun:test";
import { bytesOf } from "../../src/base/byte-strings.ts";
import { RdbInput } from "../../src/values/rdb/rdb-input.ts";
import { decompressLzf, readString } from "../../src/values/rdb/strings.ts";

const letters = "ABCDEFGHIJKLMNOPQRSTUVWXYZ012345";

function unpacked(packed: string, length: number): string | null {
  return decompressLzf(bytesOf(packed), length)?.toString("latin1") ?? null;
}

test.each([
  ["bytes as they are", "\x02abc", "abc"],
  ["a short copy", "\x02abc\x20\x02", "abcabc"],
  ["a copy of what it writes itself", "\x00a\xe0\x7c\x00", "a".repeat(134)],
  ["a distance of more than 256", `${`\x1f${letters}`.repeat(9)}\x21\x1f`, `${letters.repeat(9)}ABC`],
  ["nothing", "", ""],
])("decompressLzf() unpacks %s", (_, packed, text) => {
  expect(unpacked(packed, text.length)).toBe(text);
});

test.each([
  ["fewer bytes than said", "\x02abc", 4],
  ["more bytes than said", "\x02abc", 2],
  ["a copy from before the start", "\x00a\x20\x01", 4],
  ["a copy past the end", "\x02abc\x20\x02", 5],
  ["bytes that are missing", "\x05abc", 6],
  ["a copy without its distance", "\x00a\x20", 4],
  ["a long copy without its distance", "\x00a\xe0\x01", 11],
  ["a length that no such input can have", "\x00a", 1e15],
])("decompressLzf() refuses %s", (_, packed, length) => {
  expect(unpacked(packed, length)).toBeNull();
});

test("compressed strings may be limited in what they stand for together", () => {
  const input = new RdbInput();
  input.unpackedBytesLeft = 19;
  const tenBytes = "\xc3\x05\x0a\x00a\xe0\x00\x00";
  input.push(bytesOf(tenBytes + tenBytes));
  expect(readString(input).next().value).toBe("a".repeat(10));
  expect(() => readString(input).next()).toThrow("too much compressed text");
});
