// What charges are for: endless scripts end at the same place on every replica, and scripts that would end soon are not stopped.

import { describe, expect, test } from "bun:test";
import { allCommands } from "../../../src/commands/all-commands.ts";
import { CommandTable } from "../../../src/engine/table.ts";
import { transactionArgs } from "../../../src/engine/transactions/codec.ts";
import { defaultLimits } from "../../../src/keyspace/limits.ts";
import { workErrors } from "../../../src/resp/work-errors.ts";
import { CommandHarness } from "../harness.ts";
import { chargesOf, prepare } from "./loops.ts";

const range = (length, make) => Array.from({ length }, (_, at) => make(at)).flat();

function harnessWithSteps(scriptSteps, ...commands) {
  const harness = new CommandHarness();
  harness.keyspace.limits = { ...defaultLimits, scriptSteps };
  for (const args of commands) harness.runArgs(args);
  return harness;
}

test("the table refuses a command that scripts can call and that declares no work", () => {
  const { work: _, ...get } = allCommands.find(({ name }) => name === "get");
  expect(() => new CommandTable([get])).toThrow("get to declare its work");
  expect(() => new CommandTable([{ ...get, flags: ["readonly", "noscript"] }])).not.toThrow();
});

test("the charges of feature level 9 stay as they are", () => {
  const pinned = {
    "GET short": 56,
    "HGET hash:packed none": 703,
    "LPOS list:similar <similar:long>": 10829,
    "LINDEX list:long <middle>": 266,
    "XRANGE stream:deleted - +": 18563,
    "XADD stream * a 1": 7325,
    "[keys] KEYS *:none:*": 57892,
    "[keys] SORT list BY weight:*": 179641,
    "ZUNIONSTORE new 2 zset set": 212279,
    "BITOP XOR new text zeros": 37949,
    "DUMP hash": 74461,
    "[many patterns] GET short": 1209,
  };
  const charged = Object.keys(pinned).map((text) => {
    const { replica, commands } = prepare(text);
    return [text, Math.floor(chargesOf(replica, commands).at(-1))];
  });
  expect(Object.fromEntries(charged)).toEqual(pinned);
});

describe("an endless SCAN loop", () => {
  const script = `
    local c = '0'
    repeat
      local r = redis.call('SCAN', c, 'COUNT', 500, 'MATCH', ARGV[1])
      c = r[1]
      if redis.call('INCR', 'rounds') == 400 then return 'still running' end
    until c == 0`;
  const keys = ["MSET", ...range(5000, (at) => [`key:${at}`, "v"])];

  test.each(["*", "none"])("with MATCH %s is stopped after few rounds", (pattern) => {
    const harness = harnessWithSteps(3_000_000, keys);
    // The count of rounds is there only where a stopped script is not rolled back.
    harness.keyspace.level = 19;
    expect(harness.runArgs(["EVAL", script, "0", pattern])).toContain("(script-max-steps)");
    expect(Number(JSON.parse(harness.run("GET rounds")))).toBeGreaterThan(15);
  });
});

test("a script is stopped in place of a call that it cannot afford, and rolled back", () => {
  const list = ["RPUSH", "list", ...range(10_000, String)];
  const gets = range(100, () => ["GET", "weight:*"]);
  const script =
    "redis.call('SET', 'before', 1) pcall(redis.call, unpack(ARGV)) redis.call('SET', 'after', 1)";
  const harness = harnessWithSteps(10_000_000, list);
  const reply = harness.runArgs(["EVAL", script, "0", "SORT", "list", ...gets, "STORE", "sorted"]);
  expect(reply).toContain("(script-max-steps)");
  expect(["before", "sorted", "after"].map((key) => harness.keyspace.db(0).peek(key) !== undefined)).toEqual([
    false,
    false,
    false,
  ]);
});

test("a script that flushes in a loop does not keep what it has flushed", () => {
  const harness = new CommandHarness();
  harness.runArgs(["EVAL", "for i = 1, 50 do redis.call('SET', 'k', i) redis.call('FLUSHALL') end", "0"]);
  expect(harness.keyspace.defragment()).toBe(false);
});

