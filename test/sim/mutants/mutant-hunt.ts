// Whether the simulator finds the planted bugs: runs seeds with one bug after the other until one fails that does not
// fail without it, and tells of each which seed that was and what was noticed.

import { join } from "node:path";
import type { SeedResult } from "../history.ts";
import { runSeeds } from "../seed-pool.ts";
import type { HistoryKind } from "../history-kinds.ts";
import { mutants } from "./catalogue.ts";
import { likelySeeds } from "./likely-seeds.ts";
import type { Mutant } from "./mutant.ts";
import { planting } from "./planting.ts";

export interface HuntOptions {
  /** Seeds to try for each. */
  readonly seeds: number;
  readonly jobs: number;
  /** Names of those to hunt; all by default. */
  readonly names: readonly string[];
  readonly print: (line: string) => void;
}

interface Catch {
  /** Null when no seed found it. */
  readonly found: Pick<SeedResult, "seed" | "failure"> | null;
  readonly seedsRun: number;
  readonly seconds: number;
}

const noticeLengthMax = 110;
/** Whether a seed fails without any planted bug, by its histories and its number. */
const verdicts = new Map<string, Promise<boolean>>();

/** Another run shows that the seeds from 1 to `count` of these histories pass without a planted bug. */
export function notePassing(histories: string, count: number): void {
  for (let seed = 1; seed <= count; seed++) verdicts.set(`${histories} ${seed}`, Promise.resolve(false));
}

/** Prints the table; resolves with the number of bugs that were not found. */
export async function huntMutants({ seeds, jobs, names, print }: HuntOptions): Promise<number> {
  const hunted = mutants.filter(({ name }) => names.length === 0 || names.includes(name));
  const width = Math.max(...hunted.map(({ name }) => name.length));
  let missed = 0;
  if (hunted.length > 1) print(`${"mutant".padEnd(width)}  seed  run  seconds  noticed`);
  const report = (mutant: Mutant, { found, seedsRun, seconds }: Catch): void => {
    if (found === null) missed++;
    const seed = String(found?.seed ?? "-").padStart(4);
    const notice = found === null ? "NOT FOUND" : noticeOf(found);
    print(
      `${mutant.name.padEnd(width)}  ${seed}  ${String(seedsRun).padStart(3)}  ${seconds.toFixed(1).padStart(7)}  ${notice}`,
    );
  };
  // Most bugs are found by one of the first seeds, so the processes hunt different bugs.
  const waiting = [...hunted];
  const hunterCount = Math.min(jobs, hunted.length);
  const huntInTurn = async (): Promise<void> => {
    for (let mutant = waiting.shift(); mutant !== undefined; mutant = waiting.shift()) {
      const hasOwnHunt = mutant.isAboutLeases === true || mutant.isAboutTakeovers === true;
      const caught = hasOwnHunt
        ? huntByScript(mutant, seeds)
        : hunt(mutant, seeds, Math.floor(jobs / hunterCount));
      report(mutant, await caught);
    }
  };
  await Promise.all(Array.from({ length: hunterCount }, huntInTurn));
  if (hunted.length > 1)
    print(`${hunted.length - missed} of ${hunted.length} found within ${seeds} seeds each`);
  return missed;
}

async function hunt(mutant: Mutant, seeds: number, jobs: number): Promise<Catch> {
  const likelySeed = likelySeeds[mutant.name];
  const likely = likelySeed === undefined ? null : await huntAmong(mutant, likelySeed, likelySeed, 1);
  return likely?.found ? likely : huntAmong(mutant, 1, seeds, jobs);
}

/** Seeds that fail without the bug as well prove nothing. */
async function huntAmong(mutant: Mutant, first: number, last: number, jobs: number): Promise<Catch> {
  const started = performance.now();
  const { histories = "cluster" } = mutant;
  let from = first;
  let seedsRun = 0;
  for (;;) {
    const failures: SeedResult[] = [];
    let next = from;
    await runSeeds({
      ranges: [{ histories, from, count: last + 1 - from }],
      jobs,
      minutesMax: Infinity,
      stopsAtFailure: true,
      traceLinesMax: 0,
      ...planting(mutant),
      done: (result) => {
        seedsRun++;
        next = Math.max(next, result.seed + 1);
        if (result.failure !== null) failures.push(result);
      },
    });
    const seconds = (performance.now() - started) / 1000;
    if (failures.length === 0) return { found: null, seedsRun, seconds };
    failures.sort((one, other) => one.seed - other.seed);
    for (const found of failures) {
      if (!(await failsAnyway(found.seed, histories))) return { found, seedsRun, seconds };
    }
    from = next;
  }
}

/** These histories never fail without the bug: a test of their own sees to that. */
async function huntByScript(mutant: Mutant, seeds: number): Promise<Catch> {
  const { name, isAboutLeases } = mutant;
  const { runtimeArguments, environment } = planting(mutant);
  const started = performance.now();
  const all = Array.from({ length: seeds }, (_, at) => at + 1);
  const order = [...new Set([likelySeeds[name] ?? 1, ...all])];
  const command = [
    process.execPath,
    ...runtimeArguments,
    join(import.meta.dir, isAboutLeases === true ? "lease-hunt.ts" : "takeover-hunt.ts"),
    ...order.map(String),
  ];
  const child = Bun.spawn(command, { env: { ...process.env, ...environment } });
  const [stdout, exitCode] = await Promise.all([child.stdout.text(), child.exited]);
  if (exitCode !== 0) throw new Error(`the hunt for ${name} ended with status ${exitCode}`);
  const [, seed, failure = ""] = /^(\d+) (.*)/.exec(stdout) ?? [];
  const found = seed === undefined ? null : { seed: Number(seed), failure };
  const seedsRun = found === null ? order.length : order.indexOf(found.seed) + 1;
  return { found, seedsRun, seconds: (performance.now() - started) / 1000 };
}

function failsAnyway(seed: number, histories: HistoryKind): Promise<boolean> {
  return verdicts.getOrInsertComputed(`${histories} ${seed}`, () => failsWithoutBug(seed, histories));
}

async function failsWithoutBug(seed: number, histories: HistoryKind): Promise<boolean> {
  let fails = false;
  await runSeeds({
    ranges: [{ histories, from: seed, count: 1 }],
    jobs: 1,
    minutesMax: Infinity,
    traceLinesMax: 0,
    done: ({ failure }) => (fails = failure !== null),
  });
  return fails;
}

function noticeOf({ failure }: Pick<SeedResult, "failure">): string {
  const line = (failure ?? "").split("\n", 1)[0] as string;
  return line.length <= noticeLengthMax ? line : `${line.slice(0, noticeLengthMax)}…`;
}
