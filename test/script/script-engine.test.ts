// Scripts that would harm the engine or the nodes, and what replicas must agree on.

import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, describe, expect, test } from "bun:test";
import { tightLimits, wideLimits } from "../../src/script/limits.ts";
import { luaBuild } from "../../src/script/lua-build.ts";
import { ScriptHarness } from "./script-harness.ts";
import { long, sized } from "../support/long-tests.ts";

const packages = join(import.meta.dir, "../../node_modules");
/** For endless scripts. The costliest of them takes 7 million steps to reach its loop. */
const stepsMax = sized({ quick: 10_000_000, long: tightLimits.stepsMax });
const stoppingLimits = { ...tightLimits, stepsMax, idleStepsMax: stepsMax };

test("the engine is the build whose addresses and functions are known", () => {
  const binary = readFileSync(join(packages, "lua-redis-wasm/dist/redis_lua.wasm"));
  expect(createHash("sha256").update(binary).digest("hex")).toBe(luaBuild.sha256);
});

describe("a script that does not end is stopped", () => {
  const scripts = [
    "while true do end",
    "while true do pcall(function() while true do end end) end",
    "while true do xpcall(function() while true do end end, function() while true do end end) end",
    "while true do coroutine.resume(coroutine.create(function() while true do end end)) end",
    "while true do coroutine.wrap(function() while true do end end)() end",
    "local function f() return f() end f()",
    "while true do redis.pcall('GET', 'a') end",
    "while true do redis.pcall() end",
    "return ('a'):rep(30):find(('a*'):rep(30) .. 'b')",
    "local s = ('a'):rep(1000000) while true do local t = s .. 'b' end",
    "local t = {} for i = 1, 1e5 do t[i] = i end while true do table.sort(t, function(a, b) return a > b end) end",
    "while true do cjson.encode({1, 2, 3}) end",
  ];
  const harness = new ScriptHarness();
  harness.limits = stoppingLimits;
  for (const script of scripts) {
    test(script, () => {
      expect(harness.run(script)).toBe("stopped");
      expect(harness.run("return 'well'")).toBe('"well"');
    });
  }
});

describe("a script that goes on making calls", () => {
  const limits = { ...wideLimits, stepsMax: 10_000_000, idleStepsMax: 100_000 };
  const harnessWith = (changes: Partial<typeof limits>, harness = new ScriptHarness()): ScriptHarness => {
    harness.limits = { ...limits, ...changes };
    return harness;
  };
  const counting = (rounds: number): string =>
    `for i = 1, ${rounds} do redis.call('INCR', 'count') for j = 1, 1000 do end end return 'all'`;

  test("may take many times the steps that it may without one", () => {
    const harness = harnessWith({});
    expect(harness.run(counting(1000))).toBe('"all"');
    expect(harness.strings.get("count")).toBe("1000");
  });

  test("is stopped in the end as well, everywhere after the same call", () => {
    const other = harnessWith({ idleStepsMax: 200_000 }, ScriptHarness.withNewEngine());
    const counts = [harnessWith({}), other].map((harness) => {
      expect(harness.run(counting(1e9))).toBe("stopped");
      return Number(harness.strings.get("count"));
    });
    expect(counts[0]).toBeGreaterThan(1000);
    expect(counts[1]).toBe(counts[0]);
  });

  test("is stopped soon when it makes no more", () => {
    const harness = harnessWith({ stepsMax: Number.MAX_SAFE_INTEGER });
    expect(harness.run(`${counting(10).replace("return 'all'", "")} while true do end`)).toBe("stopped");
    expect(harness.strings.get("count")).toBe("10");
  });

  long(test)("may keep a million strings", () => {
    const harness = harnessWith(wideLimits);
    const script = "local t = {} for i = 1, 1e6 do t[i] = 'job:' .. i end return #t";
    expect(harness.run(script)).toBe("1000000");
    harness.limits = { ...wideLimits, memoryPages: 1024 };
    const longer = `local prefix = ('x'):rep(100) ${script.replace("'job:'", "prefix")}`;
    expect(harness.run(longer)).toBe("-not enough memory");
  });
});

