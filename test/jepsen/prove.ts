// Shows that each test of a finding fails when what it tests is taken out, and how: `bun test/jepsen/prove.ts [name …]`.
// Ends with status 1 when one does not. A few seconds each, for a bug may let a test hang until its time is up.

import { availableParallelism } from "node:os";
import { join } from "node:path";
import { planting } from "../sim/mutants/planting.ts";
import { type Protection, protections } from "./protections.ts";

const testFolder = join(import.meta.dir, "..");
const limitMs = 100_000;

let unproved = 0;
const wanted = process.argv.slice(2);
const waiting = protections.filter(({ name }) => wanted.length === 0 || wanted.includes(name));
await Promise.all(Array.from({ length: availableParallelism() }, proveInTurn));
process.exit(unproved === 0 ? 0 : 1);

async function proveInTurn(): Promise<void> {
  for (let protection = waiting.shift(); protection !== undefined; protection = waiting.shift()) {
    const failure = await failureWithout(protection);
    if (failure === null) unproved++;
    const outcome = failure ?? "STILL PASSES";
    console.log(`${protection.title.padEnd(40)} ${protection.name.padEnd(34)} ${outcome}`);
  }
}

/** How the test fails without the protection, in one line; null when it does not. */
async function failureWithout(protection: Protection): Promise<string | null> {
  const { testFile, title } = protection;
  const { runtimeArguments, environment } = planting(protection);
  const pattern = title.replaceAll(/[^\w ]/g, "\\$&");
  const run = Bun.spawn(
    [process.execPath, "test", ...runtimeArguments, join(testFolder, testFile), "-t", pattern],
    {
      env: { ...process.env, LONG_TESTS: "small", ...environment },
      stdout: "pipe",
      stderr: "pipe",
      timeout: limitMs,
    },
  );
  const [errors, printed] = await Promise.all([run.stderr.text(), run.stdout.text(), run.exited]);
  const output = `${errors}\n${printed}`;
  if (run.exitCode === 0 || (run.exitCode !== null && !output.includes("(fail)"))) return null;
  const reason = /^(?:\w*[eE]rror|Violation): (.+)$/m.exec(output)?.[1] ?? "does not end";
  const received = /^Received: (.+)$/m.exec(output)?.[1];
  return `${reason}${received === undefined ? "" : `, received ${received}`}`.slice(0, 160);
}
