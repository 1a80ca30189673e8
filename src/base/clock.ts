// Time as a dependency: the real clock lives in `platform/system-clock.ts`, the simulator brings a virtual one.

/** A pending timer; `cancel` may be called at any time, also after it fired. */
export interface Timer {
  cancel(): void;
}

/** Of one thread, in milliseconds. */
export interface ProcessorTime {
  readonly usedMs: number;
  /** It could have run, and another had the processor. */
  readonly waitedMs: number;
}

export interface Clock {
  /** Wall clock, milliseconds since 1970. May jump either way; only stamps entries and fills replies. */
  wallMs(): number;
  /**
   * Milliseconds that never go back, ignore wall-clock steps and go on while the machine sleeps; every timeout is measured on this one.
   */
  monotonicMs(): number;
  /** Whether `monotonicMs` may stand still all the same, while a virtual machine is stopped from outside: no lease may hang on it. */
  readonly mayStandStill?: boolean;
  /** What this thread has had of processors since its start; null or missing where nobody can tell. A look costs 10 µs. */
  processorTime?(): ProcessorTime | null;
  /** Runs `callback` once, `delayMs` from now or later. A negative delay counts as 0. */
  after(delayMs: number, callback: () => void): Timer;
  /** Runs `callback` once when all input that is ready now has been handled: the end of this turn. */
  endOfTurn(callback: () => void): void;
}
