// Runs the stages of the gate one after the other, and says which one runs, what came of it and how long it took. Goes on after a failure,
// so that one run tells all there is to tell.

import type { TestCount } from "./test-report.ts";

export interface Stage {
  readonly name: string;
  run(): TestCount;
}

/** What a run is told on, and with. */
export interface Telling {
  readonly print: (line: string) => void;
  readonly nowMs: () => number;
  /** What this machine cannot test: it is said at the end, where nobody overlooks it. */
  readonly leftOut: readonly string[];
}

/** Runs all; whether all is well. The last line is the count of everything. */
export function runStages(stages: readonly Stage[], { print, nowMs, leftOut }: Telling): boolean {
  const results: string[] = [];
  const failures: string[] = [];
  let passed = 0;
  let failed = 0;
  for (const [at, { name, run }] of stages.entries()) {
    print(`\n== ${name} (${at + 1} of ${stages.length})`);
    const startedMs = nowMs();
    const count = run();
    const seconds = ((nowMs() - startedMs) / 1000).toFixed(1);
    print(`== ${name}: ${countText(count)} in ${seconds} s`);
    results.push(`${name.padEnd(12)} ${seconds.padStart(6)} s  ${countText(count)}`);
    failures.push(...(count.failures ?? []).map((failure) => `FAILED ${failure}`));
    passed += count.passed;
    failed += count.failed;
  }
  print("");
  for (const line of [...failures, ...results, ...leftOut]) print(line);
  print(countText({ passed, failed }));
  return failed === 0;
}

function countText({ passed, failed }: TestCount): string {
  return `${passed} passed, ${failed} failed`;
}
