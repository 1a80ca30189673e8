// Scenarios that start with the executable of a released commit.

import { beforeAll } from "bun:test";
import { executableOf, vlotExecutable } from "./executable.ts";
import { hasCommit } from "./history.ts";
import { scenario } from "./scenario.ts";

/** Returns `scenario`, with the executable of `commit` built beforehand; without that commit, one that does nothing: the gate says so. */
export function scenarioFrom(commit: string): typeof scenario {
  if (!hasCommit(commit)) return () => undefined;
  return (...definition) => {
    // Here, so that a file whose scenarios are all long builds nothing in the quick run.
    beforeAll(() => {
      executableOf(commit);
      vlotExecutable();
    });
    scenario(...definition);
  };
}
