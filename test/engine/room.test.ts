// The room of an operation, as every replica applies it. refusals/ makes each single charge fail.

import { pagesOf } from "../../src/values/pages/forkable.ts";
import { expect, spyOn, test } from "bun:test";
import { transactionArgs } from "../../src/engine/transactions/codec.ts";
import { errors } from "../../src/resp/errors.ts";
import { pageGrowth } from "../../src/values/pages/page.ts";
import { fillKeys, free, full, megabyte, oom, Replica, worker } from "./limited-replica.ts";
import { addMemoryTier } from "../support/memory-tier.ts";
import { tokenOf } from "../../src/engine/transactions/watch-tokens.ts";

const exec = (...lines) =>
  transactionArgs(
    [],
    lines.map((line) => ({ dbIndex: 0, args: line.split(" ") })),
    true,
  );
const needs = "(error) OOM command needs";
const aborted = /^\(error\) EXECABORT .*: OOM /;
const repeated = (count, call) => `for at = 1, ${count} do redis.call(${call}) end return 1`;
const member = "string.format('%060d', at)";

test("a script that exceeds its room leaves nothing, also if it catches errors", () => {
  const replica = new Replica();
  for (const text of [fillKeys, fillKeys.replace("redis.call", "redis.pcall")])
    expect(replica.script(free(20), text, "5000")).toStartWith("(error) OOM ");
  expect(replica.one(null, "DBSIZE")).toBe("(integer) 0");
  expect(replica.script(free(20), fillKeys, "1500")).toBe("(integer) 1");
  expect(new Replica().script({ ...free(20), isTiered: true }, fillKeys, "5000")).toBe("(integer) 1");
});

test("on a full cluster, an operation is judged at its end", () => {
  const replica = new Replica();
  const result = "r".repeat(2000);
  replica.entry(null, "RPUSH jobs a b c d", "SADD pending x y", ["SET", "large", "x".repeat(5000)]);
  expect(replica.script(full(0.5), worker, result)).toBe('"a"');
  expect(replica.script(full(1), worker, result)).toBe(oom);
  expect(replica.script({ ...full(1), lacksDisk: true }, worker, result)).toContain(errors.diskNearlyFull);
  expect(replica.script(full(1.5), worker, "r")).toBe('"b"');
  expect(replica.script(full(2), worker, "result")).toBe(oom);
  expect(replica.one(full(3), exec("SREM pending x", "SADD finished x"))).toMatch(aborted);
  expect(replica.entry(null, "LLEN jobs", "HLEN done", "SCARD pending")).toEqual(
    [2, 2, 2].map((count) => `(integer) ${count}`),
  );
  expect(replica.one(full(3), exec(`SET first ${result}`, "DEL large"))).toEndWith("(integer) 1");
});

test("a script that has changed much is rolled back too", () => {
  const replica = new Replica();
  replica.script(null, repeated(5000, "'rpush', 'jobs', at"));
  const popping = "for at = 1, 4000 do redis.call('lpop', 'jobs') end redis.call('set', 'k', ARGV[1])";
  expect(replica.script(full(3), popping, "x".repeat(100_000))).toBe(oom);
  expect(replica.one(null, "LLEN jobs")).toBe("(integer) 5000");
});

test("what an operation has created and deleted is free at once, and what was there before is not", () => {
  const replica = new Replica();
  replica.entry(null, ["SET", "a", "a".repeat(4 * megabyte)], ["SET", "b", "b".repeat(4 * megabyte)]);
  const rounds = Array.from({ length: 30 }, () => ["BITOP AND tmp a b", "DEL tmp"]).flat();
  expect(replica.one(free(14), exec(...rounds))).not.toContain("(error)");
  expect(replica.one(free(8), exec("DEL a", "COPY b c", "DEL b", "COPY c d"))).toMatch(aborted);
  expect(replica.entry(null, "EXISTS a b", "EXISTS c d")).toEqual(["(integer) 2", "(integer) 0"]);
});

test("a transaction whose reply does not fit deletes nothing", () => {
  const replica = new Replica();
  replica.script(null, repeated(100_000, `'rpush', 'list', ${member}`));
  expect(replica.one(free(4), exec("LRANGE list 0 -1", "DEL list"))).toMatch(aborted);
  expect(replica.one(free(4), exec("LRANGE list 0 9999", "LTRIM list 10000 -1"))).toEndWith("OK");
  expect(replica.one(null, "LLEN list")).toBe("(integer) 90000");
});

