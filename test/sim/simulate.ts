// The simulator's command line.

import { availableParallelism } from "node:os";
import { parseArgs } from "node:util";
import { agedCounters } from "./aged-cluster.ts";
import { messageOf } from "../../src/base/message-of.ts";
import { runAllFeaturesSeed } from "./all-features/history.ts";
import { reduce } from "./all-features/reduce.ts";
import { settings } from "./all-features/settings.ts";
import { faultKinds, kindsBeyondThePromise } from "./faults/fault-kinds.ts";
import type { SeedResult } from "./history.ts";
import { type HistoryKind, historyKinds } from "./history-kinds.ts";
import { mutants } from "./mutants/catalogue.ts";
import { huntMutants, notePassing } from "./mutants/mutant-hunt.ts";
import { runSeeds } from "./seed-pool.ts";
import { describeSeed, SeedReport } from "./seed-report.ts";

const usage = `Usage: npm run sim -- [history] [options]

Histories (without a flag: one shard under faults that may take its majority away)
  --all-features    any features and faults together, with all replies judged by one specification
  --gateways, --gateway-reads, --workers, --shards, --cross-shard, --witnesses, --liveness
                    the same, with those features in every seed
  --machines        cloned, restored and wiped disks, and wrong clocks; also with --witnesses or --liveness
  --replacements    voter-count replaces machines that are destroyed or partitioned
  --corruption      one or two nodes with corrupt values
  --kind NAME=N     N seeds of a history in history-kinds.ts; may be repeated

Options
  --seeds N         runs N seeds (1000), beginning with --from (1)
  --minutes N       runs as many as fit
  --seed N          runs one, and prints its last --lines events (150)
  --reduce          with --seed: leaves out the commands, features and faults that the failure does not need
  --beyond          adds faults that are beyond the guarantees (fault-kinds.ts)
  --jobs N          the number of processes (one for each core)
  --mutants         plants each known bug, and prints the first of --seeds that finds it;
                    the seeds that --kind names are taken to pass without a bug
  --only NAME       with --mutants: only this bug; may be repeated
  --list            with --mutants: prints the names of the bugs

The exit status is 1 if a seed fails, a bug is not found, or a kind of fault has never occurred.`;

const usualSeeds = 1000;
const usualLines = 150;
const progressEveryMs = 10_000;
/** In so many seeds every kind of fault must have struck, or the run has not shown what it should. */
const seedsForAllKinds = 100;
/** Traces printed; further failures are only listed. */
const tracesMax = 3;

const kindFlags = [...new Set(Object.values(historyKinds).flatMap(({ flags }) => flags ?? []))];
const options = {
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
  list: { type: "boolean", default: false },
  help: { type: "boolean", default: false },
} as const;
const values = parsedOptions();
if (values.help) finishWith(usage);
if (values.list) finishWith(mutants.map(({ name, summary }) => `${name}: ${summary}`).join("\n"));
const linesMax = numberOf("lines", values.lines) ?? usualLines;
const seed = numberOf("seed", values.seed);
const jobs = numberOf("jobs", values.jobs) ?? availableParallelism();
if (values.mutants) process.exit((await hunt()) === 0 ? 0 : 1);
process.exit(seed === undefined ? await simulateMany() : await simulateOne(seed));

function parsedOptions() {
  try {
    return parseArgs({ options }).values;
  } catch (error) {
    return refuse(`${messageOf(error)}\n\n${usage}`);
  }
}

function hunt(): Promise<number> {
  if (seed !== undefined) refuse("--mutants takes --seeds, and not --seed");
  const unknown = values.only?.find((name) => !mutants.some((mutant) => mutant.name === name));
  if (unknown !== undefined) refuse(`there is no planted bug named '${unknown}'; --list prints the names`);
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
  console.log(result.lines.join("\n"));
  console.log(report.summary(performance.now() - started));
  const verdict = result.failure === null ? "passed" : `failed: ${result.failure}`;
  console.log(`seed ${only}: trace ${result.hash}, ${verdict}`);
  return result.failure === null ? 0 : 1;
}

async function reduced(only: number): Promise<SeedResult> {
  const setting = flaggedKind();
  if (!(setting in settings)) refuse("--reduce needs --all-features, or one of its settings");
  const { parts, partsAtFirst, result } = await reduce(async (some) => {
    const tried = await runAllFeaturesSeed(only, { setting, parts: some, traceLinesMax: linesMax });
    console.error(`a run with ${some.used.size} parts has ${tried.failure === null ? "passed" : "failed"}`);
    return tried;
  });
  const heading = `${parts.length} of ${partsAtFirst} parts (clients, commands, features and faults) are left:`;
  console.log([heading, ...parts].join("\n  "));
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

function finishWith(text: string): never {
  console.log(text);
  process.exit(0);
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
