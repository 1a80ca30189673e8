// Frequent commands allocate nothing, on the leader or on a follower. What is left is for each chunk and each entry.

import { expect, test } from "bun:test";
import { join } from "node:path";
import { long, sized } from "../../support/long-tests.ts";

/** Objects of one type for each command. */
const limit = 0.25;

long(test)("pipelined commands on small values allocate no object each, on three nodes together", () => {
  // Without the optimizing compilers, which remove some allocations and not others.
  const env = { ...process.env, BUN_JSC_useGC: "0", BUN_JSC_useDFGJIT: "0" };
  const { stdout, stderr } = Bun.spawnSync(
    [process.execPath, join(import.meta.dir, "count.ts"), String(limit)],
    { env },
  );
  expect(stderr.toString()).toBe("");
  const { BITCOUNT: withStrings, ...perCommand } = JSON.parse(stdout.toString());
  expect(withStrings).toBeGreaterThanOrEqual(1);
  expect(Object.keys(perCommand)).toHaveLength(sized({ quick: 4, long: 18 }));
  expect(Object.entries(perCommand).filter(([, count]) => count >= limit)).toEqual([]);
});
