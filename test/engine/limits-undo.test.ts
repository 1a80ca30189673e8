// A limit that Redis does not have refuses the whole operation: a command, a transaction or a script. An error that Redis gives too undoes nothing.

import { afterEach, describe, expect, test } from "bun:test";
import { assert } from "../../src/base/assert.ts";
import { ruleLevels } from "../../src/base/level-rules.ts";
import { allCommands } from "../../src/commands/all-commands.ts";
import { nobody } from "../../src/engine/call.ts";
import { Execution } from "../../src/engine/execution.ts";
import { CommandTable } from "../../src/engine/table.ts";
import { transactionArgs } from "../../src/engine/transactions/codec.ts";
import { databaseCount } from "../../src/keyspace/database-count.ts";
import { searchKinds } from "../../src/keyspace/definitions.ts";
import { Keyspace } from "../../src/keyspace/keyspace.ts";
import { dumpOf } from "../../src/rdb/dump.ts";
import { limitTexts } from "../../src/values/collections/text-limits.ts";
import type { TimeSeries } from "../../src/values/time-series/time-series.ts";
import { CommandHarness, startMs } from "../commands/harness.ts";
import { ReplyRecorder, replyText } from "../commands/reply-recorder.ts";

/** A line that is split at spaces, or the arguments. */
type Call = string | readonly string[];

interface Case {
  readonly name: string;
  readonly call: Call | ((h: Replica) => Call);
  /** A part of the error reply. */
  readonly error: string;
  readonly setup?: readonly Call[];
  readonly prepare?: (h: Replica) => void;
  /** Where the error occurs, if not everywhere. */
  readonly places?: readonly Place[];
}

type Place = "alone" | "transaction" | "script";

const table = new CommandTable(allCommands);

class Replica {
  readonly keyspace: Keyspace = new Keyspace(databaseCount);
  readonly execution: Execution = new Execution(this.keyspace, table);
  index: number = 0;
}

const everywhere: readonly Place[] = ["alone", "transaction", "script"];
const outsideScripts: readonly Place[] = ["alone", "transaction"];

const lateTime = String(2 ** 53);
const many = <Item>(count: number, make: (at: number) => Item): Item[] =>
  Array.from({ length: count }, (_, at) => make(at));
const document = 'JSON.SET j $ {"a":["x"]}';
const index = "FT.CREATE i SCHEMA t TEXT";
const vectorIndex = (options: string): string =>
  `FT.CREATE v SCHEMA f VECTOR HNSW 8 TYPE FLOAT32 DISTANCE_METRIC L2 ${options}`;
/** A script that writes, and then runs `code`. */
const scriptOf = (code: string): Pick<Case, "call" | "places" | "setup"> => {
  const text = `redis.call('set', 'inner', 1) ${code}`;
  return { call: ["EVAL", text, "0"], setup: [["SCRIPT", "LOAD", text]], places: outsideScripts };
};

