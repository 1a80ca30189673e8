// No command's work or memory grows faster than its input, the stored data and its reply together, and no type keeps memory that
// `used_memory` does not count. Both are measured in a process of their own, by counts that do not depend on the load of the machine.

import { describe, expect, test } from "bun:test";
import { isBetweenNodes } from "../../../src/engine/command.ts";
import { valueTypeNames } from "../../../src/values/table.ts";
import { long, sized } from "../../support/long-tests.ts";
import { exempt, inherent, refused } from "./exceptions.ts";
import { commands } from "./probes.ts";
import { reportOf } from "./reports.ts";

long(describe)("with ten times the arguments and the stored data", () => {
  let report;
  const measured = () =>
    (report ??= reportOf(["--preload", "./counting.ts", "measure.ts", sized({ quick: "100", long: "1" })]));

  test("no command's steps, allocations or use of the tier grow faster than its input, data and reply", () =>
    expect(measured().faults).toEqual({}));

  test("indexing one document is linear and has pauses, for every type of field", () =>
    expect(measured().documentFaults).toEqual({}));

  test("writes are also measured with their notifications and effects, and with a tier", () => {
    const { derivedBytes, tierBytes } = measured();
    expect(Math.min(derivedBytes, tierBytes.read, tierBytes.written)).toBeGreaterThan(100_000);
  });

  test("every command is measured on a call that it accepts", () => {
    expect([...measured().commands, ...Object.keys(exempt)].sort()).toEqual([...commands.keys()].sort());
    // An internal command gets arbitrary arguments, not the encoding that nodes use.
    const unexpected = Object.entries(measured().refused).filter(
      ([name]) => !isBetweenNodes(commands.get(name)),
    );
    // A new command in this list needs valid arguments in samples.ts.
    expect(Object.fromEntries(unexpected)).toEqual(
      Object.fromEntries(
        Object.values(refused).flatMap((names) => names.split(" ").map((name) => [name, expect.any(String)])),
      ),
    );
  });

  test("each accepted product is found", () => {
    expect(new Set(measured().inherent)).toEqual(new Set(Object.keys(inherent)));
  });
});

const seed = process.env["SEED"] ?? "1";

describe(`after random writes and deletions (SEED=${seed})`, () => {
  /** The factor is that of docs/reference/memory.md. The rest is for buffers and compiled code, which its 150 MB include. */
  const factorMax = 1.5;
  const fixedBytesMax = 3 * 1024 * 1024;
  let report;

  long(test.each([...valueTypeNames]))(
    "the process retains little more than used_memory of type %s",
    (type) => {
      report ??= reportOf(["churn.ts", seed, sized({ quick: "40", long: "200" })]);
      const { filled, thinned, flushed } = report[type];
      expect(thinned.usedBytes).toBeLessThan(filled.usedBytes / 2);
      expect(flushed.usedBytes).toBeLessThan(1000);
      for (const { retainedBytes, usedBytes } of [filled, thinned, flushed])
        expect(retainedBytes).toBeLessThan(factorMax * usedBytes + fixedBytesMax);
    },
  );
});
