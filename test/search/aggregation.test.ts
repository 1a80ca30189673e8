// FT.AGGREGATE on one shard. The expected replies follow Redis' documentation: no server with the module is compared.

import { expect, test } from "bun:test";
import { SeededRandom } from "../../src/base/random.ts";
import { cursorBytesMax, cursorCountMax, cursorsOf } from "../../src/commands/search/open-cursors.ts";
import { transactionArgs } from "../../src/engine/transactions/codec.ts";
import { decodeCells, encodeCells } from "../../src/search/aggregation/values.ts";
import { sized } from "../support/long-tests.ts";
import { NodeState } from "./node-state.ts";
import {
  asExpected,
  definitions,
  randomAggregation,
  randomDocuments,
  writesOf,
} from "./random-aggregations.ts";

const seed = Number(process.env["SEED"] ?? 1);

test(`random pipelines equal a plain computation (SEED=${seed})`, () => {
  const random = new SeededRandom(seed);
  const node = new NodeState();
  const documents = randomDocuments(random, 60);
  for (const args of [...definitions, ...documents.toReversed().flatMap(writesOf)]) node.ask(args);
  let rowCount = 0;
  const rounds = sized({ quick: 120, long: 10_000 });
  for (let round = 0; round < rounds; round++) {
    const expected = randomAggregation(random, documents);
    const { args, total, rows } = expected;
    expect(asExpected(node.ask(args), expected)).toEqual({ args, total, rows });
    rowCount += rows.length;
  }
  expect(rowCount).toBeGreaterThan(5 * rounds);
});

const node = new NodeState();
node.ask("FT.CREATE h PREFIX 1 h: SCHEMA t TEXT SORTABLE n NUMERIC g TAG".split(" "));
node.ask("FT.CREATE j ON JSON SCHEMA $.n AS n NUMERIC".split(" "));
for (let at = 1; at <= 12; at++) node.ask(["HSET", `h:${at}`, "t", `Word w${at}`, "n", String(at), "x", "y"]);
node.ask(["JSON.SET", "j:1", "$", '{"n":1.5,"a":[{"b":"x"},{"b":true}],"id":9007199254740993}']);

const ask = (line, ...more) => node.ask(["FT.AGGREGATE", ...line.split(" "), ...more]);

function valueOf(expression) {
  const reply = ask("h w2 PARAMS 2 p 7 APPLY", expression, "AS", "v");
  return typeof reply === "string" ? reply : reply[1].at(-1);
}