describe("a script that needs too much gets an error", () => {
  const scripts: readonly (readonly [script: string, answer: string])[] = [
    ["local s = 'x' while true do s = s .. s end", "-not enough memory"],
    ["local t, s = {}, ('x'):rep(1e5) while true do t[#t + 1] = s .. #t end", "-not enough memory"],
    ["return #redis.call('LONG', 1e8)", "overflowed"],
    [
      "local function f() return 1 + f() end f()",
      "-ERR user_script:1: stack overflow script: sha, on @user_script:1.",
    ],
    ["return ('a*'):rep(1e5):find(('a*'):rep(1e5))", "overflowed"],
    ["local function f(x) return (x:gsub('.', f)) end return f('a')", "overflowed"],
    ["local t = {} t[1] = t return t", `${"*1 ".repeat(100)}-ERR reached lua stack limit`],
    ["error({})", "-ERR unknown error script: sha, on @user_script:1."],
    ["error(setmetatable({}, {__index = error}))", "-ERR unknown error script: sha, on @user_script:1."],
    ["return setmetatable({}, {__index = error})", "*0"],
  ];
  const harness = new ScriptHarness();
  for (const [script, answer] of scripts) {
    test(script, () => {
      expect(harness.run(script)).toBe(answer);
      expect(harness.run("return 'well'")).toBe('"well"');
    });
  }
});

long(test)("the deepest calls leave half of the process' stack", () => {
  // A fresh process, as only that can have less of it. The first runs make the runtime optimize.
  const code = `
    import { ScriptHarness } from ${JSON.stringify(join(import.meta.dir, "script-harness.ts"))};
    const harness = new ScriptHarness();
    const answers = Array.from({ length: 60 }, () => harness.run("return ('a*'):rep(1e5):find(('a*'):rep(1e5))"));
    console.log([...new Set(answers)].join());`;
  const limited = ["sh", "-c", 'ulimit -s 2500 && exec "$0" -e "$1"', process.execPath, code];
  const { stdout, stderr } = Bun.spawnSync(limited);
  expect(stderr.toString()).toBe("");
  expect(stdout.toString()).toBe("overflowed\n");
});

