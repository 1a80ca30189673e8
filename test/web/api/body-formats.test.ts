// The encoders of response bodies, fed from a reply buffer in pieces of any size, beside JSON.stringify of the same values.

import { expect, test } from "bun:test";
import { isUtf8 } from "node:buffer";
import { SeededRandom } from "../../../src/base/random.ts";
import { httpErrors } from "../../../src/resp/http-errors.ts";
import { ReplyBuffer } from "../../../src/resp/reply-buffer.ts";
import { ByteEscapes } from "../../../src/web/api/byte-escapes.ts";
import { EventStream } from "../../../src/web/api/event-stream.ts";
import { ReplyJson } from "../../../src/web/api/reply-json.ts";
import { ResponseBytes } from "../../../src/web/api/response-bytes.ts";
import { Utf8Check } from "../../../src/web/api/utf8-check.ts";
import { sized } from "../../support/long-tests.ts";

const bytesOf = (text) => Buffer.from(text, "latin1");
const utf8 = (text) => Buffer.from(text).latin1Slice();
const letters = ["a", "OK", '"', "\\", "\0", ",", "\x7f", ...["é", "\ufeff", "€", "😀"].map(utf8)];

function textFrom(random, more = []) {
  const all = [...letters, ...more];
  const text = Array.from({ length: random.below(5) }, () => all[random.below(all.length)]).join("");
  return (
    text.repeat(random.below(30) === 0 ? 1 + random.below(15_000) : 1) +
    (random.below(25) === 0 ? "\xe2\x82" : "")
  );
}

function valueFrom(random, depth = 0) {
  const kind = random.below(depth < 3 ? 7 : 5);
  if (kind === 0) return random.below(2) === 0 ? null : random.below(2000) - 1000;
  if (kind === 1) return { [random.below(2) === 0 ? "error" : "simple"]: textFrom(random) };
  if (kind < 5) return textFrom(random, ["\r\n"]);
  return Array.from({ length: random.below(4) }, () => valueFrom(random, depth + 1));
}

function write(buffer, value) {
  if (value === null) buffer.nil();
  else if (typeof value === "number") buffer.integer(value);
  else if (typeof value === "string") buffer.bulk(value);
  else if ("error" in value) buffer.error(value.error);
  else if ("simple" in value) buffer.simple(value.simple);
  else {
    buffer.array(value.length);
    for (const item of value) write(buffer, item);
  }
}

/** The chunks of the body. `pieceLength` says how many bytes the format gets at a time. */
function chunksOf(format, values, pieceLength) {
  const buffer = new ReplyBuffer(Infinity);
  for (const value of values) write(buffer, value);
  const inspect = (chunk) => {
    for (let at = 0; at < chunk.length;) format.inspect(chunk.subarray(at, (at += pieceLength())));
  };
  buffer.peek(0, inspect);
  const chunks = [];
  do {
    buffer.flushTo((chunk) => format.encode(Buffer.from(chunk.subarray(0, pieceLength()))));
    format.encode(Buffer.alloc(0));
    if (format.output.isHalfFull) chunks.push(format.output.take());
  } while (buffer.sizeBytes > 0);
  format.encode(Buffer.alloc(0));
  return [...chunks, format.output.take()];
}

function answerTo(value, encoding) {
  let isValid = true;
  const convert = (each) => {
    if (Array.isArray(each)) return each.map(convert);
    if (each?.error !== undefined) return { error: bytesOf(each.error).toString() };
    const text = each?.simple ?? each;
    if (typeof text !== "string") return each;
    isValid &&= encoding === "base64" || isUtf8(bytesOf(text));
    return bytesOf(text).toString(encoding);
  };
  const result = value?.simple === "OK" ? "OK" : convert(value);
  return value?.error !== undefined
    ? result
    : isValid
      ? { result }
      : { error: httpErrors.notUtf8, base64: answerTo(value, "base64").result };
}

const piecesFrom = (random) => () => (random.below(20) === 0 ? 30_000 : 1 + random.below(7));

test("ReplyJson writes what JSON.stringify does, wherever the replies are cut", () => {
  for (let seed = 0; seed < sized({ quick: 300, long: 10_000 }); seed++) {
    const random = new SeededRandom(seed);
    const encoding = seed % 2 === 0 ? "utf-8" : "base64";
    const refusals = Array.from({ length: 1 + random.below(5) }, () =>
      random.below(5) === 0 ? "ERR no" : null,
    );
    const values = refusals.map((error) => (error === null ? valueFrom(random) : { error }));
    const replies = values.filter((_, at) => refusals[at] === null);
    const body = Buffer.concat(
      chunksOf(new ReplyJson(refusals, encoding, true), replies, piecesFrom(random)),
    );
    const wanted = JSON.stringify(values.map((value) => answerTo(value, encoding)));
    expect([seed, body.toString()]).toEqual([seed, wanted]);
  }
});

/** What a format makes of a reply whose first `count` bytes come before it has to begin. */
function begunEarly(value, count, pieceLength = () => Infinity) {
  const buffer = new ReplyBuffer();
  write(buffer, value);
  const bytes = Buffer.from(buffer.takeAll());
  const format = new ReplyJson([null], "utf-8", false);
  const chunks = [];
  for (let at = 0; at < bytes.length;) {
    const part = bytes.subarray(at, at + (at === 0 ? count : pieceLength()));
    format.inspect(part);
    format.beginEarly();
    expect(format.canBegin(false)).toBeTrue();
    for (const end = at + part.length; at < end; chunks.push(format.output.take()))
      at += format.encode(bytes.subarray(at, end));
  }
  const body = Buffer.concat(chunks);
  expect([format.isComplete, isUtf8(body)]).toEqual([true, true]);
  return JSON.parse(body.toString());
}

