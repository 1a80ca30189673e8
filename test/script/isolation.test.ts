// A run must find nothing of the runs before it, though the engine restores only the lines of memory that they have written to.

import { expect, spyOn, test } from "bun:test";
import { SeededRandom } from "../../src/base/random.ts";
import type { ImageDelta } from "../../src/script/image-delta.ts";
import { LuaMachine } from "../../src/script/lua-machine.ts";
import type { Program } from "../../src/script/script-engine.ts";
import { variants } from "../../src/script/variants.ts";
import { exchange } from "../../src/script/write-marks.ts";
import { imageOf, ScriptHarness } from "./script-harness.ts";
import { sized } from "../support/long-tests.ts";

const seed = Number(process.env["SEED"] ?? 1);
const limits = { stepsMax: 100_000, idleStepsMax: 100_000, memoryPages: 8 };

/** What a run may do; `n` is a number and `text` a string of the run's own. */
const actions: readonly string[] = [
  "",
  "kept[#kept + 1] = text count = count + n",
  "redis.call('SET', 'key', text) seen = redis.call('GET', 'key')",
  "seen = #redis.call('LONG', 3 * n)",
  "redis.call('SET', 'key', ('x'):rep(256):rep(257))",
  "seen = redis.sha1hex(text)",
  "redis.setresp(3)",
  "math.randomseed(n) cjson.encode_number_precision(3) cjson.encode_sparse_array(true)",
  "seen = cjson.encode(cjson.decode(cjson.encode({ text, n / 7 })))",
  "seen = cmsgpack.unpack(cmsgpack.pack(struct.pack('>I2c0d', n, text, n)))",
  "for i = 1, n % 200 do kept['name' .. i] = {} end",
  "collectgarbage() collectgarbage('setpause', n) collectgarbage('stop')",
  "collectgarbage('step', n % 20)",
  "local function deep(left) return left > 0 and 1 + deep(left - 1) or 0 end seen = deep(n % 300)",
  "kept.thread = coroutine.wrap(function() coroutine.yield(text) end) seen = kept.thread()",
  "seen = select(2, pcall(redis.call, 'NONE', text))",
  "redis.call('NONE')",
  "redis.call('GET', {})",
  "error(text)",
  "while true do count = count + 1 end",
  "while true do text = text .. text .. 'x' end",
  "redis.call('LONG', 1e6)",
];

const body = `
  local action, n, text = tonumber(args[1]), tonumber(args[2]), args[3]
  local found = { count, #kept, tostring({}), gcinfo(), cjson.encode(1 / 3), math.random(1000), type(redis.call('GET', 'none')) }
  local seen
  ${actions.map((code, at) => `if action == ${at} then ${code} end`).join("\n")}
  return { found, tostring({}), tostring(seen) }`;
const state = "local kept, count = {}, 0";
const script = `${state} local args = ARGV ${body}`;
const library = `${state} redis.register_function('f', function(_, args) ${body} end)`;

function programsOf({ engine }: ScriptHarness): readonly (readonly [Program, string | null])[] {
  const sources = [
    { text: script },
    { text: "return { tostring({}), ARGV[3] }" },
    { text: "local function unused() return 'a1', 'b2', 'c3' end return #ARGV[3]" },
    { text: "local names = { one = 1, two = 2, three = 3 } return names.two .. ARGV[2]" },
    { text: library, register: () => null },
    // Too different from the reference to share its heap.
    {
      text: `local t = {${Array.from({ length: 1500 }, (_, at) => `'t${at}'`).join()}} return t[ARGV[2] + 1]`,
    },
  ];
  return sources.map((source) => {
    const program = engine.compile({ ...source, name: "sha" });
    if (typeof program === "string") throw new Error(program);
    return [program, source.text === library ? "f" : null];
  });
}

/** Whether the machine's state is, to the byte, what `state` writes into empty memory. */
function hasState(machine: LuaMachine, wanted: ImageDelta): boolean {
  const { variables, heap } = imageOf(wanted);
  return variables.equals(machine.state.variables) && heap.equals(machine.state.heap);
}

test.each([...variants])(`%s: a run does the same whatever ran before (SEED=${seed})`, (variant) => {
  const random = new SeededRandom(seed);
  const harness = new ScriptHarness(variant);
  harness.limits = limits;
  const programs = programsOf(harness);
  const run = (at: number, args: readonly string[]): string =>
    `${harness.runProgram(programs[at]![0], args, programs[at]![1])}, steps ${harness.stepsLeft}`;
  const calls = Array.from({ length: 4 * actions.length }, (_, at) => [
    String(at % actions.length),
    String(random.below(3000)),
    "text".repeat(random.below(2 ** random.below(9))),
  ]);
  const wanted = calls.map((args) => programs.map((_, at) => run(at, args)));
  expect(wanted.join()).toMatch(/stopped.*not enough memory.*overflowed/s);

  const { restore } = LuaMachine.prototype;
  const spy = spyOn(LuaMachine.prototype, "restore").mockImplementation(function (this: LuaMachine, image) {
    restore.call(this, image);
    expect(hasState(this, image)).toBe(true);
  });
  try {
    let at = 0;
    for (let left = sized({ quick: 200, long: 400 }); left > 0; left--) {
      // First the programs take turns, then they repeat.
      if (random.below(left > 120 ? 1 : 16) === 0) at = random.below(programs.length);
      const call = random.below(calls.length);
      expect(run(at, calls[call]!)).toBe(wanted[call]![at]!);
    }
  } finally {
    spy.mockRestore();
  }
});

test("a command gets the arguments of its own call, whatever earlier calls have passed", () => {
  const random = new SeededRandom(seed);
  const harness = new ScriptHarness();
  const textOf = (): string =>
    "k".repeat(random.below(2) * random.below(135)) +
    Array.from({ length: random.below(7) }, () => "\0a\xff"[random.below(3)]).join("");
  const texts = Array.from({ length: 5000 }, textOf);
  harness.run("for i, text in ipairs(ARGV) do redis.call('SET', i, text) end", ...texts);
  expect([...harness.strings.values()]).toEqual(texts);
});

test("arguments and replies come through on both sides of the sizes at which they take another way", () => {
  const harness = new ScriptHarness();
  const echo = "redis.call('SET', 'k', ARGV[1]) pcall(redis.call, 'NONE') return redis.call('GET', 'k')";
  for (const limit of [exchange.bytes, 64 * 1024]) {
    for (let length = limit - 12; length <= limit + 2; length++) {
      const text = String(length).padStart(length, "x");
      expect(harness.run(echo, text)).toBe(`"${text}"`);
    }
  }
});

test("the engine's memory limits the arguments of a call, also when they are all the same string", () => {
  const harness = new ScriptHarness();
  harness.limits = { stepsMax: 1e8, idleStepsMax: 1e8, memoryPages: 32 };
  const call =
    "local t, s = {}, ('x'):rep(60000) for i = 1, ARGV[1] do t[i] = s end return redis.call('SET', unpack(t))";
  expect(harness.run(call, "2")).toBe("+OK");
  expect(harness.run(call, "100")).toStartWith("-ERR");
});
