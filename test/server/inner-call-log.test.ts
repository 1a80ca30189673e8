// The timing of the commands that scripts and transactions run.

import { expect, test } from "bun:test";
import { allCommands } from "../../src/commands/all-commands.ts";
import { CommandTable } from "../../src/engine/table.ts";
import { InnerCallLog } from "../../src/server/metrics/inner-call-log.ts";
import { Statistics } from "../../src/server/metrics/statistics.ts";

const table = new CommandTable(allCommands);

/** Runs `args` 1,800 times, each for `tookMs`. */
function run(args, { tookMs = 0.002, thresholdMs = 10 } = {}) {
  const seen = { clockReads: 0, slowCalls: 0 };
  let nowMs = 0;
  const slowCommands = { thresholdMs, log: { lengthMax: 128 }, record: () => seen.slowCalls++ };
  const statistics = new Statistics(table, slowCommands, { isOn: false });
  statistics.latencyTracked = true;
  const clock = { monotonicMs: () => (seen.clockReads++, nowMs) };
  const log = new InnerCallLog(clock, statistics, { isWatched: false });
  const { command } = table.lookup(args);
  for (let count = 0; count < 1800; count++) {
    log.began(command, args, 0, true);
    nowMs += tookMs;
    log.ended(command, count % 2 === 0 ? null : "ERR odd");
  }
  const { calls, failedCalls, latency, micros } = statistics.commands.of(command);
  expect([calls, failedCalls, latency.total]).toEqual([1800, 900, 1800]);
  expect(micros).toBeCloseTo(1800 * tookMs * 1000);
  return seen;
}

test("one call in 17 of a fast command is timed after the first 100, and all are counted", () => {
  expect(run(["GET", "k"]).clockReads).toBe(2 * (100 + 100));
});

test("every call is timed that SLOWLOG may want", () => {
  expect(run(["LRANGE", "k", "0", "-1"]).clockReads).toBe(3600);
  expect(run(["HMGET", "k", ...Array(40).fill("f")]).clockReads).toBe(3600);
  expect(run(["GET", "k"], { thresholdMs: 0 }).slowCalls).toBe(1800);
  expect(run(["GET", "k"], { tookMs: 16 }).slowCalls).toBe(1800);
});