const limits: readonly Case[] = [
  { name: "SRANDMEMBER's count", setup: ["SADD s a"], call: "SRANDMEMBER s -1000001", error: "out of range" },
  {
    name: "HRANDFIELD's count",
    setup: ["HSET h a b"],
    call: "HRANDFIELD h -1000001 WITHVALUES",
    error: "out of range",
  },
  {
    name: "ZRANDMEMBER's count",
    setup: ["ZADD z 1 a"],
    call: "ZRANDMEMBER z -1000001",
    error: "out of range",
  },
  {
    name: "a full collection",
    prepare(h) {
      limitTexts({ bytes: 200_000, excessBytes: 20_000, texts: 3000, narrowBlocks: 2 });
      run(h, ["SADD", "s", ...many(2900, (at) => `m${at}`.padEnd(40))]);
    },
    call: ["SADD", "s", ...many(200, (at) => `n${at}`)],
    error: "collection exceeds",
  },
  {
    name: "the pending entries of a feed",
    setup: ["CHANGEFEED CREATE f MATCH k*", "XGROUP CREATE f g 0 MKSTREAM"],
    prepare(h) {
      run(h, "RAFT.LIMITS 100000 none 5000000000");
      for (let round = 0; round < 20; round++) {
        run(h, ["MSET", ...many(125, () => ["k", "v"]).flat()]);
        run(h, "XREADGROUP GROUP g c STREAMS f >");
      }
    },
    call: "XREADGROUP GROUP g c STREAMS f >",
    error: "too many pending entries",
  },

  {
    name: "the size of a JSON document",
    setup: [`JSON.SET j $ [${many(100, () => 0)}]`],
    call: ["JSON.MSET", "new", "$", "1", "j", "$[*]", `"${"x".repeat(700_000)}"`],
    error: "document would exceed",
  },
  {
    name: "the size of a JSON reply",
    setup: [`JSON.SET j $ ["${"x".repeat(300_000)}"]`],
    call: `JSON.RESP j $[${many(1000, () => 0)}]`,
    error: "reply would exceed",
  },
  {
    name: "the length of a path",
    setup: [document],
    call: `JSON.DEL j $.${"a".repeat(17_000)}`,
    error: "is longer than",
  },
  {
    name: "the nesting of a path",
    setup: [document],
    call: `JSON.DEL j $[?${"(".repeat(40)}@${")".repeat(40)}]`,
    error: "nest deeper",
  },
  {
    name: "the paths of JSON.GET",
    setup: [document],
    call: ["JSON.GET", "j", ...many(1025, () => "$")],
    error: "at most 1024 paths",
  },
  {
    name: "the matches of a path",
    setup: [`JSON.SET j $ ${"[".repeat(20)}1${"]".repeat(20)}`],
    call: `JSON.CLEAR j $${"[0,0]".repeat(19)}`,
    error: "too often",
  },
  {
    name: "a regular expression",
    setup: [document],
    call: `JSON.DEL j $.a[?(@=~"${"a".repeat(1025)}")]`,
    error: "expression exceeds",
  },
  { name: "FORMAT BSON", call: "JSON.SET j $ 1 FORMAT BSON", error: "not supported" },

  { name: "a timestamp of TS.ADD", call: `TS.ADD t ${lateTime} 1`, error: "is limited to" },
  {
    name: "a timestamp of TS.MADD",
    setup: ["TS.CREATE t"],
    call: `TS.MADD t 1 1 t ${lateTime} 1`,
    error: "is limited to",
  },
  { name: "a timestamp of TS.INCRBY", call: `TS.INCRBY t 1 TIMESTAMP ${lateTime}`, error: "is limited to" },
  {
    name: "a bucket's duration",
    setup: ["TS.CREATE t", "TS.CREATE u"],
    call: `TS.CREATERULE t u AGGREGATION avg ${lateTime}`,
    error: "is limited to",
  },
  {
    name: "the rules of a series",
    setup: [
      "TS.CREATE t",
      "TS.CREATE u",
      ...many(1000, (at) => [`TS.CREATE d${at}`, `TS.CREATERULE t d${at} AGGREGATION avg 10`]).flat(),
    ],
    call: "TS.CREATERULE t u AGGREGATION avg 10",
    error: "compaction rules",
  },
  {
    name: "empty buckets",
    setup: ["TS.ADD t 1 1", "TS.ADD t 5000000 1"],
    call: "TS.RANGE t - + AGGREGATION avg 1 EMPTY",
    error: "empty buckets",
  },
  {
    name: "the work of TS.MADD",
    setup: [
      "TS.CREATE t DUPLICATE_POLICY LAST",
      ["TS.MADD", ...many(3000, (at) => ["t", `${at}`, "1"]).flat()],
    ],
    call: ["TS.MADD", ...many(20_000, (at) => ["t", `${at % 2000}`, "2"]).flat()],
    error: "more work",
  },
  {
    name: "a timestamp in RESTORE",
    call(h) {
      run(h, "TS.CREATE t ENCODING UNCOMPRESSED");
      const series = h.keyspace.db(0).peek("t")!.value as TimeSeries;
      series.put(2 ** 53, 1, "last");
      const payload = dumpOf(series)!;
      run(h, "DEL t");
      return ["RESTORE", "r", "0", payload];
    },
    error: "Bad data format",
  },

  {
    name: "a Bloom filter",
    call: "BF.INSERT b CAPACITY 1000000000 ERROR 0.0001 ITEMS a",
    error: "is limited to",
  },
  {
    name: "the growth of a Bloom filter",
    setup: ["BF.RESERVE b 0.000001 10000 EXPANSION 32768"],
    call: ["BF.MADD", "b", ...many(10_100, String)],
    error: "is limited to",
  },
  {
    name: "the growth of a cuckoo filter",
    setup: ["CF.RESERVE c 32768 EXPANSION 32768"],
    call: ["CF.INSERT", "c", "ITEMS", ...many(10, () => "same")],
    error: "cuckoo filter is",
  },
  { name: "a count-min sketch", call: "CMS.INITBYDIM c 100000000 2", error: "is limited to" },
  { name: "a Top-K sketch", call: "TOPK.RESERVE k 1000001", error: "is limited to" },
  { name: "a t-digest", call: "TDIGEST.CREATE d COMPRESSION 100001", error: "is limited to" },

  ...[
    {
      name: "the name of an index",
      call: `FT.CREATE ${"n".repeat(1025)} SCHEMA t TEXT`,
      error: "is limited to",
    },
    {
      name: "the prefixes of an index",
      call: `FT.CREATE i PREFIX 257 ${many(257, String).join(" ")} SCHEMA t TEXT`,
      error: "256 prefixes",
    },
    {
      name: "the size of a definition",
      call: `FT.CREATE i PREFIX 1 ${"p".repeat(300_000)} SCHEMA t TEXT`,
      error: "is limited to",
    },
    {
      name: "the path of a field",
      call: `FT.CREATE i ON JSON SCHEMA $.${"a".repeat(17_000)} AS a TEXT`,
      error: "is longer than",
    },
    { name: "DIM", call: vectorIndex("DIM 32769 M 16"), error: "not between" },
    { name: "M", call: vectorIndex("DIM 4 M 129"), error: "not between" },
    { name: "a dictionary", call: `FT.DICTADD d a ${"w".repeat(1_100_000)}`, error: "are limited to" },
    {
      name: "the number of dictionaries",
      setup: many(256, (at) => `FT.DICTADD d${at} a`),
      call: "FT.DICTADD e a",
      error: "256 dictionaries",
    },
    {
      name: "an unsupported option",
      setup: [index],
      call: "FT.ALTER i SKIPINITIALSCAN SCHEMA ADD u TEXT",
      error: "not supported",
    },
    { name: "the name of a user", call: `ACL SETUSER ${"u".repeat(1025)}`, error: "1024 bytes" },
  ].map((each) => Object.assign(each, { places: outsideScripts })),
  {
    name: "a query among writes",
    setup: [index],
    call: "FT.SEARCH i *",
    error: "cannot be read",
    places: ["transaction", "script"],
  },
  {
    name: "the nesting of a script's reply",
    ...scriptOf("local t = {} for at = 1, 100 do t = {1.5, 'a', false, t} end return t"),
    error: "nested 100 deep",
  },
  {
    name: "the depth of a script's calls",
    ...scriptOf("pcall(cjson.decode, ('['):rep(999) .. (']'):rep(999))"),
    error: "deeper calls",
  },
  {
    name: "the size of a script",
    call: ["SCRIPT", "LOAD", `return '${"x".repeat(40_000_000)}'`],
    error: "too much memory",
    places: outsideScripts,
  },
];