test.each([
  ["1 + 2 * 3 ^ 2 ^ 0.5 - -@n", "12.4576087757"],
  ["7.5 % 2 + 1/4 + $p", "8.75"],
  ["1 || 0 && 0", "1"],
  ["!1 == 2", "1"],
  ["'10' > 9 && '10' < '9' && NULL < 0 && 'a' != 1 && '2.0' == 2", "1"],
  ["format('%s %s %s %s %%', 1/0, -inf, 0/0, NULL)", "inf -inf nan (null) %"],
  [
    "format('%s %s %s %s', 2^60, 1e30/3, 0.00001234, 0.0001)",
    "1152921504606846976 3.33333333333e+29 1.234e-05 0.0001",
  ],
  ["log(exp(2)) + log2(8) + sqrt(16) + ceil(0.2) + floor(-0.2) + ABS(-1)", "10"],
  ["sqrt('x')", "nan"],
  ["upper('a\\'\xe9')", "A'\xe9"],
  ["lower(1)", null],
  ["substr('abcdef', -4, -1)", "cde"],
  ["contains('aaaa', 'aa') + contains('abaabab', 'abab') + contains('ab', '')", "7"],
  ["startswith(@t, 'word') + strlen(to_str(12.5)) + to_number('1e1')", "15"],
  ["split('a; b-;;c', ';', ' -')", ["a", "b", "c"]],
  ["exists(@g) && @g == 'x'", "0"],
  ["timefmt(1709210096)", "2024-02-29T12:34:56Z"],
  [
    "timefmt(1704067199, '%c|%j %U %W %G-%V %u %r %y %B')",
    "Sun Dec 31 23:59:59 2023|365 53 52 2023-52 7 11:59:59 PM 23 December",
  ],
  ["parsetime('29 feb 2024  12:34:56 AM', '%d %b %Y %r')", "1709166896"],
  ["parsetime('2024-13-01', '%F')", null],
  [
    "format('%s %s %s %s', minute(1709210096), hour(1709210096), day(1709210096), month(1709210096))",
    "1709210040 1709208000 1709164800 1706745600",
  ],
  [
    "format('%s %s %s %s %s', dayofweek(1709210096), dayofmonth(1709210096), dayofyear(1709210096), monthofyear(1709210096), year(1709210096))",
    "4 29 59 1 2024",
  ],
  ["year(-1)", null],
  ["geodistance('13.361389,38.115556', 15.087269, 37.502669)", "166274.26"],
  ["geodistance(1, 2)", "nan"],
  [
    "@g",
    "-SEARCH_VALUE_NOT_FOUND Could not find the value for a parameter name, consider using EXISTS if applicable for g",
  ],
  ["@x", "-SEARCH_PROP_NOT_FOUND Property not loaded nor in pipeline: `x`"],
  ["@t + 1", "-SEARCH_NUMERIC_VALUE_INVALID Error converting string 'word w2' to a number"],
  ["1 +", "-SEARCH_EXPR Syntax error at offset 3 near ''"],
  ["(1 'a", "-SEARCH_EXPR Syntax error at offset 3 near '''"],
  ["nope(1)", "-SEARCH_EXPR Unknown function name 'nope'"],
  ["substr('a')", "-SEARCH_EXPR Function 'substr' expects 3 arguments, but got 1"],
  ["timefmt(0, '%Q')", "-ERR %Q in timefmt is not supported"],
  ["matched_terms()", ["w2"]],
])("APPLY %s", (expression, expected) => {
  expect(valueOf(expression)).toEqual(expected);
});

test("LOAD takes *, AS, the key and JSONPaths", () => {
  expect(ask("h w2")).toEqual([1, []]);
  expect(ask("h w2 LOAD * APPLY @x AS z")).toEqual([1, ["x", "y", "z", "y", "t", "Word w2", "n", "2"]]);
  expect(ask("h w2 LOAD 5 @__key t AS u none")).toEqual([1, ["__key", "h:2", "u", "Word w2"]]);
  expect(ask("j * LOAD 7 n $..b AS b $.a[1] $.a[1].b $.id")).toEqual([
    1,
    ["n", "1.5", "b", "x", "$.a[1]", '{"b":true}', "$.a[1].b", "1", "$.id", "9007199254740993"],
  ]);
  expect(ask("j * LOAD 1 $..b DIALECT 3")).toEqual([1, ["$..b", '["x",true]']]);
  expect(
    ask("j * LOAD 3 $..b AS b APPLY upper(@b) AS u GROUPBY 2 @b @u REDUCE COUNT 0 AS c DIALECT 3"),
  ).toEqual([1, ["b", '["x",true]', "u", "X", "c", "1"]]);
  expect(ask("j * LOAD *")).toEqual([1, ["$", node.ask(["JSON.GET", "j:1"])]]);
});

const numbers = (line) =>
  ask(`h * ${line}`)
    .map((row) => (Array.isArray(row) ? row[1] : row))
    .join(" ");

