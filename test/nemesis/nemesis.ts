// `npm run nemesis`: the built executable under faults, with every answer judged.
//
//     bun run nemesis -- [--minutes 10] [--nodes 3] [--shards 2] [--seed 7] [--proxy] [--patience 4] [--schedule kill,pause,partition,member]
//     bun run nemesis -- --shards 3 --cross-shard        transactions over all shards, in follower-mode standalone
//     bun run nemesis -- --all-features        the simulator's clients and specification, with gateways; a new cluster for each seed
//     bun run nemesis -- --failover 20        how long writes are held up by so many faults of the leader, of each kind
//     bun run nemesis -- --failover 20 --lease        the same while clients read by lease
//
// On a machine that others keep busy `--patience 4` gives the nodes four times as long to recover.
// Ends with status 1 when something was found wrong, or a figure misses its bound; then the folder of the run stays, with the
// nodes' logs and files and the histories that fit no order.

import { parseArgs } from "node:util";
import { Place } from "../support/scenario.ts";
import { setStallLimitMs } from "../support/watchdog.ts";
import { runAllFeatures } from "./all-features-run.ts";
import { FailoverTrial, failoverBounds, leaderFaults } from "./failover.ts";
import { type FaultRecord, type Schedule, schedules } from "./hands.ts";
import { NemesisRun } from "./nemesis-run.ts";
import type { Gap, Operation } from "./statistics.ts";

const progressMs = 10_000;
const chapterMs = 10_000;
const clients = 8;
const pace = { holdMs: [100, 3000], restMs: [200, 2500] } as const;
/** Each shard has faults of its own, and slots move only while both have a leader. */
const paceOfShards = { holdMs: [100, 1500], restMs: [500, 5000] } as const;

interface Arguments {
  readonly minutes: number;
  readonly nodes: number;
  readonly shards: number;
  readonly seed: number;
  readonly isProxied: boolean;
  readonly isOneServer: boolean;
  readonly hasAllFeatures: boolean;
  readonly chosen: readonly Schedule[];
  /** 0: no measuring. */
  readonly failovers: number;
  readonly readsByLease: boolean;
}

let place = new Place();
const isFine = await main(argumentsOf(Bun.argv.slice(2)));
await place.end();
if (isFine) place.remove();
else console.log(place.report());
process.exit(isFine ? 0 : 1);

function main(given: Arguments): Promise<boolean> {
  if (given.hasAllFeatures) return tryAllFeatures(given);
  return given.failovers > 0 ? measureFailovers(given) : torment(given);
}

function argumentsOf(argv: readonly string[]): Arguments {
  const { values } = parseArgs({
    args: [...argv],
    options: {
      minutes: { type: "string", default: "10" },
      nodes: { type: "string", default: "3" },
      shards: { type: "string", default: "1" },
      seed: { type: "string", default: String(Math.floor(Math.random() * 1e6)) },
      proxy: { type: "boolean", default: false },
      "cross-shard": { type: "boolean", default: false },
      "all-features": { type: "boolean", default: false },
      schedule: { type: "string" },
      failover: { type: "string", default: "0" },
      lease: { type: "boolean", default: false },
      patience: { type: "string", default: "1" },
    },
  });
  setStallLimitMs(30_000 * Number(values.patience));
  const shards = Number(values.shards);
  // Nodes of two shards that all go at once would not find each other again.
  const usual = shards === 1 ? schedules : schedules.filter((schedule) => schedule !== "member");
  const names = values.schedule?.split(",") ?? usual;
  const chosen = schedules.filter((schedule) => names.includes(schedule));
  if (chosen.length !== names.length) throw new Error(`--schedule takes ${schedules.join(", ")}`);
  const [minutes, nodes, seed, failovers] = [values.minutes, values.nodes, values.seed, values.failover].map(
    Number,
  ) as [number, number, number, number];
  if (!(shards >= 1 && shards <= 4 && Number.isInteger(shards))) throw new Error("--shards takes 1 to 4");
  if (!(minutes > 0 && nodes > 1 && Number.isInteger(nodes) && Number.isInteger(seed) && failovers >= 0))
    throw new Error("--minutes, --nodes, --seed and --failover take numbers");
  return {
    minutes,
    nodes,
    shards,
    seed,
    isProxied: values.proxy,
    isOneServer: values["cross-shard"],
    hasAllFeatures: values["all-features"],
    chosen,
    failovers,
    readsByLease: values.lease,
  };
}

// ── Faults of all kinds ─────────────────────────────────────────────────────────────────────────────────────────────

async function torment(given: Arguments): Promise<boolean> {
  const { minutes, nodes, shards, seed, isProxied, isOneServer, chosen } = given;
  const proxy = `${isProxied ? " --proxy" : ""}${isOneServer ? " --cross-shard" : ""}`;
  const sizes = `--nodes ${nodes}${shards === 1 ? "" : ` --shards ${shards}`}`;
  console.log(`--minutes ${minutes} ${sizes} --seed ${seed}${proxy} --schedule ${chosen.join(",")}`);
  const durationMs = minutes * 60_000;
  const run = new NemesisRun({
    ...{ place, nodes, shards, seed, isProxied, isOneServer, schedules: chosen, clients, durationMs },
    pace: shards === 1 ? pace : paceOfShards,
    chapterMs: Math.min(chapterMs, durationMs),
  });
  const startMs = performance.now();
  const progress = setInterval(() => console.log(progressLine(run, startMs)), progressMs);
  await run.run();
  clearInterval(progress);
  report(run, performance.now() - startMs);
  return run.findings.isClean;
}

