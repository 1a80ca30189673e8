// What finds more, or is refused less, by default than with the options that follow Redis.

import { expect, test } from "bun:test";
import { splitArguments } from "../../src/base/split-arguments.ts";
import { builtInQueryDefaults } from "../../src/engine/query-defaults.ts";
import { NodeState, redisDefaults } from "./node-state.ts";

const node = new NodeState();
const ask = (line) => node.ask(splitArguments(line));
const texts = {
  escaped: "x\\y",
  apart: "x y",
  dash: "a-b",
  slash: "a\\-b",
  dollar: "buy \\$5",
  five: "buy $5",
  fly: "fly",
};
ask("FT.CREATE i PREFIX 1 h: SCHEMA t TEXT u TEXT g TAG n NUMERIC");
for (const [key, text] of Object.entries(texts))
  node.ask(["HSET", `h:${key}`, "t", text, "g", text, "n", "1"]);
ask(
  "FT.CREATE j ON JSON SCHEMA $[*].g AS g TAG SORTABLE $[*].n AS n NUMERIC $[*].t AS t TEXT $[*].p AS p GEO",
);
ask(
  `JSON.SET j:arrays $ '[{"g":[],"n":[1],"t":["a b"],"p":["1,2"]},{"g":["x",null],"n":[2],"t":"c","p":["3,4"]}]'`,
);
ask(`JSON.SET j:booleans $ '[{"g":["y",true]}]'`);
ask(`JSON.SET j:nested $ '[{"n":[[1]]},{"n":[2]}]'`);

/** The sorted keys without their prefix, or `error`. */
function found(line, defaults) {
  node.queryDefaults = defaults;
  const reply = ask(`FT.SEARCH ${line} NOCONTENT DIALECT 2`);
  if (typeof reply === "string") return "error";
  return reply
    .slice(1)
    .map((key) => key.slice(2))
    .sort()
    .join(" ");
}

test.each([
  ["i f*", "fly", ""],
  ["i @g:{f*}", "fly", ""],
  ["i 'buy -b*'", "", "dollar five"],
  ["i flying", "fly", ""],
  [String.raw`i 'x\y'`, "apart escaped", "apart"],
  [String.raw`i '(xy|x) -x\y'`, "", ""],
  [String.raw`i '@g:{x\y}'`, "apart", "apart"],
  [String.raw`i '@g:{"x\y"}'`, "escaped", "escaped"],
  [String.raw`i @g:{$p} PARAMS 2 p 'a\-b'`, "dash slash", "dash"],
  [String.raw`i '@n:[\1 1] fly'`, "fly", "fly"],
  [`i '"buy $5"'`, "dollar five", "dollar"],
  [`i "w'$5'"`, "dollar", "error"],
  [`i "w'$p'" PARAMS 2 p fl?`, "fly", "fly"],
  ["i @t:fly INFIELDS 1 u", "fly", ""],
  ["i fly INFIELDS 1 u", "", ""],
  ["i @u:(@t:fly)", "fly", ""],
  ["i fly SORTBY t SORTBY n", "fly", "error"],
  ["i fly SCORER other", "error", "error"],
  ["i 'fly @n:[0 $p]' PARAMS 2 p 1e999", "fly", "error"],
  ["j *", "arrays booleans", ""],
  ["j '@g:{x} @n:[2 2] c @p:[3 4 1 m]'", "arrays", ""],
  ["j @g:{true}", "booleans", ""],
  [`j '"b c"'`, "", ""],
])("FT.SEARCH %s finds [%s], and as Redis [%s]", (line, lenient, strict) => {
  expect([found(line, builtInQueryDefaults), found(line, redisDefaults)]).toEqual([lenient, strict]);
});

test("a word of three letters has the same score with and without its stem", () => {
  const [lenient, strict] = [builtInQueryDefaults, redisDefaults].map((defaults) => {
    node.queryDefaults = defaults;
    return ["BM25STD", "TFIDF"].map((scorer) => ask(`FT.SEARCH i fly NOCONTENT WITHSCORES SCORER ${scorer}`));
  });
  expect([lenient, lenient[0][0]]).toEqual([strict, 1]);
});

test("a field with several arrays is sorted by its first value", () => {
  node.queryDefaults = builtInQueryDefaults;
  expect(ask("FT.SEARCH j * NOCONTENT SORTBY g WITHSORTKEYS")).toEqual([
    2,
    "j:arrays",
    "$x",
    "j:booleans",
    "$y",
  ]);
});
