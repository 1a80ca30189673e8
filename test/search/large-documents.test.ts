// A large document is indexed in slices: what holds between them, and when its key or the node changes meanwhile.

import { expect, test } from "bun:test";
import { utf8Of } from "../../src/base/byte-strings.ts";
import { SeededRandom } from "../../src/base/random.ts";
import { allCommands } from "../../src/commands/all-commands.ts";
import { unlimitedMemory } from "../../src/base/memory-budget.ts";
import { Config } from "../../src/config/config.ts";
import { CommandTable } from "../../src/engine/table.ts";
import { Indexing } from "../../src/node/search/indexing.ts";
import { indexesOf } from "../../src/search/indexes.ts";
import { appendLowerCaseWords, appendWords, lowerCasePieces } from "../../src/search/words.ts";
import { sized } from "../support/long-tests.ts";
import { silentLogger } from "../support/silent-logger.ts";
import { NodeState } from "./node-state.ts";
import { pick } from "./random-writes.ts";
import { OpenRequests } from "../../src/engine/requests/open-requests.ts";

const seed = Number(process.env["SEED"] ?? 1);
const commands = new CommandTable(allCommands);
const range = (length, make) => Array.from({ length }, (_, at) => make(at));
const words = (count, mark = "w") => range(count, (at) => `${mark}${at}`).join(" ");
const keysOf = (node, query, index = "i") => node.ask(["FT.SEARCH", index, query, "NOCONTENT"]);
const runSlices = (index, count) => index.advance(() => 0, 1, count);

/** The clock moves by a millisecond whenever it is read, so each slice takes that long. */
function slowNode(settings = []) {
  const state = new NodeState();
  const due = [];
  const config = new Config();
  let nowMs = 0;
  const runs = [];
  if (settings.length > 0) config.set(settings);
  const indexing = new Indexing({
    clock: { monotonicMs: () => nowMs++, after: (_, step) => due.push(step) },
    commands,
    config,
    logger: silentLogger,
    keyspace: () => state.keyspace,
    memoryBudget: unlimitedMemory,
    offerHeld: () => runs.push("writes"),
    runWaitingQueries: () => runs.push("queries"),
  });
  const stepWhile = (condition) => {
    for (indexing.tick(); due.length > 0 && condition();) due.shift()();
  };
  const create = (name, prefix = "") => {
    state.ask(["FT.CREATE", name, "PREFIX", "1", prefix, "SCHEMA", "t", "TEXT", "NOSTEM"]);
    stepWhile(() => true);
    return indexesOf(state.keyspace).named(name);
  };
  const holds = (...args) =>
    indexing.holds({ ...commands.lookup(args), args, requester: { open: new OpenRequests() } });
  return { state, create, stepWhile, holds, runs };
}

test("an index is suspended in the middle of a document that exceeds the memory, and the other indexes stay", () => {
  const { state, create, stepWhile } = slowNode(["search-max-memory", "1200kb"]);
  const [other, index] = [create("other", "other"), create("i", "doc")];
  state.ask(["HSET", "other", "t", words(9000)]);
  stepWhile(() => true);
  state.ask(["HSET", "doc", "t", words(100_000)]);
  let peakBytes = 0;
  stepWhile(() => (peakBytes = Math.max(peakBytes, index.contents.bytes)) >= 0);
  expect([other.bytes > peakBytes, peakBytes > 0, other.suspension]).toEqual([true, true, null]);
  expect(keysOf(state, "w1")).toContain("is suspended");
  expect(keysOf(state, "w1", "other")).toEqual([1, "other"]);
});

test("during a long document only large writes wait, and afterwards the queries run before them", () => {
  const { state, create, stepWhile, holds, runs } = slowNode();
  const index = create("i");
  state.ask(["HSET", "large", "other", "x".repeat(20_000)]);
  state.ask(["HSET", "doc", "t", words(40_000)]);
  stepWhile(() => !index.hasLongWork);
  for (let at = 0; at < 100; at++) state.ask(["HSET", `small${at}`, "t", "w1"]);
  expect([
    holds("HSET", "small", "t", "w1"),
    holds("HSET", "small", "t", words(5000)),
    holds("HINCRBY", "large", "n", "1"),
    holds("HINCRBY", "doc", "n", "1"),
  ]).toEqual([false, true, true, true]);
  // A script gets no partial result, and all scripts together work on one document for a second.
  state.tickMs = 100;
  for (let count = 0; count < 20; count++) expect(keysOf(state, "w1")).toStartWith("-TRYAGAIN");
  expect(index.unfinishedMs).toBeWithin(1000, 1200);
  state.tickMs = 0;
  stepWhile(() => holds("HINCRBY", "doc", "n", "1"));
  expect([runs.slice(-2), keysOf(state, "w1")[0], keysOf(state, "w39999")]).toEqual([
    ["queries", "writes"],
    101,
    [1, "doc"],
  ]);
});

