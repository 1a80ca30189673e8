// The work and the temporary memory that one command may use. Code whose time or memory is not proportional to its input draws on the
// budget before it does the work or allocates. Both are counts that follow from the arguments and the data, never from a cache or a clock,
// so every replica stops a logged command at the same place. Only a read may have a time limit in place of the limit on steps, and
// run in slices (slices.ts).

import { recordGarbage } from "./command-garbage.ts";

/**
 * A limit that Redis does not have has stopped a command, and with it the transaction or script that it is in. The message is the error reply.
 * It must be thrown before the command has changed anything or begun its reply.
 */
export class BudgetError extends Error {}

/** As `BudgetError` for an ordinary error reply, after which a transaction or script continues. */
export class CommandError extends BudgetError {}

export interface BudgetLimits {
  /** A step is about 5 ns, as for scripts. */
  readonly stepsMax: number;
  readonly bytesMax: number;
  /** In its place after `allowDocuments`. */
  readonly documentBytesMax?: number;
  /** Left out where the memory of the machines is not checked. */
  readonly memory?: CommandMemory;
}

/** The memory that the machines have left for the running command. `Budget` describes the methods. */
export interface CommandMemory {
  readonly leftBytes: number;
  require(bytes: number): void;
  grow(bytes: number): void;
}

export interface TimeLimit {
  readonly monotonicMs: () => number;
  readonly durationMs: number;
  /** The error reply when the time is up. */
  readonly error: string;
}

interface Slice {
  readonly monotonicMs: () => number;
  readonly startMs: number;
  readonly untilMs: number;
  readonly untilSteps: number;
}

export const noLimits: BudgetLimits = { stepsMax: Infinity, bytesMax: Infinity };

/** Reading the clock takes 5 steps. */
const stepsBetweenChecks = 10_000;
/** Measured: up to 7, for JSONPaths that select many values. */
const garbageBytesPerStep = 8;

/** One object serves one command after the other. */
export class Budget {
  spentSteps = 0;
  reservedBytes = 0;
  /** The most that was reserved at once. */
  peakBytes = 0;
  /** The work is to yield. */
  isSliceOver = false;
  /** The time of all slices that have ended. A time limit does not count the pauses between them. */
  slicedMs = 0;
  #slice: Slice | null = null;
  #limits: BudgetLimits;
  #stepsMax: number;
  #bytesMax: number;
  /** `spentSteps` at the last check, and up to where `spend` does nothing but count. */
  #checkedSteps = 0;
  #nextCheckSteps = 0;
  #time: TimeLimit | null = null;
  #untilMs = 0;
  /** The last one, also after its end. */
  #lastTime: TimeLimit | null = null;

  constructor(limits: BudgetLimits = noLimits) {
    this.#limits = limits;
    this.#stepsMax = limits.stepsMax;
    this.#bytesMax = limits.bytesMax;
    this.#planCheck();
  }

  /** False for a logged command below feature level 15, whose results must stay as they were. */
  get isLimited(): boolean {
    return this.#limits !== noLimits;
  }

  get limits(): BudgetLimits {
    return this.#limits;
  }

  /** The time of the work since `limitTime`, which has been called. */
  get timedMs(): number {
    const { durationMs, monotonicMs } = this.#lastTime!;
    return this.#workMs(monotonicMs()) - (this.#untilMs - durationMs);
  }

  /** To be called before each command. */
  begin(limits: BudgetLimits): void {
    this.spentSteps = this.reservedBytes = this.peakBytes = 0;
    this.#limits = limits;
    this.#stepsMax = limits.stepsMax;
    this.#bytesMax = limits.bytesMax;
    this.#time = null;
    this.#planCheck();
  }

  /** Raises the limit on steps to at least `steps`, for a job that is large because its data are. */
  allowSteps(steps: number): void {
    this.#stepsMax = Math.max(this.#stepsMax, steps);
  }

  /** Raises the limit on memory for a command that reads or stores JSON documents, whose trees are many times as large as their text. */
  allowDocuments(): void {
    this.#bytesMax = this.#limits.documentBytesMax ?? this.#bytesMax;
  }