const job = "j".repeat(2 * megabyte);
test.each([
  [
    ["RPUSH", "k", job],
    ["RPOP k", "LPOP k 5", "BLPOP k 0", "LMPOP 1 k LEFT", "LMOVE k other LEFT LEFT"],
  ],
  [
    ["SADD", "k", job, `${job}.`],
    ["SPOP k", "SPOP k 1", "SPOP k 5"],
  ],
  [
    ["ZADD", "k", "1", job],
    ["ZPOPMIN k", "BZPOPMAX k 0", "ZMPOP 1 k MIN"],
  ],
  [
    ["HSET", "k", "f", job],
    ["HGETDEL k FIELDS 1 f", "HGETEX k PX 1 FIELDS 1 f"],
  ],
  [
    ["SET", "k", job],
    ["GETDEL k", "GETSET k v", "SET k v GET", "GETEX k PX 1"],
  ],
  [["JSON.SET", "k", "$", `["${job}"]`], ["JSON.ARRPOP k"]],
])("an element that does not fit into the reply stays (case %#)", (write, pops) => {
  const replica = new Replica();
  replica.one(null, write);
  const { version } = replica.keyspace.db(0).peek("k");
  for (const pop of pops) expect(replica.one(free(1.5), pop), pop).toStartWith(needs);
  expect(replica.keyspace.db(0).peek("k").version).toBe(version);
  expect(replica.one(free(12), pops[0]).length).toBeGreaterThan(job.length);
});

test("the replies of one entry share its room", () => {
  const replica = new Replica();
  const keys = Array.from({ length: 10 }, (_, at) => `k${at}`);
  for (const key of keys) replica.one(null, ["RPUSH", key, job]);
  const replies = replica.entry({ ...free(11), dataBytes: 0 }, ...keys.map((key) => `RPOP ${key}`));
  expect(replies.map((reply) => reply.startsWith(needs))).toEqual(keys.map((_, at) => at >= 3));
  expect(replica.one(null, "DBSIZE")).toBe("(integer) 7");
});

test.each([5000, 240_000, 2_000_000])(
  "on full nodes, pops of %d bytes share the room of all entries in flight",
  (sizeBytes) => {
    const replica = new Replica();
    const count = Math.ceil((60 * megabyte) / sizeBytes);
    const element = "x".repeat(sizeBytes);
    replica.one(null, ["RPUSH", "jobs", ...Array.from({ length: count }, () => element)]);
    const given = { ...free(40), dataBytes: 4096, baseBytes: replica.keyspace.dataBytes };
    const popMegabytes = () => {
      const replies = replica.entry(
        given,
        ...Array.from({ length: count / 2 }, () => "LPOP jobs"),
        "RPUSH n 1",
        "LPOP n",
      );
      expect(replies.at(-1)).toBe('"1"');
      return (replies.filter((reply) => reply.length > sizeBytes).length * sizeBytes) / megabyte;
    };
    expect(popMegabytes()).toBeWithin(19, 22);
    // An entry can always reply with so much.
    expect(popMegabytes()).toBeLessThan(9);
  },
);

test("nodes that are not full can pop more than they have left", () => {
  const replica = new Replica();
  replica.one(null, ["RPUSH", "jobs", ...Array.from({ length: 90 }, () => "x".repeat(megabyte))]);
  const given = { ...free(80), dataBytes: 50 * megabyte, baseBytes: replica.keyspace.dataBytes };
  for (const count of [50, 20, 20]) replica.entry(given, ...Array.from({ length: count }, () => "LPOP jobs"));
  expect(replica.one(null, "LLEN jobs")).toBe("(integer) 0");
});

test.each([200, 90])("a deleted bitmap is no reply that waits, with %d MB left", (megabytes) => {
  const replica = new Replica();
  replica.one(null, ["RPUSH", "jobs", "x".repeat(2 * megabyte)]);
  replica.one(null, `SETBIT big ${250 * 8 * megabyte} 1`);
  const given = { ...free(megabytes), baseBytes: replica.keyspace.dataBytes };
  replica.entry(given, "DEL big");
  expect(replica.entry(given, "LPOP jobs")[0].length).toBeGreaterThan(2 * megabyte);
});

