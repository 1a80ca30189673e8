// What the tests of change feeds share.

import { expect } from "bun:test";
import { streamAt } from "../../src/engine/feeds/streams.ts";
import { CommandHarness } from "./harness.ts";

/** A harness that has run these lines without an error. */
export function harnessAfter(...lines: readonly string[]): CommandHarness {
  return runAll(new CommandHarness(), ...lines);
}

/** The same at another feature level. */
export function harnessAt(level: number, ...lines: readonly string[]): CommandHarness {
  const harness = new CommandHarness();
  harness.keyspace.level = level;
  return runAll(harness, ...lines);
}

/** Expects no error. */
export function runAll(harness: CommandHarness, ...lines: readonly string[]): CommandHarness {
  for (const line of lines) expect(harness.run(line)).not.toStartWith("(error)");
  return harness;
}

/** The values of each entry's fields. */
export function entriesOf({ keyspace }: CommandHarness, key = "f"): string[] {
  return Array.from(streamAt(keyspace, key)?.entries() ?? [], ({ fields }) =>
    fields.filter((_, at) => at % 2 === 1).join(" "),
  );
}
