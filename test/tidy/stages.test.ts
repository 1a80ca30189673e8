import { expect, test } from "bun:test";
import { leftOut, type OtherProgram } from "../comparisons.ts";
import { runStages } from "../stages.ts";

const programs: readonly OtherProgram[] = [
  { name: "redis-server", path: null, package: "redis-server", comparisons: "replies" },
  { name: "redis-cli", path: "/usr/bin/redis-cli", package: "redis-tools", comparisons: "examples" },
  { name: "redis-py", path: null, package: "python3-redis", comparisons: "clients" },
];

test("leftOut() names what cannot be compared, and the packages that are missing", () => {
  expect(leftOut(programs)).toEqual([
    "LEFT OUT, there is no redis-server: replies",
    "LEFT OUT, there is no redis-py: clients",
    "To have this tested as well: apt-get install redis-server python3-redis",
  ]);
  expect(leftOut(programs.slice(1, 2))).toEqual([]);
});

test("runStages() says what runs and what came of it, and ends with the count", () => {
  const lines: string[] = [];
  let nowMs = 0;
  const stage = (name: string, ms: number, passed: number, failed: number) => ({
    name,
    run: () => {
      lines.push(`(${name} runs)`);
      nowMs += ms;
      return { passed, failed };
    },
  });
  const telling = {
    print: (line: string) => void lines.push(line),
    nowMs: () => nowMs,
    leftOut: ["LEFT OUT"],
  };
  expect(runStages([stage("lint", 70, 1, 0), stage("unit", 26_340, 920, 2)], telling)).toBeFalse();
  expect(lines).toEqual([
    "\n== lint (1 of 2)",
    "(lint runs)",
    "== lint: 1 passed, 0 failed in 0.1 s",
    "\n== unit (2 of 2)",
    "(unit runs)",
    "== unit: 920 passed, 2 failed in 26.3 s",
    "",
    "lint            0.1 s  1 passed, 0 failed",
    "unit           26.3 s  920 passed, 2 failed",
    "LEFT OUT",
    "921 passed, 2 failed",
  ]);
  expect(runStages([stage("lint", 70, 1, 0)], { ...telling, leftOut: [] })).toBeTrue();
  expect(lines.at(-1)).toBe("1 passed, 0 failed");
});
