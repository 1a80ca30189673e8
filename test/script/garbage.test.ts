// A script's peak memory does not depend on how many calls it makes.

import { join } from "node:path";
import { expect, test } from "bun:test";
import { long } from "../support/long-tests.ts";

const pathOf = (file) => JSON.stringify(join(import.meta.dir, file));
const megabyte = "('x'):rep(1e6)";
/** Uncollected, each leaves more than 100 MB. */
const scripts = [
  "for i = 1, 7e5 do redis.call('EXISTS', 'a', 'b', 'c', 'd', 'e', 'f', 'g', 'h') end",
  `local s = ${megabyte} for i = 1, 200 do redis.call('SET', 'k', s) end`,
  `redis.call('SET', 'k', ${megabyte}) for i = 1, 200 do redis.call('GET', 'k') end`,
];

long(test)("scripts that make many calls, or large ones, stay within 100 MB", () => {
  // A process of its own, whose peak no other test has raised.
  const code = `
    import ${pathOf("../../src/server/metrics/young-garbage.ts")};
    import { CommandHarness } from ${pathOf("../commands/harness.ts")};
    const harness = new CommandHarness();
    harness.runArgs(["EVAL", "return 1", "0"]);
    const beforeKb = process.resourceUsage().maxRSS;
    const replies = ${JSON.stringify(scripts)}.map((script) => harness.runArgs(["EVAL", script, "0"]));
    console.log(JSON.stringify({ replies, grownMb: (process.resourceUsage().maxRSS - beforeKb) / 1024 }));`;
  const { stdout, stderr } = Bun.spawnSync([process.execPath, "-e", code]);
  expect(stderr.toString()).toBe("");
  const { replies, grownMb } = JSON.parse(stdout.toString());
  expect(replies).toEqual(scripts.map(() => "(nil)"));
  expect(grownMb).toBeLessThan(100);
});
