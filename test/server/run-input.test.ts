// The scanner and the parser, taking turns on one input, read the commands that the parser reads alone.

import { expect, test } from "bun:test";
import { ArgumentViews } from "../../src/base/argument-views.ts";
import { SeededRandom } from "../../src/base/random.ts";
import { Run } from "../../src/node/requests/run.ts";
import { encodeRequests } from "../../src/resp/request-encoder.ts";
import { RequestParser } from "../../src/resp/request-parser.ts";
import { RunInput } from "../../src/server/client/run-input.ts";

const seed = Number(process.env["SEED"] ?? 1);
const limits = { maxBulkBytes: 200_000 };
const lengths = [0, 1, 9, 10, 128, 4000, 4096, 9000, 70_000];

function byParser(bytes) {
  const parser = new RequestParser(limits, true);
  parser.push(bytes);
  const read = [];
  for (let args = parser.next(); args !== null; args = parser.next()) read.push(args);
  return { read, error: parser.error, usedBytes: parser.usedBytes };
}

/** As a connection does it. Runs keep their chunks until all input has been read. */
function byTurns(chunks) {
  const input = new RunInput(limits, true);
  const views = new ArgumentViews();
  const steps = [];
  const step = () => {
    if (input.begin(1)) {
      const run = new Run(null, 0, input.bytes, null);
      const end = input.scan(input.position, views);
      if (end > 0) {
        run.add(input.position, end, false);
        input.taken(run);
        return (
          steps.push(
            [...views.all].map(
              ({ bytes, from, length }) =>
                () =>
                  Buffer.from(bytes.subarray(from, from + length)).latin1Slice(),
            ),
          ) > 0
        );
      }
      const joined = input.joinCutCommand();
      if (joined !== "no") return joined === "joined";
    }
    const args = input.parser.next();
    return args !== null && steps.push(args) > 0;
  };
  for (const chunk of chunks) {
    input.parser.push(chunk);
    while (step());
  }
  const read = steps.map((args) => args.map((arg) => (typeof arg === "string" ? arg : arg())));
  const viewed = steps.filter(([name]) => typeof name !== "string").length;
  return { result: { read, error: input.parser.error, usedBytes: input.parser.usedBytes }, viewed };
}

function cut(bytes, nextLength) {
  const chunks = [];
  for (let at = 0; at < bytes.length; at += chunks.at(-1).length)
    chunks.push(Buffer.from(new Uint8Array(bytes.subarray(at, at + nextLength())).buffer));
  return chunks;
}

test(`commands of any length, cut anywhere (seed ${seed})`, () => {
  const random = new SeededRandom(seed);
  const text = () =>
    `${random.below(1000)}\xff\r\n$1`.repeat(12_000).slice(0, lengths[random.below(lengths.length)]);
  for (let round = 0; round < 60; round++) {
    const sent = Array.from({ length: 12 }, () => ["SET", ...Array.from({ length: random.below(4) }, text)]);
    const bytes = encodeRequests(sent);
    const longest = [40, 3000, 100_000][round % 3];
    const { result } = byTurns(cut(bytes, () => 1 + random.below(longest)));
    expect(result).toEqual({ read: sent, error: null, usedBytes: bytes.length });
  }
});

test("a long value that arrives in pieces stays bytes, also with options behind it", () => {
  const set = ["SET", "k", "v".repeat(65_000)];
  const sent = [set, [...set, "EX", "10"], set];
  expect(byTurns(cut(encodeRequests(sent), () => 1448))).toMatchObject({ result: { read: sent }, viewed: 3 });
});

test(`requests with a wrong byte get the parser's verdict (seed ${seed})`, () => {
  const random = new SeededRandom(seed);
  const valid = encodeRequests([["GET", "a"], ["SET", "key", "0123456789"], ["GET", ""], ["PING"]]);
  const wrong = Buffer.from("*$\r\n0129-+ a\0");
  for (let round = 0; round < 5000; round++) {
    const bytes = Buffer.from(valid);
    for (let left = 1 + random.below(2); left > 0; left--)
      bytes[random.below(bytes.length)] = wrong[random.below(wrong.length)];
    expect(byTurns([bytes]).result).toEqual(byParser(bytes));
  }
});

test("a value beyond proto-max-bulk-len is refused", () => {
  const { result } = byTurns([Buffer.from(encodeRequests([["SET", "k", "v".repeat(200_001)]]))]);
  expect(result.error).toContain("invalid bulk length");
});
