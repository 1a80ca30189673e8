// Results that feature level 10 corrects or adds: below it, a log entry must do what it does in the older builds.

import { expect, test } from "bun:test";
import { redis8Level, redisVersion } from "../../src/base/version.ts";
import { CommandHarness } from "./harness.ts";

const long = "y".repeat(65);

function harnessAt(level: number): CommandHarness {
  const h = new CommandHarness();
  h.keyspace.level = level;
  return h;
}

test.each([
  [redis8Level - 1, '"0"'],
  [redis8Level, '"-0"'],
])("at level %i a score of -0 that is stored before a long member is %s", (level, score) => {
  const h = harnessAt(level);
  h.run(`ZADD from 0 a -1 ${long}`);
  h.run("ZUNIONSTORE to 1 from WEIGHTS -1");
  expect(h.run(`EVAL "return redis.call('ZSCORE', 'to', 'a')" 0`)).toBe(score);
  h.run(`ZADD signed -1 ${long} -0 a`);
  h.run(`EVAL "redis.call('RESTORE', 'copy', 0, redis.call('DUMP', 'signed'))" 0`);
  expect(h.run(`EVAL "return redis.call('ZSCORE', 'copy', 'a')" 0`)).toBe(score);
});

test.each([
  [redis8Level - 1, 0],
  [redis8Level, 1],
])("at level %i ZUNIONSTORE over a string leaves %i clients waiting", (level, count) => {
  const h = harnessAt(level);
  h.send(["BZPOPMIN", "z", "0"]);
  for (const line of ["SET z text", "ZADD from 1 m", "ZUNIONSTORE z 1 from"]) h.run(line);
  expect(h.keyspace.waiters.count).toBe(count);
  expect(h.run("ZCARD z")).toBe(`(integer) ${count}`);
});

test.each([
  ["SET k 1 IFNE 2", "ERR syntax error"],
  ["BITOP ONE to k", "ERR syntax error"],
  ["BITCOUNT k 0", "ERR syntax error"],
  ["ZUNIONSTORE to 1 z AGGREGATE COUNT", "ERR syntax error"],
  ["HSCAN h 0 NOVALUES", "ERR syntax error"],
  ["ZSCAN z 0 NOSCORES", "ERR syntax error"],
  ["GEOSEARCHSTORE to z BYPOLYGON 3 0 0 4 0 2 4", "ERR syntax error"],
  ["HEXPIRE h 100 FIELDS 1 f NX", "ERR The `numfields` parameter must match"],
  [`EVAL "return redis.pcall('DELEX', 'k')" 0`, "ERR Unknown Redis command called from script"],
  [`EVAL "return redis.pcall('DIGEST', 'k')" 0`, "ERR Unknown Redis command called from script"],
  [`EVAL "return redis.acl_check_cmd('INCREX', 'k')" 0`, "ERR Invalid command passed"],
  [
    String.raw`RESTORE to 0 "\x00\x01v\x0e\x00\xe3S\x16\xcdJ\x0b\x9e\xbf"`,
    "ERR DUMP payload version or checksum are wrong",
  ],
  ["raft.exec 0 0 2 DELEX k", "ERR unknown command 'DELEX'"],
  ["ACL SETUSER u +hsetex", "ERR 'hsetex' needs feature level 10"],
  [`ACL SETUSER u "(~k -DELEX)"`, "ERR 'delex' needs feature level 10"],
])("%s is refused below level 10 only", (line, error) => {
  const [before = "", after = ""] = [redis8Level - 1, redis8Level].map((level) => {
    const h = harnessAt(level);
    for (const each of ["SET k 1", "HSET h f 1", "ZADD z 1 m"]) h.run(each);
    return h.run(line);
  });
  expect(before).toContain(`(error) ${error}`);
  expect(after).not.toContain("(error)");
});

test("scripts see the Redis version of their feature level, and a library that needs the older one keeps it", () => {
  const h = harnessAt(redis8Level - 1);
  const version = `EVAL "return redis.REDIS_VERSION .. ' ' .. redis.REDIS_VERSION_NUM" 0`;
  const register = "redis.register_function('f', function() return redis.REDIS_VERSION end)";
  h.runArgs([
    "FUNCTION",
    "LOAD",
    `#!lua name=old\nif redis.REDIS_VERSION ~= '7.2.7' then fail() end ${register}`,
  ]);
  expect(h.run(version)).toBe(`"7.2.7 ${0x070207}"`);
  h.keyspace.level = redis8Level;
  expect(h.run(version)).toBe(`"${redisVersion} ${0x070400}"`);
  expect(h.run("FCALL f 0")).toBe('"7.2.7"');
});
