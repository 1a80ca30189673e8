// What feature level 9 changes for scripts: 64-bit integers in Lua's libraries, and the option `script-max-steps`.

import { describe, expect, test } from "bun:test";
import { configuredLimits } from "../../src/script/limits.ts";
import { CommandHarness } from "./harness.ts";

function harnessAt(level, scriptSteps) {
  const harness = new CommandHarness();
  harness.keyspace.level = level;
  if (scriptSteps !== undefined) harness.keyspace.limits = { ...harness.keyspace.limits, scriptSteps };
  return harness;
}

const library = (code) => `#!lua name=lib\n${code}`;
const formatting = "function() return ('%d'):format(2^40) end";

test.each([
  ["string.format('%d', 1700000000123)", "1700000000123", "2147483647"],
  ["string.format('%x', -1)", "ffffffffffffffff", "0"],
  ["struct.size('L')", "8", "4"],
  ["struct.unpack('>L', '\\0\\0\\1\\139\\207\\229\\104\\123')", "1700000000123", "395"],
  // As Redisson packs the entries of a map with expiry times.
  ["#struct.pack('dLc0', 1, 2, 'id')", "18", "14"],
  ["tonumber('18bcfe5687b', 16)", "1700000000123", "4294967295"],
  ["select(2^32 + 1, 'a', 'b')", "a", "nil"],
  ["cmsgpack.unpack(cmsgpack.pack(2^70)) == 2^70", "true", "false"],
  ["select('#', pcall(function() end))", "1", "2"],
  // Redis 7.2's results; 7.0 passes "-0".
  ["redis.call('ECHO', -#ARGV)", "0", "-0"],
  ["redis.call('ECHO', 0 / 0)", "-nan", "nan"],
])("%s is %s from level 9 on, and %s below", (expression, present, older) => {
  // In turns, so that each finds the script compiled for the other.
  const replies = [9, 8, 9].map((level) =>
    harnessAt(level).runArgs(["EVAL", `return tostring((${expression}))`, "0"]),
  );
  expect(replies).toEqual([`"${present}"`, `"${older}"`, `"${present}"`]);
});

test("the flag allow-key-locking is accepted from level 15 on, whatever is cached", () => {
  const script = "#!lua flags=allow-key-locking\nreturn redis.call('INCR', 'n')";
  const refusal = "(error) ERR Unexpected flag in script shebang: allow-key-locking";
  const replies = [14, 15, 14].map((level) => harnessAt(level).runArgs(["EVAL", script, "0"]));
  expect(replies).toEqual([refusal, "(integer) 1", refusal]);
});

describe("when the cluster reaches level 9", () => {
  test("stored scripts and functions get 64-bit integers", () => {
    const harness = harnessAt(8);
    const sha = JSON.parse(harness.runArgs(["SCRIPT", "LOAD", `return (${formatting})()`]));
    harness.runArgs(["FUNCTION", "LOAD", library(`redis.register_function('f', ${formatting})`)]);
    const replies = () => [harness.run(`EVALSHA ${sha} 0`), harness.run("FCALL f 0")];
    expect(replies()).toEqual(['"2147483647"', '"2147483647"']);
    harness.keyspace.level = 9;
    expect(replies()).toEqual(['"1099511627776"', '"1099511627776"']);
  });

  test("a stored library that loads only with 32-bit integers keeps them", () => {
    const source = library(
      `if #('%d'):format(2^40) > 10 then fail() end redis.register_function('f', ${formatting})`,
    );
    const harness = harnessAt(8);
    expect(harness.runArgs(["FUNCTION", "LOAD", source])).toBe('"lib"');
    harness.keyspace.level = 9;
    expect(harness.run("FCALL f 0")).toBe('"2147483647"');
    expect(harnessAt(9).runArgs(["FUNCTION", "LOAD", source])).toContain("global variable 'fail'");
  });
});

const counting = (rounds) => [
  "EVAL",
  `for i = 1, ${rounds} do redis.call('INCR', 'count') for j = 1, 1e5 do end end`,
  "0",
];

describe("script-max-steps", () => {
  test("limits a script's steps, and the error names it", () => {
    const counts = [10_000_000, 20_000_000].map((steps) => {
      const harness = harnessAt(9, steps);
      expect(harness.runArgs(counting(1e9))).toContain(`or ${steps} in all (script-max-steps)`);
      return Number(JSON.parse(harness.run("GET count")));
    });
    expect(counts[0]).toBeGreaterThan(10);
    expect(Math.abs(counts[1] - 2 * counts[0])).toBeLessThanOrEqual(1);
  });

  test("allows a tenth of them between two calls", () => {
    const script = ["EVAL", "for i = 1, 1.5e6 do end return 1", "0"];
    expect(harnessAt(9, 10_000_000).runArgs(script)).toContain("after 1000000 steps without a command");
    expect(harnessAt(9, 100_000_000).runArgs(script)).toBe("(integer) 1");
  });

  test("may be larger than the meter's 32-bit counter", () => {
    for (const steps of [3e10, 2 ** 32 * 10, 1e12]) {
      expect(configuredLimits(steps).idleStepsMax).toBeLessThan(2 ** 31);
      expect(harnessAt(9, steps).runArgs(counting(3))).toBe("(nil)");
    }
  });

  test("has no effect below level 9", () => {
    expect(harnessAt(8, 10_000_000).runArgs(counting(150))).toBe("(nil)");
  });
});
