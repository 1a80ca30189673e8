// Commands whose cost is far above their size: each gets its result or is refused, within its budget, and keeps no memory that is not counted.

import { heapStats } from "bun:jsc";
import { expect, test } from "bun:test";
import { Budget, BudgetError } from "../../src/base/budget.ts";
import { matchesGlob } from "../../src/base/glob.ts";
import { guaranteesLevel } from "../../src/base/version.ts";
import { InProcessTarget } from "../differential/targets/in-process-target.ts";
import { long, longest, sized } from "../support/long-tests.ts";
import { setCommandGarbageCollector } from "../../src/base/command-garbage.ts";
import { HashValue } from "../../src/values/hash/hash-value.ts";
import { formatJson } from "../../src/values/json/format.ts";
import { parseJson } from "../../src/values/json/parse.ts";

const tooMuchWork = /^-ERR This command needs more work than one command may do/;
const tooMuchMemory = /^-ERR This command needs more than 64 MB of temporary memory/;
const many = (count, make) => Array.from({ length: count }, (_, at) => make(at));

/** A target whose key `d` has that document. */
function holding(document) {
  const target = new InProcessTarget();
  expect(target.run(["JSON.SET", "d", "$", JSON.stringify(document)])).toBe("+OK\r\n");
  return target;
}

/** The size of the heap includes the characters of strings. */
function liveBytes() {
  Bun.gc(true);
  return heapStats().heapSize;
}

long(test)(
  "the work of all paths of a command counts together, and a refused command changes nothing",
  () => {
    const target = holding(many(20_000, (id) => ({ id, p: 1 })));
    const before = target.run(["JSON.GET", "d"]);
    const assignments = (count) => many(count, (id) => ["d", `$[?(@.id==${id})].p`, "2"]).flat();
    expect(target.run(["JSON.MSET", ...assignments(1000)])).toMatch(tooMuchWork);
    expect(target.run(["JSON.GET", "d"]) === before).toBe(true);
    expect(target.run(["JSON.MSET", ...assignments(3)])).toBe("+OK\r\n");
  },
);

long(test)("the matches of all paths of a command count as its temporary memory", () => {
  const target = holding(many(300, () => "x".repeat(1000)));
  const { keyspace } = target;
  keyspace.limits = { ...keyspace.limits, memoryBytes: 50 * 2 ** 20 };
  expect(target.run(["JSON.GET", "d", ...many(1000, (at) => `$[:${300 + at}]`)])).toMatch(
    "more than 128 MB of temporary memory",
  );
});

long(test)("from feature level 16 on, a JSON document may take all of maxmemory while it is parsed", () => {
  // A whole float takes 40 bytes.
  const text = `[${"1.0,".repeat(1_700_000)}1]`;
  const target = new InProcessTarget();
  const { keyspace } = target;
  keyspace.limits = { ...keyspace.limits, memoryBytes: 120 * 2 ** 20 };
  expect(target.run(["JSON.SET", "d", "$", text])).toBe("+OK\r\n");
  expect(target.run(["JSON.SET", "e", "$", `[${text},${text}]`])).toMatch("more than 128 MB of temporary");
  keyspace.level = 15;
  expect(target.run(["JSON.SET", "e", "$", text])).toMatch(tooMuchMemory);
});

test("the copies of a key that MIGRATE names many times count as its temporary memory", () => {
  const target = holding(many(300, (at) => `${at}`.repeat(400)));
  const { keyspace } = target;
  keyspace.limits = { ...keyspace.limits, memoryBytes: 50 * 2 ** 20 };
  expect(target.run(["RAFT.COPIES", "d", "d"])).toStartWith("*2\r\n*3\r\n");
  expect(target.run(["RAFT.COPIES", ...many(100_000, () => "d")])).toMatch(tooMuchMemory);
});

test("a regular expression is refused before it is compiled", () => {
  const target = holding(["a"]);
  const large = `$[?(@ =~ "(${".?".repeat(490)}){999}")]`;
  expect(target.run(["JSON.GET", "d", large])).toStartWith("-ERR regular expression exceeds");
  const folding = `$[?(@ =~ "(?i)${String.raw`[\\x{42}-\\x{1e942}]`.repeat(45)}")]`;
  expect(target.run(["JSON.DEL", "d", folding])).toMatch(tooMuchWork);
  expect(target.run(["JSON.DEL", "d", '$[?(@ =~ "(?i)^[A-Z]$")]'])).toBe(":1\r\n");
});

longest(test)("KEYS stops a glob that backtracks", () => {
  const target = new InProcessTarget();
  target.run(["SET", "a".repeat(200_000), "v"]);
  expect(target.run(["KEYS", `*${"a?".repeat(10_000)}b*`])).toMatch(tooMuchWork);
  expect(target.run(["KEYS", "*a?b*"])).toBe("*0\r\n");
});