test("only one index at a time keeps much temporary memory for a document", () => {
  const { state, create, stepWhile } = slowNode();
  const indexes = [create("i"), create("j")];
  state.ask(["HSET", "doc", "t", `x${" ".repeat(1_200_000)}y`]);
  const times = [];
  stepWhile(() => times.push(indexes.map(({ unfinishedMs }) => unfinishedMs)));
  expect(times.filter((each) => Math.min(...each) > 5)).toEqual([]);
  expect([times.length > 20, keysOf(state, "y"), keysOf(state, "y", "j")]).toEqual([
    true,
    [1, "doc"],
    [1, "doc"],
  ]);
});

test(`keys that change between slices end up as in a new index (SEED=${seed})`, () => {
  const random = new SeededRandom(seed);
  const node = new NodeState();
  const schemas = {
    hash: "SCHEMA t TEXT g TAG SEPARATOR 0 u TEXT n NUMERIC",
    json: "ON JSON SCHEMA $.t AS t TEXT $.n AS n NUMERIC $.v[*] AS v VECTOR FLAT 6 TYPE FLOAT32 DIM 1 DISTANCE_METRIC L2 $.g[*] AS g TAG",
  };
  const text = () => words(pick(random, [1, 300]), pick(random, ["a", "b"]));
  const document = () => ({
    t: text().split(" "),
    n: range(700, (at) => at + random.below(2)),
    v: range(pick(random, [1, 1200]), (at) => [at]),
    g: text().split(" "),
  });
  const writes = [
    (key) => [
      "HSET",
      `h${key}`,
      "t",
      text(),
      "g",
      text(),
      "u",
      text(),
      "n",
      pick(random, ["1", "2", "3", "x"]),
    ],
    (key) => ["HSET", `h${key}`, "u", text()],
    (key) => ["JSON.SET", `j${key}`, "$", JSON.stringify(document())],
    (key) => ["JSON.SET", `j${key}`, "$.v[-1][0]", pick(random, ["5", "6", '"x"'])],
    (key) => ["JSON.ARRTRIM", `j${key}`, pick(random, ["$.t", "$.n", "$.v"]), "1", "100"],
    (key) => ["DEL", `${pick(random, ["h", "j"])}${key}`],
    (key) => ["RENAME", `h${key}`, `j${key}`],
    () => ["SWAPDB", "0", "1"],
  ];
  const stateOf = (name) => {
    const found = ["*", "a0", "b299", "@u:a5", "@g:{b7}", "@n:[2 2]", "@n:[700 700]"].map((query) =>
      node.ask(["FT.SEARCH", name, query, "NOCONTENT", "WITHSCORES"]),
    );
    const info = node.ask(["FT.INFO", name]);
    return [found, ["num_terms", "num_records"].map((figure) => info[info.indexOf(figure) + 1])];
  };
  for (const [name, schema] of Object.entries(schemas)) node.ask(["FT.CREATE", name, ...schema.split(" ")]);
  let interruptedCount = 0;
  for (let round = 0; round < sized({ quick: 4, long: 200 }); round++) {
    for (let count = 0; count < 25; count++) {
      const args = pick(random, writes)(random.below(2));
      const { all } = indexesOf(node.keyspace);
      interruptedCount += all.filter(({ unfinishedKey }) => unfinishedKey === args[1]).length;
      node.ask(args);
      for (const index of all) runSlices(index, random.below(6));
    }
    for (const [name, schema] of Object.entries(schemas)) {
      node.ask(["FT.CREATE", "new", ...schema.split(" ")]);
      expect(stateOf(name)).toEqual(stateOf("new"));
      node.ask(["FT.DROPINDEX", "new"]);
    }
  }
  expect(interruptedCount).toBeGreaterThan(3);
});

test("the index of a new snapshot completes the document that the old one has begun", () => {
  const [old, node] = [new NodeState(), new NodeState()];
  for (const each of [old, node]) {
    each.ask(["FT.CREATE", "i", "SCHEMA", "t", "TEXT", "u", "TEXT"]);
    each.ask(["HSET", "doc", "t", words(1000), "u", "old"]);
  }
  const [index] = indexesOf(old.keyspace).all;
  runSlices(index, 3);
  expect([index.unfinishedKey, index.isBuilding]).toEqual(["doc", true]);
  node.ask(["HSET", "doc", "t", "only", "u", "new"]);
  indexesOf(node.keyspace).continueFrom(indexesOf(old.keyspace));
  expect(["only new", "w0 | old"].map((query) => keysOf(node, query))).toEqual([[1, "doc"], [0]]);
  expect(indexesOf(node.keyspace).all[0].contents.fields.get("t").index.postings.dictionary.size).toBe(1);
});

test(`the pieces of a long text have its words (SEED=${seed})`, () => {
  const random = new SeededRandom(seed);
  const parts = ["A", "b", " ", "\\", "\\", ",", ...["É", "Σ", "İ"].map(utf8Of)];
  for (const end of ["", "\\", "\xff"]) {
    const text = range(20_000, () => pick(random, parts)).join("") + end;
    const [whole, pieced] = [[], []];
    appendWords(whole, text, new Set());
    for (const piece of lowerCasePieces(text)) appendLowerCaseWords(pieced, piece, new Set());
    expect(pieced).toEqual(whole);
  }
});
