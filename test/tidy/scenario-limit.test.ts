// Bun's time limits must not end the processes of a scenario (support/scenario.ts).

import { beforeAll, expect } from "bun:test";
import { scenario } from "../support/scenario.ts";

const hookLimitMs = 2000;

// Bun keeps the timer of a hook that has ended.
beforeAll(() => undefined, hookLimitMs);

scenario("the processes of a scenario outlast the time limit of an earlier hook", async (place) => {
  const child = place.adopt(Bun.spawn(["cat"], { stdin: "pipe" }));
  await Bun.sleep(hookLimitMs + 50);
  await child.stdin.end();
  expect(await child.exited).toBe(0);
});
