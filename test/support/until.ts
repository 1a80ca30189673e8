// Waiting for something to become true of processes that cannot tell: by asking often, never by a guess of how long it
// will take.

/** Between two questions: a part of the time that has passed, for many questions take the processor from those who are to answer. */
const pausePart = 1 / 5;
const pauseMinMs = 25;
const pauseMaxMs = 150;

/** Limits are written for an idle machine, and tests share theirs. */
export const busyMachineFactor = 3;
let patience = busyMachineFactor;

/** Everything may take so many times longer from now on: on a machine that others keep busy. */
export function waitLonger(times: number): void {
  patience = times;
}

let waitCount = 0;
const endings: (() => void)[] = [];

/** Has `ending` called when the next wait ends, so that a probe can keep its connection. False if nobody waits. */
export function atEndOfWait(ending: () => void): boolean {
  return waitCount > 0 && endings.push(ending) > 0;
}

/**
 * The first result of `probe` that is neither null nor false. Throws, naming `what` and the last thing that `probe`
 * threw, when there was none in time.
 */
export async function until<T>(
  what: string,
  probe: () => T | null | false | Promise<T | null | false>,
  timeoutMs = 15_000,
): Promise<T> {
  waitCount++;
  try {
    return await poll(what, probe, timeoutMs);
  } finally {
    waitCount--;
    for (const ending of endings.splice(0)) ending();
  }
}

async function poll<T>(
  what: string,
  probe: () => T | null | false | Promise<T | null | false>,
  timeoutMs: number,
): Promise<T> {
  const startedMs = performance.now();
  let problem: unknown = null;
  for (;;) {
    try {
      const result = await probe();
      if (result !== null && result !== false) return result;
      problem = null;
    } catch (error) {
      problem = error;
    }
    const passedMs = performance.now() - startedMs;
    if (passedMs > timeoutMs * patience) break;
    await Bun.sleep(Math.min(pauseMaxMs, Math.max(pauseMinMs, passedMs * pausePart)));
  }
  throw new Error(`${what} did not come about in ${timeoutMs * patience} ms`, { cause: problem });
}
