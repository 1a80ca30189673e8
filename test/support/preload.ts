// Tests have no time limits of their own. Computations and simulations are bounded by their steps, and waits by a watchdog (watchdog.ts).
// What remains is one limit against a test that never ends, in place of Bun's 5 seconds. bunfig.toml loads this file.

import { setDefaultTimeout } from "bun:test";
import { readFileSync } from "node:fs";
import { endlessMs } from "./watchdog.ts";

// Bun resets the default for each test file, and runs this file only once.
void Bun.plugin({
  name: "default timeout",
  setup(build) {
    build.onLoad({ filter: /\.test\.ts$/ }, ({ path }) => {
      setDefaultTimeout(endlessMs);
      return { contents: readFileSync(path, "utf8"), loader: "ts" };
    });
  },
});