describe("replicas agree", () => {
  /** Of which one has had a life of its own. */
  const [young, old] = [ScriptHarness.withNewEngine(), new ScriptHarness()];

  beforeAll(() => {
    for (let round = 0; round < 50; round++) {
      old.run(`local t = {} for i = 1, ${round * 37} do t[i] = {i, tostring(i)} end return #t`);
    }
    old.limits = stoppingLimits;
    old.run("while true do local s = {} end");
    old.limits = tightLimits;
    old.run("local s = 'x' while true do s = s .. s end");
    old.run("cjson.encode_sparse_array(true) math.randomseed(7) return redis.setresp(3)");
  });

  test("on the order of pairs, whatever the keys are", () => {
    const script = `
      local names, t = {}, {}
      for i = 1, 50 do
        local key = i % 3 == 0 and {} or i % 3 == 1 and function() end or coroutine.create(function() end)
        names[key], t[key] = i, true
      end
      local order = {}
      for key in pairs(t) do order[#order + 1] = names[key] end
      return table.concat(order, ' ') .. tostring(t) .. collectgarbage('count')`;
    const answer = young.run(script);
    expect(answer).toMatch(/^"\d+ .*table: 0x/);
    expect(old.run(script)).toBe(answer);
  });

  test("on the moment at which a script is stopped", () => {
    const script = "while true do redis.call('INCR', 'count') pcall(error, {}) end";
    const counts = [young, old].map((harness) => {
      harness.strings.clear();
      harness.limits = stoppingLimits;
      expect(harness.run(script)).toBe("stopped");
      return Number(harness.strings.get("count"));
    });
    expect(counts[0]).toBeGreaterThan(1000);
    expect(counts[1]).toBe(counts[0]);
  });

  test("on the moment at which memory ends", () => {
    const script = `
      local t, s = {}, ('x'):rep(5000)
      local isThere = pcall(function() while true do t[#t + 1] = redis.call('INCR', 'count') .. s end end)
      t = nil
      return isThere`;
    const counts = [young, old].map((harness) => {
      harness.strings.clear();
      harness.limits = tightLimits;
      expect(harness.run(script)).toBe("nil");
      return Number(harness.strings.get("count"));
    });
    expect(counts[0]).toBeGreaterThan(5000);
    expect(counts[1]).toBe(counts[0]);
  });

  test("on chance, which the host starts", () => {
    const script = "return {math.random(1e6), math.random(1e6), tostring(math.random())}";
    const answer = young.run(script);
    expect(old.run(script)).toBe(answer);
    old.seed = 2;
    expect(old.run(script)).not.toBe(answer);
  });
});

test("what is no number has one sign, whatever it came from", () => {
  // Left to itself the processor takes it from one of the operands, and the runtime decides which one is the first.
  const script = `
    local a = 0 / 0
    local b = -a
    return {tostring(b), a + b .. '', b + a .. '', a * b .. '', b * a .. '', b + 1 .. '', struct.pack('>f', b * a)}`;
  const answer = `*7 "nan" ${'"-nan" '.repeat(5)}${JSON.stringify("\xff\xc0\0\0")}`;
  expect(new ScriptHarness().run(script)).toBe(answer);
});

test("a reply that no script could hold takes no memory", () => {
  const harness = new ScriptHarness();
  // 10 GB: more than any buffer.
  expect(harness.run("return #redis.call('MANY', 10000)")).toBe("overflowed");
  expect(harness.run("return #redis.call('MANY', 10)")).toBe("10");
});

test("what the host does with long texts counts as work of the script", () => {
  const harness = new ScriptHarness();
  const forever = (call: string): string => `local s = ('x'):rep(2e7) while true do ${call} end`;
  expect(harness.run(forever("redis.sha1hex(s)"))).toBe("stopped");
  expect(harness.run(forever("redis.log(redis.LOG_NOTICE, s)"))).toBe("stopped");
  expect(harness.logged.length).toBeLessThan(20);
});

test("a script finds nothing of the one before", () => {
  const harness = new ScriptHarness();
  expect(harness.run("rawset(_G, 'left', 1)")).toContain("readonly");
  expect(harness.run("cjson.encode_number_precision(3) redis.setresp(3) return 1")).toBe("1");
  expect(harness.run("return {cjson.encode(1.23456789), true}")).toBe('*2 "1.23456789" 1');
});

test("redis.log and redis.acl_check_cmd ask the host", () => {
  const harness = new ScriptHarness();
  expect(harness.run("redis.log(redis.LOG_WARNING, 'a', 1, {}, 'b') return 1")).toBe("1");
  expect(harness.logged).toEqual(["3 a 1 b"]);
  expect(harness.run("return {redis.acl_check_cmd('GET'), redis.acl_check_cmd('SET')}")).toBe("*2 1 nil");
});

test("binary arguments and values come through", () => {
  const harness = new ScriptHarness();
  const all = String.fromCharCode(...Array.from({ length: 256 }, (_, byte) => byte));
  expect(harness.run("redis.call('SET', ARGV[1], ARGV[1]) return redis.call('GET', ARGV[1])", all)).toBe(
    JSON.stringify(all),
  );
});

test("the scripts of BullMQ compile", () => {
  const harness = new ScriptHarness();
  const folder = join(packages, "bullmq/dist/cjs/scripts");
  const files = [...new Bun.Glob("*.js").scanSync(folder)].filter((file) => file !== "index.js");
  expect(files.length).toBeGreaterThan(40);
  for (const file of files) {
    const text = /const content = `([\s\S]*)`;/.exec(readFileSync(join(folder, file), "utf8"))?.[1];
    expect(text).toBeString();
    const program = harness.engine.compile({ text: text ?? "", name: file });
    expect(program, file).toBeObject();
  }
});