test("a feed on other keys does not multiply a result", () => {
  const replica = new Replica();
  replica.script(null, repeated(30_000, `'zadd', 'z', at, ${member}`));
  replica.one(null, "CHANGEFEED CREATE feed MATCH fed:* VALUES");
  expect(replica.one(free(12), "ZUNIONSTORE fed:result 1 z")).toStartWith(needs);
  expect(replica.one(free(12), "ZUNIONSTORE result 1 z")).toBe("(integer) 30000");
});

test("on full nodes, the pops in flight add only a megabyte to the feeds", () => {
  const replica = new Replica();
  const name = "q".repeat(5000);
  replica.one(null, ["RPUSH", name, ...Array.from({ length: 1000 }, () => "job")]);
  replica.one(null, "CHANGEFEED CREATE feed");
  const given = { ...full(1), baseBytes: replica.keyspace.dataBytes };
  const replies = replica.entry(given, ...Array.from({ length: 500 }, () => `LPOP ${name}`));
  const poppedCount = replies.indexOf(oom);
  expect(poppedCount).toBeWithin(150, 200);
  expect(replica.one(given, `LPOP ${name}`)).toBe(oom);
  expect(replica.one(null, `LLEN ${name}`)).toBe(`(integer) ${1000 - poppedCount}`);
  expect(replica.one(full(3), `LPOP ${name}`)).toBe('"job"');
});

const count = 100_000;
const spread = "string.format('%060d', at * 997 % 100000 + 1)";
const large = [
  [
    "hash",
    `'hset', 'k', ${member}, at`,
    [`'hset', 'k', ${spread}, 'new'`, `'hdel', 'k', ${spread}`, `'hexpire', 'k', 9, 'fields', 1, ${spread}`],
  ],
  ["set", `'sadd', 'k', ${member}`, [`'srem', 'k', ${spread}`, "'spop', 'k'", "'sadd', 'k', 'new' .. at"]],
  [
    "sorted set",
    `'zadd', 'k', at, ${member}`,
    [`'zadd', 'k', at * 613 % 100000, ${spread}`, `'zrem', 'k', ${spread}`, "'zpopmin', 'k', 3"],
  ],
  [
    "list",
    `'rpush', 'k', ${member}`,
    ["'lset', 'k', at * 997 % 100000, 'new'", "'lpop', 'k'", `'lrem', 'k', 1, ${spread}`],
  ],
  [
    "stream",
    `'xadd', 'k', at .. '-1', 'f', ${member}`,
    ["'xdel', 'k', (at * 997 % 100000) .. '-1'", "'xadd', 'k', '*', 'f', 'v'"],
  ],
  ["string", `'append', 'k', ${member}`, ["'setrange', 'k', at * 59999, 'x'"]],
];

test.each(large)(
  "COPY of a large %s is charged and shares no page, and a savepoint is charged what it copies",
  (_, add, changes) => {
    const replica = new Replica();
    replica.script(null, repeated(count, add));
    expect(replica.one(free(2), "COPY k copy")).toStartWith(needs);
    expect(replica.one(free(60), "COPY k copy")).toBe("(integer) 1");
    expect(replica.one(null, "DUMP copy") === replica.one(null, "DUMP k")).toBe(true);
    const pagesIn = (key) => new Set(pagesOf(replica.keyspace.db(0).peek(key).value));
    expect(pagesIn("copy").size).toBeGreaterThan(100);
    expect(pagesIn("copy").isDisjointFrom(pagesIn("k"))).toBe(true);
    for (const change of changes) {
      const { copiedBytes } = pageGrowth;
      expect(replica.script(free(60), repeated(100, change))).toBe("(integer) 1");
      expect(pageGrowth.copiedBytes - copiedBytes, change).toBeLessThan(1.25 * replica.room.peakBytes);
    }
  },
);

test("a batch of removals is not charged more than the tables that it can change", () => {
  const replica = new Replica();
  replica.script(null, repeated(50_000, "'sadd', 'set', string.rep('x', 400) .. at"));
  expect(replica.script(free(8), repeated(1000, "'spop', 'set'"))).toStartWith(needs);
  expect(replica.script(free(13), repeated(1000, "'spop', 'set'"))).toBe("(integer) 1");
});

