// What the load has met: how operations ended, and how long no write was acknowledged.

/** A stretch of time without an acknowledged write. */
export interface Gap {
  readonly fromMs: number;
  readonly lengthMs: number;
}

/** From when an operation was sent until it ended, or from when a fault began until it was over. */
interface Period {
  readonly fromMs: number;
  readonly toMs: number;
}

/** One command. `toMs` is when its client got the reply or stopped waiting. */
export interface Operation extends Period {
  readonly isAnswered: boolean;
  /** If its client stopped waiting: whether it closed the connection, and if not, what came there later. */
  later: "closed" | "answered" | "failed" | null;
}

const longGapMs = 5000;
const noGap: Gap = { fromMs: 0, lengthMs: 0 };

export class Statistics {
  /** Operations by how they ended: `answered`, `unknown`, or the code of the refusal. */
  readonly outcomes = new Map<string, number>();
  /** The longest time without an acknowledged write while the load ran, whatever had been done to the nodes. */
  longestGap = noGap;
  /** The same, counted only from when a majority of the nodes ran and could talk to each other. */
  longestHealthyGap = noGap;
  /** All gaps of more than five seconds. */
  readonly longGaps: Gap[] = [];
  readonly #operations: Operation[] = [];
  #isRunning = false;
  #lastWriteMs = 0;
  #healthySinceMs = Number.POSITIVE_INFINITY;

  get operations(): number {
    let sum = 0;
    for (const count of this.outcomes.values()) sum += count;
    return sum;
  }

  /** The operations that were under way while no fault was. */
  outside(faults: readonly Period[]): readonly Operation[] {
    return this.#operations.filter(({ fromMs, toMs }) =>
      faults.every((fault) => fault.toMs <= fromMs || fault.fromMs >= toMs),
    );
  }

  ended(outcome: string, { fromMs, toMs }: Period): Operation {
    const operation: Operation = { fromMs, toMs, isAnswered: outcome === "answered", later: null };
    this.#operations.push(operation);
    this.outcomes.set(outcome, (this.outcomes.get(outcome) ?? 0) + 1);
    return operation;
  }

  /** The load begins, or goes on. */
  start(nowMs: number): void {
    this.#isRunning = true;
    this.#lastWriteMs = nowMs;
  }

  /** The load pauses. */
  stop(nowMs: number): void {
    this.acknowledgedWrite(nowMs);
    this.#isRunning = false;
  }

  acknowledgedWrite(nowMs: number): void {
    if (!this.#isRunning) return;
    this.longestGap = longer(this.longestGap, this.#lastWriteMs, nowMs);
    if (nowMs - this.#lastWriteMs > longGapMs) this.longGaps.push(longer(noGap, this.#lastWriteMs, nowMs));
    const fromMs = Math.max(this.#lastWriteMs, this.#healthySinceMs);
    this.longestHealthyGap = longer(this.longestHealthyGap, fromMs, nowMs);
    this.#lastWriteMs = nowMs;
  }

  /** Whether a majority runs and is connected just now. */
  healthIs(isHealthy: boolean, nowMs: number): void {
    if (!isHealthy) this.#healthySinceMs = Number.POSITIVE_INFINITY;
    else if (this.#healthySinceMs === Number.POSITIVE_INFINITY) this.#healthySinceMs = nowMs;
  }
}

function longer(gap: Gap, fromMs: number, toMs: number): Gap {
  return toMs - fromMs > gap.lengthMs ? { fromMs, lengthMs: toMs - fromMs } : gap;
}
