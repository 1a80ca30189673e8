// JSONPath beside json-p3, an implementation of RFC 9535, and where Redis' dialect differs from it.

import { expect, test } from "bun:test";
import { jsonpath } from "json-p3";
import { Budget } from "../../../src/base/budget.ts";
import { SeededRandom } from "../../../src/base/random.ts";
import { formatJson } from "../../../src/values/json/format.ts";
import { JsonValue } from "../../../src/values/json/json-value.ts";
import { parseJson } from "../../../src/values/json/parse.ts";
import { collectValues, selectValues } from "../../../src/values/json/path-selection.ts";
import { parsePath } from "../../../src/values/json/path-syntax.ts";
import { long, sized } from "../../support/long-tests.ts";
import { randomDocument, randomPath } from "./random-json.ts";

const seed = Number(process.env["SEED"] ?? 1);
function selected(path, text) {
  const document = JsonValue.of(parseJson(text));
  const [values, collected] = [selectValues, collectValues].map((select) =>
    formatJson(select(parsePath(path), document, new Budget())),
  );
  expect(collected).toBe(values);
  return values;
}

test(`random paths select what json-p3 selects (SEED=${seed})`, () => {
  const random = new SeededRandom(seed);
  let foundCount = 0;
  for (let count = sized({ quick: 4000, long: 100_000 }); count > 0; count--) {
    const [text, path] = [randomDocument(random), randomPath(random)];
    const expected = JSON.stringify(jsonpath.query(path, JSON.parse(text)).values());
    expect([path, text, selected(path, text)]).toEqual([path, text, expected]);
    if (expected !== "[]" && path !== "$") foundCount++;
  }
  expect(foundCount).toBeGreaterThan(300);
});

test.each([
  ["a.b[1]", '{"a":{"b":[1,2]}}', "[2]"],
  ['["a b"].x-y', '{"a b":{"x-y":1}}', "[1]"],
  ["$.a.[0]", '{"a":[7]}', "[7]"],
  ["$[-9]", "[1,2]", "[1]"],
  ['$[?(@.tags[*] == "b")].id', '[{"id":1,"tags":["a","b"]},{"id":2,"tags":[]}]', "[1]"],
  ["$[?(@ > 9007199254740992)]", "[9007199254740992,9007199254740993]", "[9007199254740993]"],
  ['$[?(@ =~ "(?i)^al\\d")]', '["AL1","bal1",1]', '["AL1"]'],
  ["$[?(@.s =~ @.p)].s", '[{"s":"ab","p":"b$"},{"s":"(","p":"("}]', '["ab"]'],
  ['$[?(@ =~ "^(a+)+$")]', `["${"a".repeat(60)}!"]`, "[]"],
])("%s in Redis' dialect", (path, text, expected) => expect(selected(path, text)).toBe(expected));

test.each([
  "$.",
  "$[",
  "$['a",
  "$[1:2:0]",
  "$[?(@ ==)]",
  "$.a b",
  "$..",
  `$[?${"(".repeat(99)}@${")".repeat(99)}]`,
])("%s is refused", (path) => expect(() => parsePath(path)).toThrow(/^ERR JSONPath/));

long(test)("a path that multiplies its matches is stopped", () => {
  const nested = `${"[".repeat(100)}${"]".repeat(100)}`;
  expect(() => selected("$..*..*..*..*..*..*", nested)).toThrow(/selects the same values too often/);
  expect(() => selected("$..[?(@..[?(@..[?(@..[?(@..[?(@..x)])])])])]", nested)).toThrow(
    /more than 10000000 steps/,
  );
});

test("in a search path, a name may follow $ without a dot", () => {
  expect(["$c", "$c.d[1]", "$.$c"].map((path) => parsePath(path).steps)).toEqual([
    ["c"],
    ["c", "d", 1],
    ["$c"],
  ]);
});
