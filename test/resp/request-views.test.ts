// The views that the request parser returns stay valid until they are released, and then large chunks are freed.

import { expect, spyOn, test } from "bun:test";
import { asString, ByteRange } from "../../src/base/byte-range.ts";
import { SeededRandom } from "../../src/base/random.ts";
import { encodeRequests } from "../../src/resp/request-encoder.ts";
import { RequestParser } from "../../src/resp/request-parser.ts";

const seed = Number(process.env["SEED"] ?? 1);
const lengths = [0, 1, 9, 10, 128, 4000, 4096, 9000, 70_000];

function cut(bytes, nextLength) {
  const chunks = [];
  for (let at = 0; at < bytes.length; at += chunks.at(-1).length)
    chunks.push(Buffer.from(new Uint8Array(bytes.subarray(at, at + nextLength())).buffer));
  return chunks;
}

function viewsIn(chunks) {
  const parser = new RequestParser({ maxBulkBytes: 200_000 }, true);
  const read = [];
  for (const chunk of chunks) {
    parser.push(chunk);
    for (let views = parser.next(); views !== null; views = parser.next()) read.push(views);
  }
  expect(parser.error).toBeNull();
  return read;
}

test(`commands of any length, cut anywhere and released in any order (seed ${seed})`, () => {
  const random = new SeededRandom(seed);
  const text = () =>
    `${random.below(1000)}\xff\r\n$1`.repeat(12_000).slice(0, lengths[random.below(lengths.length)]);
  for (let round = 0; round < 60; round++) {
    const sent = Array.from({ length: 12 }, () => ["SET", ...Array.from({ length: random.below(4) }, text)]);
    sent.push(Array.from({ length: 60 + random.below(10) }, (_, at) => String(at)));
    const longest = [40, 3000, 100_000][round % 3];
    const chunks = cut(encodeRequests(sent), () => 1 + random.below(longest));
    const read = viewsIn(chunks);
    expect(read).toHaveLength(sent.length);
    while (read.length > 0) {
      const at = random.below(read.length);
      const [views] = read.splice(at, 1);
      expect(views.all.map(asString)).toEqual(sent.splice(at, 1)[0]);
      views.release();
    }
    expect(chunks.filter(({ length }) => length >= 8192)).toEqual([]);
  }
});

test("a long value that arrives in pieces stays bytes, also with options behind it", () => {
  const sent = [["SET", "k", "v".repeat(65_000), "EX", "10"]];
  const [views] = viewsIn(cut(encodeRequests(sent), () => 1448));
  expect(views.all[2]).toBeInstanceOf(ByteRange);
  expect(views.strings).toEqual(sent[0]);
});

test("the start of a long value is not copied before more arrives, and counts as arrived", () => {
  const sent = [["SET", "k", "v".repeat(150_000)]];
  const [first, second] = cut(encodeRequests(sent), () => 100_000);
  const parser = new RequestParser({ maxBulkBytes: 200_000 }, true);
  const allocate = spyOn(Buffer, "allocUnsafeSlow");
  parser.push(first);
  const [views, allocations] = [parser.next(), allocate.mock.calls.length];
  allocate.mockRestore();
  expect([views, allocations]).toEqual([null, 0]);
  expect(parser.arrivedBytes).toBeWithin(100_000, 100_100);
  expect(parser.expectedBytes).toBeWithin(150_000, 150_100);
  parser.push(second);
  expect(parser.next().strings).toEqual(sent[0]);
});

test("views that are held outlive the release by their first user", () => {
  const [first] = viewsIn([Buffer.from(encodeRequests([["GET", "a"]]))]);
  first.hold().release();
  viewsIn([Buffer.from(encodeRequests([["GET", "b"]]))]);
  expect(first.strings).toEqual(["GET", "a"]);
  first.release();
  expect(() => first.release()).toThrow("released once for each user");
});

test("an incomplete command does not hold a much larger chunk", () => {
  const last = ["SET", "key", "v".repeat(100)];
  const bytes = encodeRequests([["SET", "large", "v".repeat(50_000)], last]);
  for (let missing = 1; missing < 125; missing++) {
    const [first, second] = cut(bytes, () => bytes.length - missing);
    const parser = new RequestParser({ maxBulkBytes: 200_000 }, true);
    parser.push(first);
    parser.next().release();
    expect([parser.next(), first.length]).toEqual([null, 0]);
    parser.push(second);
    expect(parser.next().all.map(asString)).toEqual(last);
  }
});
