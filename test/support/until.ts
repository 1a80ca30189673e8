// Waiting for something to become true of processes that cannot tell: by asking often, never by a guess of how long it
// will take.

import { noteProgress, stallLimitMs, Watchdog } from "./watchdog.ts";

/** Between two questions: a part of the time that has passed, for many questions take the processor from those who are to answer. */
const pausePart = 1 / 5;
const pauseMinMs = 25;
const pauseMaxMs = 150;

export interface UntilOptions {
  /** For a wait on much work: a measure of that work. Each new value is progress, so it must not change for ever. */
  readonly progress?: () => number | string | Promise<number | string>;
  /** In place of the default limit: for the nemesis and for benchmarks. */
  readonly stallMs?: number;
}

let waitCount = 0;
const endings: (() => void)[] = [];

/** Has `ending` called when the next wait ends, so that a probe can keep its connection. False if nobody waits. */
export function atEndOfWait(ending: () => void): boolean {
  return waitCount > 0 && endings.push(ending) > 0;
}

/**
 * The first result of `probe` that is neither null nor false. Throws, naming `what` and the last thing that `probe`
 * threw, when there was neither a result nor progress for too long (watchdog.ts).
 */
export async function until<T>(
  what: string,
  probe: () => T | null | false | Promise<T | null | false>,
  options: UntilOptions = {},
): Promise<T> {
  waitCount++;
  try {
    return await poll(what, probe, options);
  } finally {
    waitCount--;
    for (const ending of endings.splice(0)) ending();
  }
}

async function poll<T>(
  what: string,
  probe: () => T | null | false | Promise<T | null | false>,
  { progress, stallMs = stallLimitMs() }: UntilOptions,
): Promise<T> {
  const startedMs = performance.now();
  using watchdog = new Watchdog(what, stallMs);
  const seen = new Set<number | string>();
  let problem: unknown = null;
  for (;;) {
    // The probe gets one more try after the limit: this process may have been the one that was late.
    const isLast = watchdog.hasExpired;
    try {
      const result = await probe();
      if (result !== null && result !== false) {
        noteProgress();
        return result;
      }
      problem = null;
    } catch (error) {
      problem = error;
    }
    if (isLast)
      throw new Error(`${what} did not come about: no progress for ${stallMs} ms`, { cause: problem });
    const measure = await progress?.();
    if (measure !== undefined && !seen.has(measure)) {
      seen.add(measure);
      watchdog.reset();
      noteProgress();
    }
    const passedMs = performance.now() - startedMs;
    await Bun.sleep(Math.min(pauseMaxMs, Math.max(pauseMinMs, passedMs * pausePart)));
  }
}