/** The byte string that a string with escaped bytes stands for. */
const unescaped = (text) =>
  text.replaceAll(/([\udc80-\udcff])|[^\udc80-\udcff]+/gu, (part, byte) =>
    byte === undefined ? utf8(part) : String.fromCharCode(byte.charCodeAt(0) - 0xdc00),
  );

test("ReplyJson begins a reply whose rest has yet to arrive, and escapes later bytes that are not UTF-8", () => {
  for (let count = 1; count < 12; count++) {
    for (const value of [["ab", [7, utf8("é")]], "a long text", { error: "ERR a long text" }])
      expect(begunEarly(value, count)).toEqual(answerTo(value, "utf-8"));
    expect(begunEarly(["ab", `\xff${utf8("é")}\xe2\x82`, "c"], count)).toEqual({
      result: ["ab", "\udcffé\udce2\udc82", "c"],
      error: httpErrors.escapedBytes,
    });
  }
  expect(begunEarly(["\xff", "ab"], 12)).toEqual({ error: httpErrors.notUtf8, base64: ["/w==", "YWI="] });
});

test("ReplyJson loses no byte of a reply that it has begun, wherever that is cut", () => {
  const invalid = ["\xff", "\x80", "\xc3", "\xf0\x9f\x98", "\xed\xb2\x80", "\xc0\xaf"];
  for (let seed = 0; seed < sized({ quick: 100, long: 3000 }); seed++) {
    const random = new SeededRandom(seed);
    const texts = Array.from({ length: 4 }, () => textFrom(random, seed % 2 === 0 ? invalid : []));
    const { error, result } = begunEarly(texts, 1, piecesFrom(random));
    const isValid = texts.every((text) => isUtf8(bytesOf(text)));
    expect([seed, result.map(unescaped), error === undefined]).toEqual([seed, texts, isValid]);
  }
});

test("ByteEscapes copies the output a few times at most when a token takes it beyond a chunk", () => {
  const output = new ResponseBytes();
  output.text("a".repeat(65_000));
  const escapes = new ByteEscapes(output);
  const capacities = new Set();
  for (let count = 0; count < 8192; count++) {
    escapes.write(bytesOf("\xff"), true);
    capacities.add(output.capacityBytes);
  }
  expect(capacities.size).toBeLessThan(4);
  expect(output.capacityBytes).toBeLessThan(2 * output.length);
  expect(output.take().latin1Slice(65_000)).toBe("\\udcff".repeat(8192));
});

test("EventStream writes one line for each message, wherever the replies are cut", () => {
  for (let seed = 0; seed < sized({ quick: 200, long: 10_000 }); seed++) {
    const random = new SeededRandom(seed);
    const messages = Array.from({ length: 4 }, () => [
      "message",
      textFrom(random),
      textFrom(random, ["\n", "\r"]),
    ]);
    const lines = messages.map(([, ...rest]) => {
      const [channel, text] = rest.map((each) => (isUtf8(bytesOf(each)) ? bytesOf(each).toString() : null));
      if (channel === null || channel.includes(",")) return `error,,${httpErrors.channelName}`;
      if (text === null) return `error,${channel},${httpErrors.messageText}`;
      return `message,${channel},${/[\r\n]/.test(text) ? JSON.stringify(text) : text}`;
    });
    const body = Buffer.concat(chunksOf(new EventStream(), messages, piecesFrom(random))).toString();
    expect([seed, body]).toEqual([seed, lines.map((line) => `data: ${line}\n\n`).join("")]);
  }
});

test("a chunk stays small, also for a value that JSON makes six times as long", () => {
  const chunks = chunksOf(new ReplyJson([null], "utf-8", false), ["\0".repeat(1_100_000)], () => Infinity);
  expect(Buffer.concat(chunks)).toHaveLength(6_600_000 + '{"result":""}'.length);
  expect(Math.max(...chunks.map(({ length }) => length))).toBeLessThan(128 * 1024);
});

test("when the client is closed, a reply that has not begun to leave becomes an error, and any other breaks the body", () => {
  const replies = bytesOf(`:1\r\n$100000\r\n${"x".repeat(100_000)}\r\n`);
  const [unsent, sent] = [0, 1].map(() => new ReplyJson([null, null, null], "utf-8", true));
  for (const json of [unsent, sent]) {
    json.inspect(replies);
    json.encode(replies);
  }
  sent.output.take();
  expect([unsent.end("TIMEOUT"), sent.end("TIMEOUT")]).toEqual([true, false]);
  unsent.encode(Buffer.alloc(0));
  expect(JSON.parse(unsent.output.take())).toEqual([
    { result: 1 },
    { error: "TIMEOUT" },
    { error: "TIMEOUT" },
  ]);
});

test("Utf8Check agrees with the runtime at the borders of all ranges", () => {
  const borders = [
    0x7f, 0x80, 0x8f, 0x90, 0x9f, 0xa0, 0xbf, 0xc1, 0xc2, 0xdf, 0xe0, 0xed, 0xef, 0xf0, 0xf4, 0xf5,
  ];
  const check = new Utf8Check();
  const wrong = [];
  for (let number = 0; number < 16 ** 4; number++) {
    const bytes = Uint8Array.from([0, 4, 8, 12], (shift) => borders[(number >> shift) & 15]);
    check.add(bytes, 0, 4);
    if (check.end() !== isUtf8(bytes)) wrong.push(bytes);
  }
  expect(wrong).toEqual([]);
});