  /** From now on the clock decides when the work ends. Not for a logged command. */
  limitTime(limit: TimeLimit): void {
    this.#time = this.#lastTime = limit;
    this.#untilMs = this.#workMs(limit.monotonicMs()) + limit.durationMs;
    this.#stepsMax = Infinity;
    this.#planCheck();
  }

  /** For the rest of a read that must not fail any more, such as the writing of its reply. */
  endTimeLimit(): void {
    this.#time = null;
  }

  /** `isSliceOver` will be set after that time, or so many steps. */
  beginSlice(monotonicMs: () => number, durationMs: number, stepsMax: number): void {
    const startMs = monotonicMs();
    this.#slice = {
      monotonicMs,
      startMs,
      untilMs: startMs + durationMs,
      untilSteps: this.spentSteps + stepsMax,
    };
    this.#planCheck();
  }

  endSlice(): void {
    this.slicedMs = this.#workMs(this.#slice!.monotonicMs());
    this.#slice = null;
    this.isSliceOver = false;
  }

  /** Throws BudgetError. */
  spend(steps: number): void {
    this.spentSteps += steps;
    if (this.spentSteps > this.#nextCheckSteps) this.#checkSteps();
  }

  /** For work that is paid for, or free: it counts only within a slice. True if the work is to yield. */
  pace(steps: number): boolean {
    if (this.#slice !== null) this.spend(steps);
    return this.isSliceOver;
  }

  /** For memory that stays in use until `release` or the end of the command. Throws BudgetError. */
  reserve(bytes: number): void {
    if (this.reservedBytes + bytes > this.#bytesMax) throw tooMuchMemory(this.#bytesMax);
    const reservedBytes = this.reservedBytes + bytes;
    if (reservedBytes > this.peakBytes) {
      this.require(reservedBytes - this.peakBytes);
      this.peakBytes = reservedBytes;
    }
    this.reservedBytes = reservedBytes;
  }

  /** For more memory that is about to be allocated, and that only the size of the machines limits, such as a result. Throws BudgetError. */
  require(bytes: number): void {
    this.#limits.memory?.require(bytes);
  }

  /**
   * For memory that stays in use after a write, and that the flag `denyoom` and the size of the arguments do not account for: a pending entry
   * of a stream, or the first use of a filter's pages. Throws BudgetError once the reserves of a full cluster are used up.
   */
  grow(bytes: number): void {
    this.#limits.memory?.grow(bytes);
  }

  /** What `require` would still accept. */
  get leftBytes(): number {
    return this.#limits.memory?.leftBytes ?? Infinity;
  }

  release(bytes: number): void {
    this.reservedBytes -= bytes;
  }

  /** For memory that is garbage before anything else is reserved. Throws BudgetError. */
  borrow(bytes: number): void {
    this.reserve(bytes);
    this.release(bytes);
  }

  #checkSteps(): void {
    if (this.spentSteps > this.#stepsMax)
      throw new BudgetError(
        "ERR This command needs more work than one command may do, and has changed nothing. Split it, or raise the limit with CONFIG SET script-max-steps",
      );
    const slice = this.#slice;
    // Between slices the runtime collects garbage by itself.
    if (slice === null) recordGarbage((this.spentSteps - this.#checkedSteps) * garbageBytesPerStep);
    else this.isSliceOver = this.spentSteps >= slice.untilSteps || slice.monotonicMs() >= slice.untilMs;
    this.#planCheck();
    const time = this.#time;
    if (time !== null && this.#workMs(time.monotonicMs()) >= this.#untilMs) throw new BudgetError(time.error);
  }

  /** The clock of the time limit. With slices, it starts at 0 and stops between them. */
  #workMs(nowMs: number): number {
    return this.#slice === null ? nowMs : this.slicedMs + nowMs - this.#slice.startMs;
  }

  #planCheck(): void {
    this.#checkedSteps = this.spentSteps;
    const sliceSteps = this.isSliceOver ? Infinity : (this.#slice?.untilSteps ?? Infinity);
    this.#nextCheckSteps = Math.min(this.spentSteps + stepsBetweenChecks, this.#stepsMax, sliceSteps);
  }
}

function tooMuchMemory(bytesMax: number): BudgetError {
  return new BudgetError(
    `ERR This command needs more than ${Math.floor(bytesMax / 1024 / 1024)} MB of temporary memory, and has changed nothing. Split it, or raise maxmemory`,
  );
}
