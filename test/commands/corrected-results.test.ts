// Results that feature level 10 corrects: below it, a log entry must do what it does in the older builds.

import { expect, test } from "bun:test";
import { redis8Level } from "../../src/base/version.ts";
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
