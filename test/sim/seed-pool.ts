// Runs seeds in as many processes as there are cores, until they are all done or time is up. A process that dies or
// hangs has failed with its seed, and another takes its place.

import { join } from "node:path";
import { resultWithout, type SeedResult } from "./history.ts";
import type { HistoryKind } from "./history-kinds.ts";
import type { SeedOrder } from "./seed-worker.ts";

export interface SeedRange {
  readonly histories: HistoryKind;
  readonly from: number;
  /** How many seeds; Infinity for as many as time allows. */
  readonly count: number;
}

export interface PoolOptions {
  /** They run in this order and in the same processes, which then compile the code only once. */
  readonly ranges: readonly SeedRange[];
  readonly jobs: number;
  /** When to begin no further seed; Infinity for never. */
  readonly minutesMax: number;
  /** Ends the run at the first failure. */
  readonly stopsAtFailure?: boolean;
  readonly traceLinesMax: number;
  /** As in SeedOrder. */
  readonly beyond?: boolean;
  /** Further arguments of the runtime, before the script: `--preload` and a file. */
  readonly runtimeArguments?: readonly string[];
  readonly environment?: Readonly<Record<string, string>>;
  readonly done: (result: SeedResult, histories: HistoryKind) => void;
}

type Seed = Pick<SeedOrder, "histories" | "seed">;

/** Longer than any history takes; one that does goes round in circles. */
const seedLimitMs = 300_000;
const worker = join(import.meta.dir, "seed-worker.ts");

/** Resolves when all seeds are done. */
export async function runSeeds(options: PoolOptions): Promise<void> {
  const pool = new SeedPool(options);
  await Promise.all(Array.from({ length: options.jobs }, () => pool.work()));
}

class SeedPool {
  readonly #options: PoolOptions;
  readonly #deadline: number;
  readonly #seeds: Iterator<Seed, undefined>;
  #next: Seed | undefined;
  #isOver = false;

  constructor(options: PoolOptions) {
    this.#options = options;
    this.#seeds = seedsOf(options.ranges);
    this.#next = this.#seeds.next().value;
    this.#deadline = performance.now() + options.minutesMax * 60_000;
  }

  /** One process after the other until there are no seeds left. */
  async work(): Promise<void> {
    while (this.#hasMore) await this.#runProcess();
  }

  get #hasMore(): boolean {
    return !this.#isOver && this.#next !== undefined && performance.now() < this.#deadline;
  }

  /** Feeds one process until the seeds or the process are at their end. */
  #runProcess(): Promise<void> {
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    let running: Seed | undefined;
    let timer: Timer | undefined;
    let hasStarted = false;
    const child = Bun.spawn([process.execPath, ...(this.#options.runtimeArguments ?? []), worker], {
      env: { ...process.env, ...this.#options.environment },
      stdio: ["ignore", "inherit", "inherit"],
      serialization: "json",
      ipc: (message: "ready" | SeedResult) => {
        clearTimeout(timer);
        hasStarted = true;
        if (message !== "ready") this.#done(message, running!);
        running = undefined;
        if (!this.#hasMore) return child.disconnect();
        running = this.#next!;
        this.#next = this.#seeds.next().value;
        const order: SeedOrder = {
          ...running,
          linesMax: this.#options.traceLinesMax,
          beyond: this.#options.beyond ?? false,
        };
        child.send(order);
        timer = setTimeout(() => child.kill("SIGKILL"), seedLimitMs);
      },
      onExit: (_child, status, signal) => {
        clearTimeout(timer);
        // As with a planted bug that does not compile: the next process would fare no better.
        if (!hasStarted) reject(new Error(`a process of the simulator did not start (${signal ?? status})`));
        const failure = `the process ended with ${signal ?? `status ${status}`}`;
        if (running !== undefined) this.#done(resultWithout(running.seed, failure), running);
        resolve();
      },
    });
    return promise;
  }

  #done(result: SeedResult, { histories }: Seed): void {
    if (result.failure !== null && this.#options.stopsAtFailure === true) this.#isOver = true;
    this.#options.done(result, histories);
  }
}

function* seedsOf(ranges: readonly SeedRange[]): Generator<Seed, undefined> {
  for (const { histories, from, count } of ranges)
    for (let seed = from; seed < from + count; seed++) yield { histories, seed };
}
