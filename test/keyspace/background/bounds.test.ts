// No background job takes one long step on a large value, or holds much of it in memory. Each value is measured in a process of its own.

import { expect, test } from "bun:test";
import { valueTypeNames } from "../../../src/values/table.ts";
import { reportOf } from "../../commands/growth/reports.ts";
import { long, sized } from "../../support/long-tests.ts";
import { largeValues } from "./large-values.ts";
import type { Figures } from "./measure.ts";

/** Copying a value twice takes more, and so does one pass over its elements. */
const stepWorkMax = 1_000_000;
/** Less than a third of a value. */
const heldBytesMax = 3_000_000;

const decodingJobs = ["backup", "archive", "incoming migration", "merge, changed"];

/** The known limits: by value, the jobs that hold more memory. */
const copies: Readonly<Record<string, readonly string[]>> = {
  // The table has objects of about 400 bytes for each chunk. The expansion of a checkpoint has one, and the check builds another.
  "tsdb-type": ["archive"],
  // The nodes are sorted in a copy, which has at most 9.6 MB.
  "tdis-type": ["RDB backup"],
  // These have no pages, so a job that decodes them holds a copy.
  "rejson-rl": decodingJobs,
  trietype0: decodingJobs,
  "stream with pending entries": decodingJobs,
};

test("every type has a large value", () => {
  expect(new Set(Object.keys(largeValues).map((name) => name.split(" ")[0]))).toEqual(
    new Set(valueTypeNames),
  );
});

long(test.each(sized({ quick: ["list"], long: Object.keys(largeValues) })))(
  "the steps and the memory of every job are bounded on a large %s",
  (name) => {
    const args = ["--preload", "./counting.ts", `${import.meta.dir}/measure.ts`, name];
    const jobs = Object.entries<Figures>(reportOf(args));
    const exceeding = jobs.filter(
      ([job, { heldBytes, stepWork }]) =>
        stepWork > stepWorkMax || (heldBytes > heldBytesMax && copies[name]?.includes(job) !== true),
    );
    expect(exceeding).toEqual([]);
    expect(jobs.filter(([, { stepWork }]) => stepWork > 0)).toHaveLength(11);
  },
  600_000,
);