test("a script may replace all small keys in a fifth more than their size", () => {
  const replica = new Replica();
  const set = "'set', 'key:' .. at, string.rep('x', 100)";
  replica.script(null, repeated(50_000, set));
  const allowance = free((1.2 * replica.keyspace.dataBytes) / megabyte);
  for (const calls of [set, `'del', 'key:' .. at) redis.call(${set}`])
    expect(replica.script(allowance, repeated(50_000, calls))).toBe("(integer) 1");
});

const setAll = (length) => repeated(20_000, `'set', 'key:' .. at, at .. string.rep('x', ${length})`);
const countWith = (length) => `local count = 0 for at = 1, 20000 do
    if redis.call('get', 'key:' .. at) == at .. string.rep('x', ${length}) then count = count + 1 end end return count`;

test("a script that has given many small keys another size is rolled back, or stays", () => {
  const replica = new Replica();
  replica.script(null, setAll(100));
  expect(replica.script(free(4), setAll(140))).toStartWith(needs);
  expect(replica.script(null, countWith(100))).toBe("(integer) 20000");
  expect(replica.script(free(6), setAll(140))).toBe("(integer) 1");
  expect(replica.script(null, countWith(140))).toBe("(integer) 20000");
});

test("a key that is found and left unchanged counts more than one that is renamed", () => {
  const replica = new Replica();
  replica.script(null, repeated(10_000, "'set', 'key:' .. at, string.rep('x', 100)"));
  const allowance = { dataBytes: 0, workBytes: 2.6 * megabyte };
  expect(replica.script(allowance, repeated(10_000, "'persist', 'key:' .. at"))).toStartWith(needs);
  expect(replica.script(allowance, repeated(10_000, "'rename', 'key:' .. at, 'new:' .. at"))).toBe(
    "(integer) 1",
  );
});

const setFields = (value) => repeated(5000, `'hset', 'key:' .. at % 3000, 'f' .. at, '${value}'`);

test("a long script packs the small collections that it has changed, and can still be rolled back", () => {
  const replica = new Replica();
  replica.script(null, setFields("old"));
  const packs = spyOn(replica.keyspace.openCollections, "close");
  const refused = setFields("new").replace("return 1", "redis.call('set', 'large', string.rep('x', 4e6))");
  expect(replica.script(free(3), refused)).toStartWith("(error) OOM ");
  expect(packs.mock.calls.length).toBeGreaterThan(3);
  const countFields = `local count = 0 for at = 1, 5000 do
    if redis.call('hget', 'key:' .. at % 3000, 'f' .. at) == ARGV[1] then count = count + 1 end end return count`;
  expect(replica.script(null, countFields, "old")).toBe("(integer) 5000");
  expect(replica.script(free(3), setFields("new"))).toBe("(integer) 1");
  expect(replica.script(null, countFields, "new")).toBe("(integer) 5000");
});

const text = "x".repeat(20_000);
test.each([
  ["stream", "'xadd', 'k', '*', 'f', ARGV[1]", "'xadd', 'k', 'maxlen', 500, '*', 'f', ARGV[1]"],
  ["list", "'rpush', 'k', ARGV[1]", "'lmove', 'k', 'k', 'left', 'right'"],
  ["document", "'json.set', 'k', '$.a' .. at, ARGV[2]", "'json.set', 'k', '$.a' .. at, ARGV[2]"],
  ["hash", "'hset', 'k', at, ARGV[1]", "'hset', 'k', at, ARGV[1]"],
])(
  "a script that replaces all of a %s without changing its size is charged for the old one",
  (kind, add, replace) => {
    const replica = new Replica();
    if (kind === "document") replica.one(null, "JSON.SET k $ {}");
    replica.script(null, repeated(500, add), text, `"${text}"`);
    expect(replica.script(free(8), repeated(500, replace), text, `"${text}"`)).toStartWith(needs);
    expect(replica.script(free(16), repeated(500, replace), text, `"${text}"`)).toBe("(integer) 1");
  },
);