function progressLine({ chapters, statistics, faults }: NemesisRun, startMs: number): string {
  const seconds = (performance.now() - startMs) / 1000;
  const { operations, outcomes } = statistics;
  return (
    `${seconds.toFixed(0).padStart(4)} s  chapter ${chapters}, ${operations} operations ` +
    `(${(operations / seconds).toFixed(0)}/s, ${outcomes.get("unknown") ?? 0} unknown), ${faults.length} faults`
  );
}

function report(
  {
    chapters,
    statistics,
    faults,
    findings,
    undecided,
    evidence,
    moves,
    slowestSyncMs,
    longestStallMs,
  }: NemesisRun,
  tookMs: number,
): void {
  const { operations, outcomes, longestGap, longestHealthyGap } = statistics;
  const perSecond = Math.round((operations * 1000) / tookMs);
  console.log(`\n${operations} operations, ${perSecond}/s, in ${chapters} chapters`);
  for (const [outcome, count] of byCount(outcomes)) console.log(`  ${String(count).padStart(9)}  ${outcome}`);
  reportOutside(statistics.outside(faults));
  if (moves > 0) console.log(`${moves} moves of slots`);
  console.log(`${faults.length} faults`);
  for (const [name, count] of byCount(countsOf(faults)))
    console.log(`  ${String(count).padStart(9)}  ${name}`);
  console.log(`longest time without an acknowledged write: ${described(longestGap, faults)}`);
  console.log(`  with a majority up and connected: ${described(longestHealthyGap, faults)}`);
  for (const gap of statistics.longGaps) console.log(`  a long gap: ${described(gap, faults)}`);
  console.log(
    `logged by nodes (pauses count too): slowest sync ${slowestSyncMs} ms, longest stall ${longestStallMs} ms`,
  );
  if (undecided.length > 0) console.log(`too hard to judge: ${undecided.join(", ")}`);
  for (const finding of findings.list) console.log(`\nFOUND ${finding}`);
  if (evidence !== null) console.log(`\nhistories: ${evidence}`);
  console.log(findings.isClean ? "verdict: nothing wrong" : "verdict: WRONG");
}

function reportOutside(operations: readonly Operation[]): void {
  const unanswered = operations.filter(({ isAnswered }) => !isAnswered);
  const count = (end: Operation["later"]): number => unanswered.filter(({ later }) => later === end).length;
  console.log(
    `${operations.length} of them outside all faults, of which ${unanswered.length} got an error or no reply in time`,
  );
  console.log(
    `  the client gave up and closed the connection: ${count("closed")}; it gave up, and the reply came later: ${count("answered")}; ` +
      `an error, or no reply at all: ${count("failed") + count(null)}`,
  );
}

function countsOf(faults: readonly FaultRecord[]): Map<string, number> {
  const counts = new Map<string, number>();
  for (const { name } of faults) counts.set(name, (counts.get(name) ?? 0) + 1);
  return counts;
}

function byCount(counts: ReadonlyMap<string, number>): [string, number][] {
  return [...counts].sort((one, other) => other[1] - one[1]);
}

function described({ fromMs, lengthMs }: Gap, faults: readonly FaultRecord[]): string {
  const atWork = faults.filter((fault) => fault.fromMs < fromMs + lengthMs && fault.toMs > fromMs);
  let [calmMs, atMs] = [0, fromMs];
  for (const fault of atWork.toSorted((one, other) => one.fromMs - other.fromMs)) {
    calmMs = Math.max(calmMs, fault.fromMs - atMs);
    atMs = Math.max(atMs, fault.toMs);
  }
  calmMs = Math.max(calmMs, fromMs + lengthMs - atMs);
  return `${Math.round(lengthMs)} ms, of which at most ${Math.round(calmMs)} in a row without a fault (${atWork.map(({ name }) => name).join(", ") || "no fault"})`;
}

// ── All features ────────────────────────────────────────────────────────────────────────────────────────────────────

async function tryAllFeatures({ chosen, minutes, seed }: Arguments): Promise<boolean> {
  for (const endMs = performance.now() + minutes * 60_000; performance.now() < endMs; seed++) {
    const { counts, findings } = await runAllFeatures({
      place,
      seed,
      schedules: chosen,
      durationMs: chapterMs,
    });
    console.log(`--seed ${seed}: ${JSON.stringify(counts)}`);
    for (const finding of findings) console.log(`\nFOUND ${finding}`);
    if (findings.length > 0) return false;
    await place.end();
    place.remove();
    place = new Place();
  }
  return true;
}

// ── Failover ────────────────────────────────────────────────────────────────────────────────────────────────────────

async function measureFailovers({ failovers: rounds, readsByLease }: Arguments): Promise<boolean> {
  const trial = await FailoverTrial.begin(place, { readsByLease });
  let isWithin = true;
  console.log("first acknowledged write after the fault, in ms\n");
  console.log("leader     faults   median  (bound)      max  (bound)");
  for (const fault of leaderFaults) {
    const figures: number[] = [];
    while (figures.length < rounds) figures.push(await trial.measure(fault));
    figures.sort((one, other) => one - other);
    const median = ((figures[(rounds - 1) >> 1] ?? 0) + (figures[rounds >> 1] ?? 0)) / 2;
    const max = figures.at(-1) ?? 0;
    const bounds = failoverBounds[fault];
    isWithin &&= median < bounds.medianMs && max < bounds.maxMs;
    const cells = [
      String(rounds),
      ...[median, bounds.medianMs, max, bounds.maxMs].map((ms) => ms.toFixed(0)),
    ];
    const [count = "", medianText = "", medianBound = "", maxText = "", maxBound = ""] = cells;
    console.log(
      `${fault.padEnd(10)} ${count.padStart(6)} ${medianText.padStart(8)}  (${medianBound.padStart(4)})` +
        `  ${maxText.padStart(7)}  (${maxBound.padStart(4)})`,
    );
  }
  await trial.end();
  return isWithin;
}
