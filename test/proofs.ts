// `npm run test:proofs`: fixed simulator seeds of every kind. CI runs it after `npm test`. Closes with one line: `N passed, N failed`.

import { join } from "node:path";
import { runStages } from "./stages.ts";

const runs = {
  simulator: ["--seeds", "60"],
  shards: ["--shards", "--seeds", "30"],
  "cross-shard": ["--cross-shard", "--seeds", "30"],
};

function simulate(args) {
  const { success } = Bun.spawnSync([process.execPath, "test/sim/simulate.ts", ...args], {
    cwd: join(import.meta.dir, ".."),
    stdout: "inherit",
    stderr: "inherit",
  });
  return { passed: success ? 1 : 0, failed: success ? 0 : 1 };
}

const stages = Object.entries(runs).map(([name, args]) => ({ name, run: () => simulate(args) }));
const isWell = runStages(stages, { print: console.log, nowMs: () => Bun.nanoseconds() / 1e6, leftOut: [] });
process.exit(isWell ? 0 : 1);
