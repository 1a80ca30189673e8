// Nodes of different builds agree on when a script is stopped, on the addresses of its tables and on when its memory ends only while a
// variant of the engine stays the same. A released variant must not change: a correction needs a new variant and a new feature level.

import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { describe, expect, test } from "bun:test";
import { moduleOf } from "../../src/script/variants.ts";
import { imageOf, ScriptHarness } from "./script-harness.ts";

const lua = readFileSync("node_modules/lua-redis-wasm/dist/redis_lua.wasm");
const sha256 = (...parts) => createHash("sha256").update(Buffer.concat(parts)).digest("hex");
const smallLimits = { stepsMax: 2_000_000, idleStepsMax: 2_000_000, memoryPages: 32 };

test.each([
  [
    "32-bit",
    "215d247442d35981265ce4658a57b57572623560032af80d36ad95891d7b3617",
    "2dd0166291159b0571b30b2a70650a902db24b3b9fb6f8fecdd4678c08f884de",
  ],
  [
    "64-bit",
    "776848af9144a5e1c3917b510fadb454c5c97b580c896c102ebb50988a516f4b",
    "bb16effe7138c23cc96070cdd17c4f596eca8ec5f45d7239beeae0eb8f9d94ba",
  ],
  [
    "64-bit-7.4",
    "776848af9144a5e1c3917b510fadb454c5c97b580c896c102ebb50988a516f4b",
    "5423b19aa79771bcd6fe4c489a08251659950e0967fe64a0f77170db49b70bcf",
  ],
  [
    "64-bit-7.4-direct",
    "0b8991a8eca359a98024633d91c3984e5c5a1c9248a7710a3455b646a35bb353",
    "3573aefda6e649c1547c6fdbd509d16b9919da7aff933b20bfb0006bd7df7b03",
  ],
])("the %s variant has the code and the initial state of its feature levels", (variant, code, state) => {
  const program = ScriptHarness.withNewEngine(variant).engine.compile({ text: "return 1", name: "sha" });
  const { variables, heap } = imageOf(program.state);
  expect([sha256(moduleOf(variant, lua)), sha256(variables, heap)]).toEqual([code, state]);
});

test.each([
  ["32-bit", 188504],
  ["64-bit", 189316],
  ["64-bit-7.4", 189316],
  ["64-bit-7.4-direct", 188230],
])("the %s variant takes the steps of its feature levels, with all that the host adds", (variant, steps) => {
  const harness = new ScriptHarness(variant);
  harness.run("for i = 1, 100 do redis.call('SET', i, cjson.encode({ pcall(error, ('x'):rep(i)) })) end");
  expect(harness.limits.stepsMax - harness.stepsLeft).toBe(steps);
});

describe("the 32-bit variant does what the build of feature level 8 does", () => {
  const harness = new ScriptHarness("32-bit");
  harness.limits = smallLimits;

  test("with addresses", () => {
    expect(harness.run("return tostring({}) .. ' ' .. collectgarbage('count')")).toBe(
      '"table: 0x1d8d8 39.95703125"',
    );
  });

  test.each([
    ["while true do string.format('%d', redis.call('INCR', 'count')):sub(2) end", "8641"],
    ["while true do redis.call('INCR', 'count') pcall(redis.call, 'NONE') end", "1280"],
    ["local t = {} while true do t[redis.call('INCR', 'count')] = ('x'):rep(5000) .. #t end", "77"],
  ])("%s", (script, count) => {
    harness.strings.clear();
    expect(harness.run(script)).toBe("stopped");
    expect(harness.strings.get("count")).toBe(count);
  });
});

describe("the 64-bit variant", () => {
  const harness = new ScriptHarness("64-bit");

  test("charges steps in the functions that it adds", () => {
    harness.limits = smallLimits;
    const script = "local s = ('1'):rep(10000) while true do redis.call('INCR', 'count') tonumber(s, 2) end";
    expect(harness.run(script)).toBe("stopped");
    expect(Number(harness.strings.get("count"))).toBeLessThan(smallLimits.stepsMax / 10_000);
  });

  test("frees the replies that redis.call raises as errors", () => {
    const script = "for i = 1, 8000 do pcall(redis.call, 'NONE') end return 'all'";
    const older = new ScriptHarness("32-bit");
    older.limits = harness.limits = { stepsMax: 1e8, idleStepsMax: 1e8, memoryPages: 12 };
    expect(harness.run(script)).toBe('"all"');
    expect(older.run(script)).not.toBe('"all"');
  });
});
