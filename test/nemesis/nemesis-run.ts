// A whole run: chapter after chapter of load under faults, and after each a calm in which everything must hold: all nodes
// come back to one mind by themselves, hold the same, and what the clients were told fits one history.

import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { SeededRandom } from "../../src/base/random.ts";
import type { Place } from "../support/scenario.ts";
import { until } from "../support/until.ts";
import { familiesOf } from "../workload/families/chapter-families.ts";
import { crossShardFamilies } from "../workload/families/cross-shard-families.ts";
import type { LoadFamily } from "../workload/family.ts";
import { wallTimesOfThisMachine } from "../workload/wall-times.ts";
import { Findings } from "./findings.ts";
import { Fleet } from "./fleet.ts";
import { type FaultRecord, Hands, type Pace, type Schedule } from "./hands.ts";
import { Load } from "./load.ts";
import { SlotMover, tags } from "./slot-mover.ts";
import { Statistics } from "./statistics.ts";
import { stallLimitMs } from "../support/watchdog.ts";

export interface NemesisOptions {
  readonly place: Place;
  /** Of each shard. */
  readonly nodes: number;
  /** Slots move between them; 1 without it. */
  readonly shards?: number;
  readonly seed: number;
  /** Clients talk to any node, and followers pass commands on. */
  readonly isProxied: boolean;
  /** `follower-mode standalone`, and commands whose keys are on any shards. */
  readonly isOneServer?: boolean;
  readonly schedules: readonly Schedule[];
  readonly durationMs: number;
  /** Of the faults of a chapter. */
  readonly chapterMs: number;
  readonly clients: number;
  /** Of a client between two exchanges; none without it. */
  readonly clientPauseMs?: number;
  readonly pace: Pace;
}

/** What works in every chapter. */
interface Parts {
  readonly fleets: readonly Fleet[];
  readonly load: Load;
  readonly hands: readonly Hands[];
  /** Null where there is one shard. */
  readonly mover: SlotMover | null;
}

/** Of the names of nodes, by shard. */
const prefixes = ["a", "b", "c", "d"] as const;
/** So soon after the faults so many operations must have been answered, and then every object must be read as soon. */
const recoveryMs = (): number => stallLimitMs() / 3;
const recoveryOperations = 200;
const sampleMs = 20;

export class NemesisRun {
  readonly findings = new Findings();
  readonly statistics = new Statistics();
  /** Every fault of every chapter so far. */
  readonly faults: FaultRecord[] = [];
  /** Folder with the histories that were found impossible; null without any. */
  evidence: string | null = null;
  chapters = 0;
  /** How often shards have begun to move slots. */
  moves = 0;
  /** The longest sync and the longest stall that any node has logged, in milliseconds: they tell a slow machine from a fault of vlot. */
  slowestSyncMs = 0;
  longestStallMs = 0;
  /** Histories that were too hard to judge, by object. */
  readonly undecided: string[] = [];
  readonly #options: NemesisOptions;

  constructor(options: NemesisOptions) {
    this.#options = options;
  }