test("a glob that backtracks draws on the budget", () => {
  const budget = new Budget({ stepsMax: 100_000, bytesMax: 0 });
  const text = "a".repeat(5000);
  expect(matchesGlob("*a?b*", text, false, budget)).toBe(false);
  expect(() => matchesGlob(`*${"a?".repeat(500)}b*`, text, false, budget)).toThrow(BudgetError);
});

test("a logged command has no budget below feature level 15", () => {
  const [older, newer] = [guaranteesLevel - 1, guaranteesLevel].map((level) => {
    const target = holding(["x".repeat(10)]);
    target.keyspace.level = level;
    target.keyspace.limits = { ...target.keyspace.limits, memoryBytes: 2 ** 20 };
    return target.run(["JSON.SET", "e", "$", `[${'"",'.repeat(1_600_000)}0]`]);
  });
  expect(older).toBe("+OK\r\n");
  expect(newer).toMatch(tooMuchMemory);
});

long(test)("what is left of a document does not keep the text that it came from", () => {
  const target = new InProcessTarget();
  const count = sized({ quick: 40, long: 300 });
  const before = liveBytes();
  for (let at = 0; at < count; at++) {
    const text = `{"id":"${String(at).padEnd(36, "-")}","payload":"${"x".repeat(2 ** 20)}"}`;
    target.run(["JSON.SET", `job:${at}`, "$", text]);
    expect(target.run(["JSON.DEL", `job:${at}`, "$.payload"])).toBe(":1\r\n");
  }
  expect(liveBytes() - before).toBeLessThan(7.5 * 2 ** 20);
  expect(target.run(["DBSIZE"])).toBe(`:${count}\r\n`);
});

long(test)("strings that grow by single bytes take about what they count", () => {
  const before = liveBytes();
  const target = holding(many(2000, () => ""));
  for (let round = 0; round < 300; round++) target.run(["JSON.STRAPPEND", "d", "$[*]", '"x"']);
  expect(liveBytes() - before).toBeLessThan(8 * 2 ** 20);
  expect(target.keyspace.dataBytes).toBeGreaterThan(600_000);
});

test("a regular expression that only Redis may accept gets an error, and one that it refuses too matches nothing", () => {
  const target = new InProcessTarget();
  target.run(["JSON.SET", "d", "$", '["aaa"]']);
  const delUnless = (pattern) => target.run(["JSON.DEL", "d", `$[?(!(@ =~ ${JSON.stringify(pattern)}))]`]);
  for (const pattern of ["a{1,1001}", "(a{1,100}){1,11}", "(?x)a a", "a**"])
    expect(delUnless(pattern)).toStartWith("-ERR regular expression is not supported: invalid ");
  for (const pattern of ["(", "a)", "[a", "*a", "(?=a)a", "(?<!b)a", "(a)\\1"])
    expect(target.run(["JSON.GET", "d", `$[?(@ =~ ${JSON.stringify(pattern)})]`])).toBe("$2\r\n[]\r\n");
  expect(target.run(["JSON.ARRLEN", "d"])).toBe(":1\r\n");
});

test("garbage is collected while one long command selects or formats values", () => {
  const target = holding(many(100_000, () => ({ a: 1 })));
  let collections = 0;
  const previous = setCommandGarbageCollector(() => collections++);
  const collectionsIn = (args) => {
    collections = 0;
    target.run(args);
    return collections;
  };
  const counts = [
    ["JSON.GET", "d", "$..[?(@.a==2)]"],
    ["JSON.GET", "d"],
  ].map(collectionsIn);
  setCommandGarbageCollector(previous);
  expect(Math.min(...counts)).toBeGreaterThan(0);
});

test("formatted texts that a query keeps take no more memory than their length", () => {
  const json = parseJson(JSON.stringify(many(1000, () => ({ a: 1 }))));
  const before = liveBytes();
  const texts = many(400, () => formatJson(json));
  expect(liveBytes() - before).toBeLessThan(2 * texts.length * texts[0].length);
});

test("a loop over the fields of a hash has its garbage collected, also if it writes none of them", () => {
  const hash = new HashValue();
  for (let at = 0; at < 40_000; at++) hash.set(`${at}`.padEnd(1000, "x"), "1");
  let collectionCount = 0;
  const previous = setCommandGarbageCollector(() => collectionCount++);
  for (let at = hash.first(); at >= 0; at = hash.next(at)) hash.fieldAt(at);
  setCommandGarbageCollector(previous);
  expect(collectionCount).toBeGreaterThanOrEqual(2);
});
