// The simulator's command line:
//
//   bun run sim -- --seeds 1000            runs seeds 1 to 1000
//   bun run sim -- --seeds 1000 --from 5001
//   bun run sim -- --minutes 10            as many as fit
//   bun run sim -- --seed 123              one, with the last events of its history as text
//   bun run sim -- --all-features --seed 123 --reduce    the same, with only the commands and faults that its failure needs
//   bun run sim -- --kind cluster=60 --kind shards=30    so many seeds of several kinds (history-kinds.ts)
//   bun run sim -- --mutants               plants known bugs, and tells which seed of up to --seeds finds each
//   bun run sim -- --mutants --only count-learners
//   bun run sim -- --mutants --kind cluster=60    does not check again that the seeds 1 to 60 of that kind pass without a bug
//
// `--all-features` runs histories with any features and faults together, whose replies are judged by one specification. `--gateways`,
// `--gateway-reads`, `--workers`, `--shards`, `--cross-shard`, `--witnesses` and `--liveness` are its settings (all-features/settings.ts).
// `--machines` runs histories in which disks are cloned, restored and wiped, and clocks are wrong by a year. With `--witnesses` the cluster has
// a witness. With `--liveness` it has spares, and must make progress under faults that are never repaired.
// `--replacements` runs histories in which `voter-count` replaces machines that are destroyed or partitioned.
// `--corruption` runs clusters of one or two nodes with corrupt values.
// `--beyond` adds faults that are beyond what is promised (fault-kinds.ts). `--jobs` is the number of processes, by default one a core; `--lines` how much text of a failing history to print.
// Exit status 1 when a seed failed, or when there were faults that never struck.

import { availableParallelism } from "node:os";
import { parseArgs } from "node:util";
import { agedCounters } from "./aged-cluster.ts";
import { runAllFeaturesSeed } from "./all-features/history.ts";
import { reduce } from "./all-features/reduce.ts";
import { settings } from "./all-features/settings.ts";
import { faultKinds, kindsBeyondThePromise } from "./faults/fault-kinds.ts";
import type { SeedResult } from "./history.ts";
import { type HistoryKind, historyKinds } from "./history-kinds.ts";
import { huntMutants, notePassing } from "./mutants/mutant-hunt.ts";
import { runSeeds } from "./seed-pool.ts";
import { describeSeed, SeedReport } from "./seed-report.ts";

const usualSeeds = 1000;
const usualLines = 150;
const progressEveryMs = 10_000;
/** In so many seeds every kind of fault must have struck, or the run has not shown what it should. */
const seedsForAllKinds = 100;
/** Traces printed; further failures are only listed. */
const tracesMax = 3;

const kindFlags = [...new Set(Object.values(historyKinds).flatMap(({ flags }) => flags ?? []))];
const { values } = parseArgs({
  options: {
    seeds: { type: "string" },
    from: { type: "string" },
    seed: { type: "string" },
    minutes: { type: "string" },
    jobs: { type: "string" },
    lines: { type: "string" },
    reduce: { type: "boolean", default: false },
    beyond: { type: "boolean", default: false },
    ...Object.fromEntries(kindFlags.map((flag) => [flag, { type: "boolean" } as const])),
    kind: { type: "string", multiple: true },
    mutants: { type: "boolean", default: false },
    only: { type: "string", multiple: true },
  },
});
const linesMax = numberOf("lines", values.lines) ?? usualLines;
const seed = numberOf("seed", values.seed);
const jobs = numberOf("jobs", values.jobs) ?? availableParallelism();
if (values.mutants) process.exit((await hunt()) === 0 ? 0 : 1);
process.exit(seed === undefined ? await simulateMany() : await simulateOne(seed));

function hunt(): Promise<number> {
  const seeds = numberOf("seeds", values.seeds) ?? usualSeeds;
  for (const { histories, count } of values.kind?.map(countedKindOf) ?? []) notePassing(histories, count);
  return huntMutants({ seeds, jobs, names: values.only ?? [], print: (line) => console.log(line) });
}

async function simulateOne(only: number): Promise<number> {
  const started = performance.now();
  const kinds = values.beyond ? [...faultKinds, ...kindsBeyondThePromise] : faultKinds;
  const histories = flaggedKind();
  const { run } = historyKinds[histories];
  const result = values.reduce ? await reduced(only) : await run(only, { traceLinesMax: linesMax, kinds });
  const report = new SeedReport();
  report.add(result);
  if (result.failure === null) console.log(result.lines.join("\n"));
  else console.log(describeSeed(result, flagsText(histories)));
  console.log(report.summary(performance.now() - started));
  console.log(`seed ${only}: trace ${result.hash}, ${result.failure === null ? "passed" : "failed"}`);
  return result.failure === null ? 0 : 1;
}

