// FT.HYBRID on one shard, beside arithmetic on the replies of FT.SEARCH.

import { expect, test } from "bun:test";
import { NodeState } from "./node-state.ts";
import { blobOf, vectorField } from "./vectors/random-vectors.ts";

const node = new NodeState();
node.ask([..."FT.CREATE i SCHEMA t TEXT g TAG n NUMERIC v".split(" "), ...vectorField("HNSW")]);
for (let at = 0; at < 40; at++) {
  const text = `${"red ".repeat(at % 5)}${"shoe ".repeat(1 + (at % 7))}`;
  node.ask(["HSET", `k${at}`, "t", text, "g", `g${at % 2}`, "n", String(at), "v", blobOf([at, 0])]);
}
const parameters = ["PARAMS", "2", "q", blobOf([10.25, 0])];
const ask = (line) => node.ask(["FT.HYBRID", "i", ...line.split(" "), ...parameters]);
const rowsOf = (line) => ask(line)[3].map((row) => row.join(" "));

/** Keys and scores, the best first. */
function ranking(query, option, scoreOf) {
  const [, ...reply] = node.ask([
    "FT.SEARCH",
    "i",
    query,
    ...`${option} LIMIT 0 99 DIALECT 2`.split(" "),
    ...parameters,
  ]);
  return reply.flatMap((key, at) => (at % 2 === 0 ? [[key, scoreOf(reply[at + 1])]] : []));
}

test.each([
  ["", 20, 10, (_, rank) => 1 / (60 + rank)],
  ["KNN 2 K 30 COMBINE RRF 4 WINDOW 7 CONSTANT 2", 7, 7, (_, rank) => 1 / (2 + rank)],
  ["RANGE 2 RADIUS 9 COMBINE LINEAR 4 ALPHA 2 BETA 5", 20, 6, (score, _, at) => score * [2, 5][at]],
])("scores follow from the two rankings: %s", (clauses, textCount, vectorCount, shareOf) => {
  const scores = new Map();
  const rankings = [
    ranking("red", "NOCONTENT WITHSCORES", Number).slice(0, textCount),
    ranking("*=>[KNN 99 @v $q AS d]", "RETURN 1 d", ([, distance]) => 1 / (1 + Number(distance))).slice(
      0,
      vectorCount,
    ),
  ];
  for (const [at, rows] of rankings.entries())
    for (const [position, [key, score]] of rows.entries())
      scores.set(key, (scores.get(key) ?? 0) + shareOf(score, position + 1, at));
  const best = [...scores].toSorted(([one, high], [other, low]) => low - high || (one < other ? -1 : 1));
  const reply = ask(`SEARCH red VSIM @v $q ${clauses}`.trim());
  expect(
    reply.with(
      3,
      reply[3].map((row) => row.with(3, Number(row[3]))),
    ),
  ).toEqual([
    "total_results",
    scores.size,
    "results",
    best.slice(0, 10).map(([key, score]) => ["__key", key, "__score", expect.closeTo(score, 9)]),
    "warnings",
    [],
    "execution_time",
    "0",
  ]);
});

test("a score has its name only in the rows of its ranking, and tags add nothing to it", () => {
  expect(
    rowsOf(
      "SEARCH @g:{g1}@n:[9,9] YIELD_SCORE_AS a VSIM @v $q KNN 2 K 1 YIELD_SCORE_AS b COMBINE RRF 4 CONSTANT 1 YIELD_SCORE_AS c",
    ),
  ).toEqual([
    "__key k10 b 0.941176470588 c 0.5",
    `a ${ranking("@n:[9 9]", "NOCONTENT WITHSCORES", String)[0][1]} __key k9 c 0.5`,
  ]);
});

test("filters and steps apply to the rankings and to their combination", () => {
  const odd = "SEARCH none VSIM @v $q KNN 2 K 12 FILTER @g:{g1}";
  expect(rowsOf(`${odd} LOAD 1 @n LIMIT 1 2`)).toEqual(["n 9", "n 13"]);
  expect(rowsOf(`${odd} LOAD 1 @n FILTER @n<6 APPLY -@n AS m SORTBY 1 @m`)).toEqual([
    "n 5 m -5",
    "n 3 m -3",
    "n 1 m -1",
  ]);
  expect(rowsOf(`${odd} GROUPBY 1 @g REDUCE MAX 1 @n AS top`)).toEqual(["g g1 top 23"]);
  expect([rowsOf(odd).length, rowsOf(`${odd} NOSORT`).length]).toEqual([10, 12]);
  expect(rowsOf("SEARCH none VSIM @v $q KNN 2 K 1 FILTER 3 @n:[30,99] POLICY ADHOC LOAD 1 @__key")).toEqual([
    "__key k30",
  ]);
});

test.each([
  ["SEARCH a VSIM @t $q", "Expected a VECTOR field `t`"],
  ["SEARCH a VSIM @v $other", "Parameter not found `other`"],
  ["SEARCH a VSIM @v $q KNN 2 EF_RUNTIME 3", "Missing required argument K"],
  ["SEARCH a VSIM @v $q COMBINE LINEAR 2 ALPHA 1", "Missing value for BETA"],
  ["SEARCH a VSIM @v $q LOAD 1 n", "Missing prefix"],
  ["SEARCH a VSIM @v $q DIALECT 2", "DIALECT is not supported"],
  ["SEARCH a VSIM @v $q WITHCURSOR", "WITHCURSOR in FT.HYBRID is not supported"],
  ["SEARCH *=>[KNN,1,@v,$q] VSIM @v $q", "Vector expressions are not allowed"],
  ["SEARCH a YIELD_SCORE_AS s VSIM @v $q YIELD_SCORE_AS s", "name already exists"],
])("%s is refused", (line, error) => {
  expect(ask(line)).toContain(error);
});

test("FT.PROFILE appends the profile to the reply", () => {
  const line = "SEARCH red VSIM @v $q";
  const reply = node.ask([...`FT.PROFILE i HYBRID QUERY ${line}`.split(" "), ...parameters]);
  expect(reply).toEqual([...ask(line), ["Shards", [expect.any(Array)], "Coordinator", []]]);
});
