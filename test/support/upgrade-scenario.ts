// Scenarios that start with the executable of a released commit.

import { beforeAll } from "bun:test";
import { executableOf, vlotExecutable } from "./executable.ts";
import { hasCommit } from "./history.ts";
import { scenario } from "./scenario.ts";

const buildTimeoutMs = 90_000;

/** Returns `scenario`, with the executable of `commit` built beforehand; without that commit, one that does nothing: the gate says so. */
export function scenarioFrom(commit) {
  if (!hasCommit(commit)) return () => undefined;
  beforeAll(() => {
    executableOf(commit);
    vlotExecutable();
  }, buildTimeoutMs);
  return scenario;
}
