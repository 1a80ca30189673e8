// The one place that reads the machine's clocks and sets its timers.
//
// The runtime's own monotonic clock stands still while the machine sleeps: data that were fresh before would be fresh afterwards, and a
// leader that was replaced meanwhile would believe that it had just been heard. So time is that since the machine was started. It costs as
// much to read: 0.1 µs, nearly all of it the system's.

import type { Clock, Timer } from "../base/clock.ts";
import { platform } from "./platform.ts";

/** Longer ones, of 25 days and more, the runtime's timers take for 1 ms. */
const timerMsMax = 2 ** 31 - 1;

let readMonotonicMs = (): number => {
  readMonotonicMs = platform.openBootClock() ?? ((): number => performance.now());
  return readMonotonicMs();
};

export const systemClock: Clock = {
  wallMs: () => Date.now(),
  monotonicMs: () => readMonotonicMs(),
  get mayStandStill() {
    return platform.mayClockStandStill();
  },
  processorTime: platform.cpuTime,
  after(delayMs: number, callback: () => void): Timer {
    if (delayMs > timerMsMax) return afterLong(delayMs, callback);
    // For a negative delay or NaN, the runtime writes a warning to standard error.
    const handle = setTimeout(callback, delayMs > 0 ? delayMs : 0);
    return { cancel: () => clearTimeout(handle) };
  },
  // An immediate runs after every socket that was ready has been read (0.7 µs here), a microtask after each single one.
  endOfTurn: (callback: () => void) => void setImmediate(callback),
};

function afterLong(delayMs: number, callback: () => void): Timer {
  let timer = systemClock.after(timerMsMax, () => {
    timer = systemClock.after(delayMs - timerMsMax, callback);
  });
  return { cancel: () => timer.cancel() };
}