describe("the default limit is enough for ten million calls of", () => {
  const size = 30_000;
  const harness = harnessWithSteps(
    defaultLimits.scriptSteps / 5000,
    ["SET", "text", "x".repeat(1_000_000)],
    ["RPUSH", "list", ...range(size, String)],
    ["ZADD", "zset", ...range(size, (at) => [`${at}`, `job:${at}`])],
    ["SADD", "set", ...range(size, (at) => `job:${at}`)],
    ["HSET", "job", ...range(12, (at) => [`field:${at}`, "value"])],
  );

  test.each([
    ["'GET', 'key'", 1],
    ["'SET', 'key', 'value'", 1],
    ["'INCR', 'counter'", 1],
    ["'HGET', 'job', 'field:5'", 1],
    ["'GETRANGE', 'text', 5, 10", 1],
    ["'LPOS', 'list', 3", 1],
    ["'LINDEX', 'list', -1", 1],
    // Of those that take longer, half or a fifth as many.
    ["'RPOPLPUSH', 'list', 'list'", 2],
    ["'XADD', 'stream', 'MAXLEN', '~', 500, '*', 'a', 1", 2],
    ["'ZRANGEBYSCORE', 'zset', 0, '+inf', 'LIMIT', 0, 10", 5],
    ["'SINTERCARD', 2, 'set', 'set', 'LIMIT', 1", 5],
    ["'LREM', 'list', 1, redis.call('LPUSH', 'list', 'first') and 'first'", 5],
  ])("%s", (call, divisor) => {
    const script = `for i = 1, ${1e7 / 5000 / divisor} do redis.call(${call}) end return 'done'`;
    expect(harness.runArgs(["EVAL", script, "0"])).toBe('"done"');
  });
});

describe("outside scripts, a logged command that would take hours", () => {
  const refusal = `(error) ${workErrors.tooMuchWork}`;
  const set = ["SADD", "set", ...range(50_000, (at) => `member:${at}`)];
  const harness = harnessWithSteps(
    10_000_000,
    set,
    ["SETBIT", "bits", "100000000", "1"],
    ["SET", "x".repeat(1_000_000), "v"],
  );

  test.each(
    [
      ["SUNIONSTORE", "new", ...range(50_000, () => "set")],
      ["ZINTERSTORE", "new", "50000", ...range(50_000, () => "set")],
      ["SORT", "set", "ALPHA", ...range(50_000, () => ["GET", "#"]), "STORE", "new"],
      ["BITOP", "XOR", "new", ...range(50_000, () => "bits")],
    ].map((args) => [args[0], args]),
  )("is refused: %s", (_, args) => {
    expect(harness.runArgs(args)).toBe(refusal);
  });

  test("aborts its transaction; at level 19 the other commands run", () => {
    const calls = [
      ["INCR", "n"],
      ["KEYS", `*${"x".repeat(100_000)}y`],
      ["INCR", "n"],
    ];
    const args = transactionArgs(
      [],
      calls.map((call) => ({ dbIndex: 0, args: call })),
      true,
    );
    expect(harness.runArgs(args)).toStartWith("(error) EXECABORT ");
    expect(harness.run("GET n")).toBe("(nil)");
    harness.keyspace.level = 19;
    expect(harness.runArgs(args)).toBe(`1) (integer) 1\n2) ${refusal}\n3) (integer) 2`);
  });

  test("is judged with the others of its transaction, and from level 9 on only", () => {
    // Charged for a search through the whole name, though the pattern fails at its first byte.
    const calls = range(3, () => ({ dbIndex: 0, args: ["KEYS", `y*${"x".repeat(15_000)}`] }));
    const refusals = () => harness.runArgs(transactionArgs([], calls, true)).split(refusal).length - 1;
    expect(refusals()).toBe(1);
    harness.keyspace.level = 8;
    expect(refusals()).toBe(0);
    harness.keyspace.level = 9;
  });

  test("is not judged by a lowered script-max-steps", () => {
    expect(harness.runArgs(["KEYS", `y*${"x".repeat(15_000)}`])).toBe("(empty array)");
  });
});
