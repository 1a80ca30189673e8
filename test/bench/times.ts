// `npm run bench:times`: checks every limit on wall-clock or CPU time, one test at a time. It needs a quiet machine.

import { Glob } from "bun";
import { readFileSync } from "node:fs";
import { join } from "node:path";

const root = join(import.meta.dir, "..", "..");
const hasLimits = (file) =>
  file.startsWith("test/bench/timed/") || readFileSync(join(root, file), "utf8").includes("expectTimeBelow");
const files = [...new Glob("test/**/*.test.ts").scanSync(root)].filter(hasLimits).sort();
const { exitCode } = Bun.spawnSync([process.execPath, "test", ...files.map((file) => `./${file}`)], {
  cwd: root,
  env: { ...process.env, CHECK_TIME_LIMITS: "1" },
  stdout: "inherit",
  stderr: "inherit",
});
process.exit(exitCode);