async function reduced(only: number): Promise<SeedResult> {
  const setting = flaggedKind();
  if (!(setting in settings)) refuse("--reduce needs --all-features, or one of its settings");
  const { parts, partsAtFirst, result } = await reduce((some) =>
    runAllFeaturesSeed(only, { setting, parts: some, traceLinesMax: linesMax }),
  );
  console.log([`${parts.length} of ${partsAtFirst} parts are left:`, ...parts].join("\n  "));
  return result;
}

async function simulateMany(): Promise<number> {
  const started = performance.now();
  let told = started;
  const minutesMax = numberOf("minutes", values.minutes) ?? Infinity;
  const from = numberOf("from", values.from) ?? 1;
  const count = numberOf("seeds", values.seeds) ?? (minutesMax === Infinity ? usualSeeds : Infinity);
  const ranges = (values.kind?.map(countedKindOf) ?? [{ histories: flaggedKind(), count }]).map((range) => ({
    ...range,
    from,
  }));
  /** The kinds that have begun, and whose report is not printed yet. */
  const open = new Map<HistoryKind, { readonly report: SeedReport; readonly sinceMs: number }>();
  let isWell = true;
  const close = (histories: HistoryKind): void => {
    const { report, sinceMs } = open.get(histories)!;
    open.delete(histories);
    if (ranges.length > 1) console.log(`-- ${histories}`);
    isWell = summarize(report, histories, performance.now() - sinceMs) && isWell;
  };
  let lastDoneMs = started;
  await runSeeds({
    ranges,
    jobs,
    minutesMax,
    traceLinesMax: linesMax,
    beyond: values.beyond,
    done: (result, histories) => {
      const { report, sinceMs } = open.getOrInsertComputed(histories, () => ({
        report: new SeedReport(),
        sinceMs: lastDoneMs,
      }));
      report.add(result);
      if (result.failure !== null) {
        const isShown = report.failures.length <= tracesMax;
        console.log(describeSeed(isShown ? result : { ...result, lines: [] }, flagsText(histories)));
      }
      lastDoneMs = performance.now();
      if (report.seeds === ranges.find((range) => range.histories === histories)!.count)
        return close(histories);
      if (lastDoneMs - told < progressEveryMs) return;
      told = lastDoneMs;
      console.log(report.progress(lastDoneMs - sinceMs));
    },
  });
  for (const histories of open.keys()) close(histories);
  return isWell ? 0 : 1;
}

/** Prints the report, and returns whether the run has shown what it should. */
function summarize(report: SeedReport, histories: HistoryKind, wallMs: number): boolean {
  console.log(report.summary(wallMs));
  const { failures } = report;
  const missing =
    report.seeds < seedsForAllKinds || histories !== "cluster"
      ? []
      : report.missing([...faultKinds, ...agedCounters.map((name) => `crossed-${name}`)]);
  if (missing.length > 0) console.log(`never struck: ${missing.join(", ")}`);
  if (failures.length > 0) console.log(`failed: ${failures.sort((one, other) => one - other).join(", ")}`);
  return failures.length === 0 && missing.length === 0;
}

function flaggedKind(): HistoryKind {
  const given = kindFlags.filter((flag) => flag in values);
  const [name] =
    Object.entries(historyKinds).find(
      ([, { flags }]) => flags?.toSorted().join() === given.toSorted().join(),
    ) ?? refuse(`no kind of history has all of --${given.join(", --")}`);
  return name as HistoryKind;
}

/** From a text such as `cluster=60`. */
function countedKindOf(text: string): { histories: HistoryKind; count: number } {
  const [name = "", count = ""] = text.split("=");
  if (!(name in historyKinds)) refuse(`there is no kind of history named '${name}'`);
  return { histories: name as HistoryKind, count: numberOf("kind", count)! };
}

function flagsText(histories: HistoryKind): string {
  return (historyKinds[histories].flags ?? []).map((flag) => ` --${flag}`).join("");
}

function refuse(problem: string): never {
  console.error(problem);
  process.exit(2);
}

function numberOf(name: string, text: string | undefined): number | undefined {
  if (text === undefined) return undefined;
  const value = Number(text);
  if (text.trim() !== "" && Number.isFinite(value) && value >= 0) return value;
  return refuse(`--${name} takes a number, not '${text}'`);
}