const errorsOfRedis: readonly Case[] = [
  { name: "a wrong type", setup: ["SET k v"], call: "LPUSH k a", error: "WRONGTYPE" },
  { name: "the length of a string", call: "SETRANGE k 536870912 a", error: "maximum allowed size" },
  {
    name: "a count beyond 63 bits",
    call: "HRANDFIELD h -9223372036854775807 WITHVALUES",
    error: "out of range",
  },
  { name: "invalid JSON", call: "JSON.SET j $ {", error: "key must be a string" },
  {
    name: "the nesting of JSON",
    call: `JSON.SET j $ ${"[".repeat(128)}${"]".repeat(128)}`,
    error: "recursion limit",
  },
  { name: "an invalid payload", call: ["RESTORE", "r", "0", "nonsense"], error: "DUMP payload" },
  { name: "a series that exists", setup: ["TS.CREATE t"], call: "TS.CREATE t", error: "already exists" },
  { name: "a negative timestamp", call: "TS.INCRBY t 1 TIMESTAMP -1", error: "invalid timestamp" },
  { name: "the capacity of a filter", call: "BF.RESERVE b 0.1 2000000000", error: "must be in the range" },
  {
    name: "an index that exists",
    setup: [index],
    call: index,
    error: "already exists",
    places: ["transaction"],
  },
  { name: "DIM 0", call: vectorIndex("DIM 0 M 16"), error: "not between", places: ["transaction"] },
  {
    name: "a script that does not compile",
    call: ["EVAL", "return (", "0"],
    error: "compiling",
    places: ["transaction"],
  },
  {
    name: "a command that no script can call",
    call: "MULTI",
    error: "not allowed from script",
    places: ["script"],
  },
];