test("SORTBY, MAX and LIMIT combine as in Redis, and the total ignores them", () => {
  expect(numbers("SORTBY 1 @n")).toBe("12 1 2 3 4 5 6 7 8 9 10");
  expect(numbers("SORTBY 4 @n DESC MAX 2")).toBe("12 12 11");
  expect(numbers("LIMIT 1 2 SORTBY 2 @n DESC")).toBe("12 11 10");
  expect(numbers("SORTBY 1 @n MAX 1 APPLY 1 AS z LIMIT 10 5")).toBe("12 11 12");
  expect(numbers("SORTBY 1 @n FILTER @n>9 LIMIT 1 5")).toBe("3 11 12");
  expect(numbers("LOAD 1 n LIMIT 1 4 LIMIT 1 2")).toBe("12 11 12");
  expect(numbers("LIMIT 0 0")).toBe("12");
  expect(numbers("WITHOUTCOUNT LIMIT 0 0 SORTBY 1 @n MAX 1")).toBe("12");
  expect(numbers("LOAD 1 n SORTBY 0 MAX 2")).toBe("12 1 10");
});

test("ADDSCORES gives the scores of FT.SEARCH, and a reducer without AS has Redis' name", () => {
  const score = node.ask(["FT.SEARCH", "h", "w2", "WITHSCORES", "NOCONTENT"])[2];
  expect(ask("h w2 ADDSCORES")).toEqual([1, ["__score", Number(score).toPrecision(12).replace(/0+$/, "")]]);
  expect(ask("h w2 SCORER TFIDF")).toEqual(ask("h w2"));
  expect(ask("h w2 SCORER TFIDF ADDSCORES")).toEqual([
    1,
    ["__score", node.ask(["FT.SEARCH", "h", "w2", "SCORER", "TFIDF", "WITHSCORES", "NOCONTENT"])[2]],
  ]);
  expect([ask("h words")[0], ask("h words VERBATIM")[0]]).toEqual([12, 0]);
  expect(ask("h * GROUPBY 1 @g REDUCE sum 1 @n")).toEqual([1, ["g", null, "__generated_aliassumn", "78"]]);
});

test("RANDOM_SAMPLE draws different rows, and each of them sometimes", () => {
  const samples = Array.from({ length: 40 }, () => ask("h * GROUPBY 0 REDUCE RANDOM_SAMPLE 2 @n 3")[1][1]);
  expect(new Set(samples.map((sample) => new Set(sample).size))).toEqual(new Set([3]));
  expect(new Set(samples.flat()).size).toBe(12);
});

test.each([
  ["h * GROUPBY 1 g", "Did you mean `@g`?"],
  ["h * GROUPBY 1 @g SORTBY 1 @n", "Property `n` not loaded"],
  ["h * GROUPBY 1 @g LOAD 1 n", "LOAD cannot be applied after projectors or reducers"],
  ["h * GROUPBY 1 @g REDUCE COUNT 0 AS g", "specified more than once"],
  ["h * GROUPBY 0 REDUCE COUNT 1 @n", "Count accepts 0 values only"],
  ["h * GROUPBY 0 REDUCE COLLECT 0", "the reducer COLLECT is not supported"],
  ["h * GROUPBY 0 REDUCE QUANTILE 2 @n 2", "between 0.0 and 1.0"],
  ["h * GROUPBY 0 REDUCE RANDOM_SAMPLE 2 @n 1001", "limited to 1000"],
  ["h * WITHSCHEMA", "the option WITHSCHEMA is not supported"],
  ["none *", "no such index"],
])("%s is refused", (line, error) => {
  expect(ask(line)).toMatch(new RegExp(`^-.*${RegExp.escape(error)}`));
});

const doubled = (count) => `APPLY 'abcdefgh' AS s${" APPLY format('%s%s',@s,@s) AS s".repeat(count)}`;

