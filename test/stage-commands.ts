// Runs Bun for a stage of `npm test` or `npm run test:proofs`, and counts what has passed.

import { mkdirSync, mkdtempSync, readFileSync, rmSync, statfsSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { testFiles } from "./test-files.ts";
import { countTests, failuresIn, type TestCount } from "./test-report.ts";

/** `npm test -- --verbose` also lists the tests that pass. */
const isVerbose = Bun.argv.includes("--verbose");

export const root = join(import.meta.dir, "..");
/** The JUnit report of each stage, with the time of each test. They stay until the next run. */
const reports = join(root, "dist", "test-reports");
mkdirSync(reports, { recursive: true });
/** Where tests have their files: in memory if there is room, so that a slow disk does not slow them. */
export const nodesFolder = mkdtempSync(join(roomInMemory() ? "/dev/shm" : tmpdir(), "vlot-nodes-"));

/** To be called after the last stage. */
export function removeNodesFolder(): void {
  rmSync(nodesFolder, { recursive: true });
}

/** The flags with which `count` workers share the files, and start with the slow ones. */
export function inParallel(count: number): string[] {
  const path = join(reports, "timings.json");
  // Bun divides the sorted paths by these durations. Only their order matters, except that each half of the sweep needs a worker at once.
  const fastestFirst = testFiles.slowScenarios.toReversed();
  const durations = testFiles.scenarios.map((file) => [
    file.slice(2),
    testFiles.memorySweep.includes(file) ? 1e9 : 1000 * (fastestFirst.indexOf(file) + 2),
  ]);
  writeFileSync(path, JSON.stringify({ version: 1, files: Object.fromEntries(durations) }));
  return [`--parallel=${count}`, "--no-isolate", `--timings=${path}`];
}

/** The flags with which the simulator runs so many seeds of each kind of history. */
export function seedFlags(counts: Readonly<Record<string, number>>): string[] {
  return Object.entries(counts).flatMap(([kind, count]) => ["--kind", `${kind}=${count}`]);
}

function roomInMemory(): boolean {
  const tmpfs = 0x01021994;
  const neededBytes = 4 * 2 ** 30;
  try {
    const { type, bavail, frsize } = statfsSync("/dev/shm");
    return type === tmpfs && bavail * frsize >= neededBytes;
  } catch {
    return false;
  }
}

export function check(args: readonly string[], environment?: Record<string, string>): TestCount {
  const ok = bun(args, environment) === 0;
  return { passed: ok ? 1 : 0, failed: ok ? 0 : 1 };
}

// Skipped tests are not counted, and a run that ends badly has failed even when every test in its report is well: the
// process may have died before the others, or a file may not have loaded. So has a run that found no tests.
export function tests(
  name: string,
  args: readonly string[],
  environment?: Record<string, string>,
): TestCount {
  const report = join(reports, `${name}.xml`);
  rmSync(report, { force: true });
  const output = [
    ...(isVerbose ? [] : ["--only-failures"]),
    "--reporter=junit",
    `--reporter-outfile=${report}`,
  ];
  const status = bun(["test", ...args, ...output], environment);
  const text = readOrEmpty(report);
  const count = { ...countTests(text), failures: failuresIn(text) };
  const unexplained = (status !== 0 && count.failed === 0) || count.passed + count.failed === 0;
  return unexplained ? { passed: count.passed, failed: count.failed + 1 } : count;
}

function bun(args: readonly string[], environment: Record<string, string> = {}): number {
  const child = Bun.spawnSync([process.execPath, ...args], {
    cwd: root,
    env: { ...process.env, ...environment },
    stdin: "ignore",
    stdout: "inherit",
    stderr: "inherit",
  });
  // Interrupted: so are we.
  if (child.signalCode === "SIGINT" || child.exitCode === 130) process.exit(130);
  return child.exitCode;
}

function readOrEmpty(path: string): string {
  try {
    return readFileSync(path, "utf8");
  } catch (error) {
    console.log(`no test report: ${String(error)}`);
    return "";
  }
}