/** Too many arguments for `unpack` are needed only by limits that the other places cover. */
const scriptArgumentsMax = 7000;
const script = `
  redis.call('set', 'before', 1)
  local _, reply = pcall(redis.pcall, unpack(ARGV))
  redis.call('set', 'after', 1)
  return reply`;

afterEach(() => limitTexts(null));

describe("a limit refuses the whole operation", () => {
  for (const each of limits)
    test(each.name, () => {
      const { call, h, places } = prepared(each);
      const digest = digestOf(h.keyspace);
      let error: string | null = null;
      for (const place of places) {
        const reply = runIn(h, place, call);
        const start = `(error) ${place === "transaction" ? "EXECABORT Transaction discarded because of: " : ""}`;
        expect(reply).toStartWith(start);
        expect(reply).toContain(each.error);
        expect(reply.slice(start.length)).toBe((error ??= reply.slice(start.length)));
        expect(digestOf(h.keyspace)).toBe(digest);
      }
    });
});

describe("an error that Redis gives too undoes nothing", () => {
  for (const each of errorsOfRedis) test(each.name, () => expectOtherWritesToStay(each));
});

describe("below feature level 20, the other writes stay", () => {
  // One of each way in which a limit is reported.
  const names = [
    "SRANDMEMBER's count",
    "the length of a path",
    "a timestamp of TS.MADD",
    "a timestamp in RESTORE",
    "DIM",
    "the nesting of a script's reply",
  ];
  for (const name of names)
    test(name, () => {
      const each = limits.find((other) => other.name === name)!;
      const error = each.error.replace("nested 100 deep", "reached lua stack limit");
      expectOtherWritesToStay({ ...each, error }, ruleLevels.undoesOperations - 1);
    });
});

test("a script may return tables that are nested 100 deep, and the text of that error", () => {
  const code =
    "local t = {'ERR reached lua stack limit'} for at = 2, 100 do t = {1.5, false, t} end return t";
  expect(run(new Replica(), ["EVAL", code, "0"])).not.toContain("(error)");
});

