// The time limit of every wait in tests: a wait fails when it has made no progress for some time, however long it takes as a whole.
//
// That time is counted as on an idle machine. While more threads are runnable than there are processors, each of them gets only a share of
// a processor, and only that share of the time counts. So a busy machine stretches every limit, and a hang still fails on it, because the
// share is never zero. Without /proc, all time counts.

import { existsSync, readFileSync } from "node:fs";
import { cpus } from "node:os";

const tickMs = 100;
/** After a longer tick this process was blocked or suspended, and has not yet read what arrived meanwhile. */
const tickMsMax = 1000;
const processorCount = Math.max(1, cpus().length);
const loadPath = "/proc/loadavg";
const hasLoad = existsSync(loadPath);

let defaultStallMs = 90_000;

/** How long a wait may go without progress, unless it has a limit of its own. */
export function stallLimitMs(): number {
  return defaultStallMs;
}

/** For programs that are not tests: the nemesis allows less, and benchmarks with much data need more. */
export function setStallLimitMs(limitMs: number): void {
  defaultStallMs = limitMs;
}

/** The part of a processor that a runnable thread gets, from the text of /proc/loadavg. */
export function processorShare(load: string, processors: number): number {
  // Without the thread that has read the file.
  const runnable = Number(/ (\d+)\/\d+ /.exec(load)?.[1] ?? 1) - 1;
  return runnable > processors ? processors / runnable : 1;
}

export class Watchdog {
  static readonly #running = new Set<Watchdog>();
  static #timer: Timer | undefined;

  readonly #what: string;
  readonly #limitMs: number;
  readonly #onExpiry: (() => void) | undefined;
  #stalledMs = 0;
  #countedUntilMs = performance.now();

  /** Runs until it expires or is stopped. */
  constructor(what: string, limitMs = defaultStallMs, onExpiry?: () => void) {
    this.#what = what;
    this.#limitMs = limitMs;
    this.#onExpiry = onExpiry;
    Watchdog.#running.add(this);
    Watchdog.#timer ??= setInterval(() => Watchdog.#tick(), tickMs);
  }

  /** What the running watchdogs wait for, the oldest first. */
  static get awaited(): string[] {
    return [...new Set([...Watchdog.#running].map((watchdog) => watchdog.#what))].filter(Boolean);
  }

  /** Counts the time up to `nowMs`, in which a runnable thread had that share of a processor. */
  static count(nowMs: number, share: number): void {
    for (const watchdog of Watchdog.#running) {
      watchdog.#stalledMs += share * Math.min(tickMsMax, nowMs - watchdog.#countedUntilMs);
      watchdog.#countedUntilMs = nowMs;
      if (!watchdog.hasExpired) continue;
      watchdog.#onExpiry?.();
      Watchdog.#running.delete(watchdog);
    }
  }

  static #tick(): void {
    Watchdog.count(
      performance.now(),
      hasLoad ? processorShare(readFileSync(loadPath, "latin1"), processorCount) : 1,
    );
    if (Watchdog.#running.size > 0) return;
    clearInterval(Watchdog.#timer);
    Watchdog.#timer = undefined;
  }

  get hasExpired(): boolean {
    return this.#stalledMs >= this.#limitMs;
  }

  /** There was progress: the time starts over. An expired watchdog stays expired. */
  reset(): void {
    if (this.hasExpired) return;
    this.#stalledMs = 0;
    this.#countedUntilMs = performance.now();
  }

  stop(): void {
    Watchdog.#running.delete(this);
  }

  [Symbol.dispose](): void {
    this.stop();
  }
}

/** For a test that keeps making progress and never ends. No test comes near it. */
export const endlessMs = 30 * 60_000;

let ofScenario: Watchdog | null = null;

/** The scenario that runs has made progress: a wait has ended, a reply has arrived, or a process has exited. */
export function noteProgress(): void {
  ofScenario?.reset();
}

/** The result of `work`. Throws if nobody calls `noteProgress` for `stallMs`. The default lets a single wait fail first. */
export async function whileProgressing<T>(work: () => Promise<T>, stallMs = 2 * defaultStallMs): Promise<T> {
  const failure = Promise.withResolvers<never>();
  const fail = (problem: string) => (): void => {
    const awaited = Watchdog.awaited.join("; ") || "something other than a condition or a reply";
    failure.reject(new Error(`the test ${problem}; it waits for: ${awaited}`));
  };
  using stall = new Watchdog("", stallMs, fail(`has made no progress for ${stallMs} ms`));
  const total = new Watchdog("", endlessMs, fail(`has not ended in ${endlessMs} ms`));
  ofScenario = stall;
  try {
    return await Promise.race([work(), failure.promise]);
  } finally {
    total.stop();
  }
}