test("length, nesting, steps, string growth, memory and time are limited", () => {
  expect(valueOf("1".repeat(70_000))).toContain("limited to 65536 bytes");
  expect(valueOf(`${"(".repeat(200)}1${")".repeat(200)}`)).toContain("128 levels");
  expect(valueOf(`strlen("${"a".repeat(60_000)}")`)).toBe("60000");
  expect(valueOf(`${"2^".repeat(200)}1`)).toContain("128 levels");
  expect(valueOf(`${"1+".repeat(2047)}1`)).toBe("2048");
  expect(valueOf(`${"1+".repeat(2048)}1`)).toContain("2048 operands");
  expect(ask(`h *${" FILTER 1".repeat(257)}`)).toContain("256 steps");
  expect(ask(`h w2 ${doubled(30)}`)).toContain("the result of format is limited");
  expect(
    ask(`h * ${doubled(17)}${Array.from({ length: 30 }, (_, at) => ` APPLY @s AS c${at}`).join("")}`),
  ).toContain("256 MB in memory");
  const lists = [..."abcdefgh"].map((name) => ` APPLY split('1,2,3,4,5,6,7,8,9') AS ${name}`).join("");
  node.tickMs = 100;
  expect(ask(`h *${lists} GROUPBY 8 @a @b @c @d @e @f @g @h`)).toContain("Timeout limit was reached");
  node.tickMs = 0;
});

test("it runs in a transaction of reads and in a read-only script, but without a cursor", () => {
  const calls = [[], ["WITHCURSOR"]].map((more) => ({
    dbIndex: 0,
    args: ["FT.AGGREGATE", "h", "w2", ...more],
  }));
  expect(node.ask(transactionArgs([], calls, false))).toEqual([
    [1, []],
    expect.stringContaining("WITHCURSOR"),
  ]);
  expect(node.ask(["EVAL_RO", "return redis.call('FT.AGGREGATE', 'h', 'w2')", "0"])).toEqual([1, []]);
});

test("every value survives the encoding between nodes", () => {
  const cells = [undefined, null, -0, NaN, -Infinity, 0.1, '\0\xff"', [[null, Infinity], "n"]];
  expect(decodeCells(encodeCells(cells))).toStrictEqual(cells);
});

test("cursors end after their idle time, and are limited in count and memory", () => {
  const timers = [];
  const host = { nowMs: 0, idCount: 0, closedCount: 0 };
  const cursors = cursorsOf({
    wallMs: () => host.nowMs,
    after: (_, callback) => void timers.push(callback),
    access: { randomDigits: () => (++host.idCount).toString(16) },
  });
  const add = (bytes) =>
    cursors.add({ user: "u", idleMs: 100, pageRows: 1, rows: { bytes, close: () => host.closedCount++ } });
  const id = add(cursorBytesMax);
  expect(add(1)).toContain("limited");
  host.nowMs = 100;
  expect([cursors.use(id, "other"), cursors.use(id, "u")?.user]).toEqual([undefined, "u"]);
  host.nowMs = 200;
  timers.pop()();
  expect(timers).toHaveLength(1);
  host.nowMs = 201;
  expect(cursors.use(id, "u")).toBeUndefined();
  timers.pop()();
  expect([timers.length, host.closedCount]).toEqual([0, 1]);
  for (let count = 0; count < cursorCountMax; count++) expect(add(1)).toBeNumber();
  expect(add(1)).toContain("limited");
});

const tagOf = (at) => `Tag${at % 4200}${at % 1000 === 0 ? "x".repeat(200) : ""}`;

test("groups of tags keep their case, also with more values and longer ones than the index caches", () => {
  const own = new NodeState();
  own.ask("FT.CREATE i SCHEMA g TAG".split(" "));
  for (const shift of [100, 0]) {
    for (let at = 0; at < 4400; at++)
      own.ask(["HSET", `k${at}`, at === 7 ? "other" : "g", tagOf(at + shift)]);
    const counts = Map.groupBy(
      Array.from({ length: 4400 }, (_, at) => (at === 7 ? null : tagOf(at + shift))),
      (tag) => tag,
    );
    const rows = own.ask("FT.AGGREGATE i * GROUPBY 1 @g REDUCE COUNT 0".split(" ")).slice(1);
    expect(new Map(rows.map((row) => [row[1], Number(row[3])]))).toEqual(
      new Map([...counts].map(([tag, all]) => [tag, all.length])),
    );
  }
});
