// Parsing and formatting, and the CBOR of Redis 8.8.

import { expect, test } from "bun:test";
import { SeededRandom } from "../../../src/base/random.ts";
import { decodeCbor } from "../../../src/values/json/cbor.ts";
import { formatJson } from "../../../src/values/json/format.ts";
import { JsonError } from "../../../src/values/json/json.ts";
import { parseJson } from "../../../src/values/json/parse.ts";
import { randomDocument } from "./random-json.ts";

const seed = Number(process.env["SEED"] ?? 1);
const again = (text) => formatJson(parseJson(text));

test.each([
  '{"2":1,"1":2,"__proto__":{}}',
  "[1,1.0,-0.0,0.1,1e16,1.5e300,1e-7,0.00001,9007199254740992.0]",
  "[9223372036854775807,-9223372036854775808,18446744073709551615,9007199254740993]",
  '"\xc3\xa9\xf0\x9f\x98\x80\x7f\\u0001\\b\\f\\n\\r\\t\\"\\\\"',
])("%s is written as it was read", (text) => expect(again(text)).toBe(text));

test.each([
  [" [ 1E2 ,\n-0, 18446744073709551616 ] ", "[100.0,-0.0,1.8446744073709552e19]"],
  ['"\\u00e9\\ud83d\\ude00\\/"', '"\xc3\xa9\xf0\x9f\x98\x80/"'],
  ['{"a":1,"b":2,"a":3}', '{"a":3,"b":2}'],
])("%j is normalized", (text, expected) => expect(again(text)).toBe(expected));

test.each(
  [
    '"\\ud83d"',
    '"\xff"',
    '"\xc0\x80"',
    '"\xed\xa0\x80"',
    '"\xe2\x82"',
    "1e999",
    `${"[".repeat(128)}${"]".repeat(128)}`,
    "[".repeat(1e6),
  ].map((text, at) => [at, text]),
)("invalid text %d is refused", (_, text) => expect(() => parseJson(text)).toThrow(JsonError));

test(`changed documents are accepted exactly when JSON.parse accepts them (SEED=${seed})`, () => {
  const random = new SeededRandom(seed);
  const alphabet = '{}[],:"\\ 0-.e+tu\n';
  for (let count = 0; count < 3000; count++) {
    const text = randomDocument(random);
    expect(again(text)).toBe(text);
    expect(formatJson(parseJson(text), { indent: "  ", newline: "\n", space: " " })).toBe(
      JSON.stringify(JSON.parse(text), null, 2),
    );
    const at = random.below(text.length);
    const changed =
      text.slice(0, at) + alphabet[random.below(alphabet.length)] + text.slice(at + random.below(2));
    const outcomes = [JSON.parse, (each) => JSON.parse(again(each))].map((parse) => {
      try {
        return parse(changed);
      } catch {
        return "refused";
      }
    });
    expect(outcomes[1]).toEqual(outcomes[0]);
  }
});

test.each([
  ["a2616101616283f5f6f93c00", '{"a":1,"b":[true,null,1.0]}'],
  ["823b7fffffffffffffff1bffffffffffffffff", "[-9223372036854775808,18446744073709551615]"],
  ["83d8484201ffd855480000c03f00000040da0001000042c03f", "[[1,-1],[1.5,2.0],[1.5]]"],
])("CBOR %s is read", (hex, expected) => {
  const bytes = Buffer.from(hex, "hex");
  expect(formatJson(decodeCbor(bytes))).toBe(expected);
  for (let length = 0; length < bytes.length; length++)
    expect(() => decodeCbor(bytes.subarray(0, length))).toThrow(JsonError);
});