test("a transaction that reaches a lost value after SWAPDB changes nothing", () => {
  const h = new Replica();
  run(h, "SET lost v");
  h.keyspace.db(0).lose("lost", true);
  run(h, "SWAPDB 0 1");
  const digest = digestOf(h.keyspace);
  expect(run(h, transactionOf("SET before 1", "SWAPDB 0 1", "APPEND lost x"))).toStartWith(
    "(error) EXECABORT",
  );
  expect(digestOf(h.keyspace)).toBe(digest);
});

function expectOtherWritesToStay(each: Case, level?: number): void {
  const { call, h, places } = prepared(each, level);
  for (const place of places.filter((other) => other !== "alone")) {
    expect(runIn(h, place, call)).toContain(each.error);
    expect(run(h, "DEL before after")).toBe("(integer) 2");
  }
}

function prepared(
  each: Case,
  level?: number,
): { call: readonly string[]; h: Replica; places: readonly Place[] } {
  const h = new Replica();
  if (level !== undefined) h.keyspace.level = level;
  for (const call of [["SCRIPT", "LOAD", script], ...(each.setup ?? [])])
    expect(run(h, call)).not.toContain("(error)");
  each.prepare?.(h);
  const call = argsOf(typeof each.call === "function" ? each.call(h) : each.call);
  return { call, h, places: each.places ?? (call.length > scriptArgumentsMax ? outsideScripts : everywhere) };
}

function runIn(h: Replica, place: Place, call: readonly string[]): string {
  if (place === "alone") return run(h, call);
  return run(
    h,
    place === "script" ? ["EVAL", script, "0", ...call] : transactionOf("SET before 1", call, "SET after 1"),
  );
}

function transactionOf(...calls: readonly Call[]): readonly string[] {
  return transactionArgs(
    [],
    calls.map((call) => ({ dbIndex: 0, args: argsOf(call) })),
    true,
  );
}

/** As one log entry. */
function run(h: Replica, call: Call): string {
  const args = argsOf(call);
  const found = table.lookup(args);
  assert(found.kind === "command" && found.command.scope === "data", "a data command");
  // With this group, it accepts the errors of modules that have no code.
  const reply = new ReplyRecorder(2, "search");
  h.execution.beginEntry(++h.index, startMs, 1);
  h.execution.run(
    { command: found.command, args, dbIndex: 0, caller: { ...nobody, mayRunLong: true } },
    reply,
  );
  return replyText(reply.only, 2);
}

/** Of the keys and the definitions. `stateDigest` also covers the counters of versions, which a rollback does not reset. */
function digestOf({ databases, definitions }: Keyspace): string {
  const hasher = new Bun.CryptoHasher("sha1");
  for (const database of databases)
    for (const entry of database.listing.entries()) {
      const { expireAtMs, isLost, key, version } = entry;
      hasher.update(
        JSON.stringify([database.index, key, version, expireAtMs, isLost || dumpOf(entry.value)]),
      );
    }
  for (const kind of [...searchKinds, "library", "script", "user"] as const)
    hasher.update(JSON.stringify([...definitions.entries(kind)]));
  return hasher.digest("hex");
}

function argsOf(call: Call): readonly string[] {
  return typeof call === "string" ? call.split(" ") : call;
}

test.each(["INFO", "OBJECT IDLETIME k"])(
  "a script that fails at %s is rolled back, but it may catch the error",
  (line) => {
    const h = new CommandHarness();
    const runWith = (call) =>
      h.runArgs(["EVAL", `redis.call('INCR', 'k') redis.${call}(unpack(ARGV))`, "0", ...line.split(" ")]);
    expect(runWith("call")).toContain("not allowed from script");
    expect(h.run("GET k")).toBe("(nil)");
    expect([runWith("pcall"), h.run("GET k")]).toEqual(["(nil)", '"1"']);
    const own = "redis.pcall('INFO') redis.call('INCR', 'k') return redis.error_reply('OWN error')";
    expect([h.runArgs(["EVAL", own, "0"]), h.run("GET k")]).toEqual(["(error) OWN error", '"2"']);
  },
);