  /** Ends when the time is over, or with the first chapter that has a finding. */
  async run(): Promise<void> {
    const { place, nodes, shards = 1, seed, isProxied, clients, clientPauseMs, durationMs } = this.#options;
    const { findings, statistics } = this;
    const proxyFlags = isProxied ? ["--follower-proxy", "yes"] : [];
    const flags = this.#options.isOneServer === true ? ["--follower-mode", "standalone"] : proxyFlags;
    const fleets = await Promise.all(
      Array.from({ length: shards }, (_, at) =>
        Fleet.form({
          ...{ place, nodes, flags, findings },
          prefix: shards === 1 ? "" : (prefixes[at] ?? ""),
          isOneMachine: (seed + at) % 2 === 0,
        }),
      ),
    );
    const load = new Load({
      ...{ fleets, clients, seed, findings, statistics },
      ...(clientPauseMs === undefined ? {} : { pauseMs: clientPauseMs }),
    });
    const hands = fleets.map(
      (fleet, at) => new Hands({ ...this.#options, seed: seed + at, fleet, record: this.faults }),
    );
    const mover =
      shards === 1 ? null : new SlotMover({ fleets, random: new SeededRandom(seed), record: this.faults });
    await mover?.unite();
    const parts: Parts = { fleets, load, hands, mover };
    const areHealthy = (): boolean => fleets.every(({ hasHealthyMajority }) => hasHealthyMajority);
    const sampler = setInterval(() => statistics.healthIs(areHealthy(), performance.now()), sampleMs);
    place.atEnd(() => {
      load.close();
      clearInterval(sampler);
    });
    const endMs = performance.now() + durationMs;
    while (performance.now() < endMs && findings.isClean) await this.#chapter(parts);
    clearInterval(sampler);
    this.moves = mover?.begun ?? 0;
    await Promise.all(fleets.map((fleet) => fleet.end()));
    for (const { process } of fleets.flatMap(({ machines }) => machines)) {
      const line = process.log.split("\n").find((text) => /assert|expected: |panic|segmentation/i.test(text));
      if (line !== undefined) findings.add(`${process.name} logged: ${line}`);
      this.slowestSyncMs = Math.max(this.slowestSyncMs, longestMs(process.log, /Slow .*sync.*: (\d+) ms/g));
      this.longestStallMs = Math.max(this.longestStallMs, longestMs(process.log, /stalled for (\d+) ms/g));
    }
  }

  async #chapter({ fleets, load, hands, mover }: Parts): Promise<void> {
    const number = this.chapters++;
    const random = new SeededRandom(this.#options.seed * 1000 + number);
    const wallTimes = wallTimesOfThisMachine();
    const families =
      this.#options.isOneServer === true
        ? crossShardFamilies(number, random, tags)
        : familiesOf(number, random, mover === null ? { wallTimes } : { wallTimes, tags });
    load.start(families);
    for (const hand of hands) hand.start();
    mover?.start();
    await Bun.sleep(this.#options.chapterMs);
    try {
      await Promise.all([...hands.map((hand) => hand.stop()), mover?.stop()]);
      await Promise.all(fleets.map((fleet) => fleet.calm()));
      await mover?.settle();
      await this.#recovery();
    } catch (error) {
      this.findings.add(`no recovery after the faults of chapter ${number}: ${told(error)}`);
    }
    await load.stop();
    if (this.findings.isClean && this.#options.isOneServer === true)
      await mover?.awaitUnlocked().catch((error: unknown) => {
        this.findings.add(`locks are left after chapter ${number}: ${told(error)}`);
      });
    if (this.findings.isClean) await this.#compare(fleets, load, families);
    this.#judge(families);
  }

  /** The load goes on as if nothing had been. */
  async #recovery(): Promise<void> {
    const answered = (): number => this.statistics.outcomes.get("answered") ?? 0;
    const goal = answered() + recoveryOperations;
    await until(`${recoveryOperations} more answers`, () => answered() >= goal, { stallMs: recoveryMs() });
  }

  /** Reads everything once more, and looks whether all nodes hold the same. */
  async #compare(fleets: readonly Fleet[], load: Load, families: readonly LoadFamily[]): Promise<void> {
    const { findings } = this;
    const reads = families.flatMap((family) =>
      Array.from({ length: family.objects }, (_, object) => () => family.read(object)),
    );
    const readAll = until("all to be read", () => load.insist(reads, recoveryMs()), {
      stallMs: recoveryMs(),
    });
    if (!(await readAll.catch(() => false)))
      findings.add("not everything could be read soon after the faults");
    for (const fleet of fleets) {
      const digests = await fleet.digests();
      if (new Set(digests).size > 1) findings.add(`nodes differ: ${digests.join(", ")}`);
    }
  }

  #judge(families: readonly LoadFamily[]): void {
    for (const family of families) {
      const result = family.check();
      if (result.kind === "undecided") this.undecided.push(result.partition);
      if (result.kind === "violation") this.findings.add(`${family.name}: ${result.explanation}`);
    }
    if (!this.findings.isClean) this.#keep(families);
  }

  #keep(families: readonly LoadFamily[]): void {
    this.evidence = join(this.#options.place.folder, "histories");
    mkdirSync(this.evidence, { recursive: true });
    for (const family of families) {
      const lines = family.history().map((operation) => JSON.stringify(operation));
      writeFileSync(join(this.evidence, `${family.name}.jsonl`), `${lines.join("\n")}\n`);
    }
    writeFileSync(join(this.evidence, "faults.json"), JSON.stringify(this.faults, null, 1));
  }
}

/** The greatest number that `pattern` captures in `log`; 0 without any. */
function longestMs(log: string, pattern: RegExp): number {
  return [...log.matchAll(pattern)].reduce((longest, [, ms]) => Math.max(longest, Number(ms)), 0);
}

function told(error: unknown): string {
  const cause = error instanceof Error && error.cause !== null ? ` (${String(error.cause)})` : "";
  return `${String(error)}${cause}`;
}