const padded = "string.rep('x', 400) .. at";
test.each([
  [`'rpush', 'k', ${padded}`, 1, `'lrem', 'k', 0, ${padded}`],
  [`'hset', 'k', ${padded}, 1`, 20_000, "'hincrby', 'k', 'n', at"],
  [`'hset', 'k', ${padded}, 1`, 20_000, "'hset', 'k', at, 1"],
  [`'hset', 'k', ${padded}, 1`, 20_000, "'hdel', 'k', at"],
  [`'hset', 'k', ${padded}, 1`, 20_000, `'hsetnx', 'k', ${padded}, 2`],
  [`'zadd', 'k', at, ${padded}`, 20_000, "'zincrby', 'k', 1, 'member'"],
  ["'set', at % 500, string.rep('x', 50000)", 499, "'expire', at, 100"],
])("a script that copies little of 20 MB needs little (case %#)", (add, callCount, change) => {
  const replica = new Replica();
  replica.script(null, repeated(add.startsWith("'set'") ? 500 : 50_000, add));
  expect(replica.keyspace.dataBytes / megabyte).toBeGreaterThan(19);
  const { copiedBytes } = pageGrowth;
  expect(replica.script(free(12), repeated(callCount, change))).toBe("(integer) 1");
  expect(pageGrowth.copiedBytes - copiedBytes).toBeLessThan(1.25 * replica.room.peakBytes);
});

test("the dead bytes of a hash are copied neither by COPY nor for a savepoint", () => {
  const replica = new Replica();
  const field = "string.rep('x', 400)";
  replica.script(null, repeated(20_000, `'hset', 'k', at, ${field}`));
  replica.script(null, repeated(9600, "'hdel', 'k', 2 * at"));
  const valueOf = (key) => replica.keyspace.db(0).peek(key).value;
  const pageBytesOf = (key) => pagesOf(valueOf(key)).reduce((sum, { length }) => sum + length, 0);
  const { dataBytes } = valueOf("k");
  expect(pageBytesOf("k")).toBeGreaterThan(1.5 * dataBytes);
  expect(replica.one(free(20), "COPY k copy")).toBe("(integer) 1");
  expect(replica.one(null, "DUMP copy") === replica.one(null, "DUMP k")).toBe(true);
  expect(pageBytesOf("copy")).toBeLessThan(1.125 * dataBytes);
  const old = valueOf("k").fork();
  const oldData = new Set(pagesOf(old).map(({ data }) => data));
  replica.script(free(20), repeated(10_000, `'hset', 'k', 2 * at - 1, ${field.replace("x", "y")}`));
  const fresh = pagesOf(valueOf("k")).filter(({ data }) => !oldData.has(data));
  expect(fresh.reduce((sum, { length }) => sum + length, 0)).toBeLessThan(1.25 * dataBytes);
});

test("a JSON edit is charged the same whether or not its document was on disk", () => {
  const peaks = [false, true].map((hasTier) => {
    const replica = new Replica();
    if (hasTier) addMemoryTier(replica.keyspace);
    replica.one(null, [
      "JSON.SET",
      "j",
      "$",
      JSON.stringify({ a: Array.from({ length: 100_000 }, () => 0) }),
    ]);
    replica.one(null, "SET other 1");
    return ["JSON.SET j $.a[0] 1", "JSON.NUMINCRBY j $.a[1] 1", "JSON.ARRPOP j $.a", "JSON.DEL j $.a[2]"].map(
      (line) => (replica.one(free(50), exec(line)), replica.room.peakBytes),
    );
  });
  expect(Math.min(...peaks[0])).toBeGreaterThan(500_000);
  expect(peaks[1]).toEqual(peaks[0]);
});

test("a key that a stopped script has created between two flushes was never there for WATCH", () => {
  const replica = new Replica();
  const watched = [{ dbIndex: 0, key: "k", token: tokenOf(replica.keyspace, { dbIndex: 0, key: "k" }) }];
  const flushes = "redis.call('flushdb') redis.call('set', 'k', 1) redis.call('flushdb')";
  const transaction = transactionArgs(watched, [{ dbIndex: 0, args: ["incr", "n"] }], true);
  expect(replica.script(free(20), `${flushes} ${fillKeys}`, "5000")).toStartWith("(error) OOM ");
  expect(replica.one(null, transaction)).toContain("(integer) 1");
  replica.script(free(20), flushes);
  expect(replica.one(null, transaction)).toBe("(nil)");
});

test("the text of a new script does not count as data that it has added", () => {
  const replica = new Replica();
  replica.one(null, "RPUSH jobs a b");
  const script = `redis.call('rpush', 'jobs', redis.call('lpop', 'jobs')) return 1 -- ${"x".repeat(2000)}`;
  expect(replica.script(full(2), script)).toBe("(integer) 1");
});
