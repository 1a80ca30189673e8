// Measures the latency of a gateway's client: from the read that completes a command until its reply is handed to the socket. So it has
// the waits for a leader, the network, the disks and the client's earlier commands, but not that of a blocked command for its key.
//
// Commands are answered in their order, so it is enough to count them: the clock is read once for each read and each flush.

import type { Clock } from "../../base/clock.ts";
import type { ReplyTimes } from "../metrics/reply-times.ts";

/** Of the reads that have unanswered commands. Further reads count as a part of the last one. */
const readsMax = 1024;

/** One for each client of a gateway. All operations are O(1), amortized. */
export class ReplyTimer {
  readonly #clock: Pick<Clock, "monotonicMs">;
  readonly #times: ReplyTimes;
  /** For the reads at `[#head, #end)`: when each came, where in the input it ends, and its parsed commands without a reply. */
  readonly #arrivalsMs: number[] = [];
  readonly #endsBytes: number[] = [];
  readonly #counts: number[] = [];
  #head = 0;
  #end = 0;
  /** The read in which the parser is. */
  #parsing = 0;
  /** The sum of `#counts`. */
  #openCount = 0;
  /** How many open commands come before one that waits for other clients; -1 if none does. */
  #blockedAt = -1;
  /** When the last such command ended. The commands behind it count from then. */
  #unblockedMs = -Infinity;

  constructor(clock: Pick<Clock, "monotonicMs">, times: ReplyTimes) {
    this.#clock = clock;
    this.#times = times;
  }

  /** The input has grown to `endBytes`. */
  received(atMs: number, endBytes: number): void {
    if (this.#head > 0 && 2 * this.#head >= this.#end) this.#compact();
    if (this.#end - this.#head < readsMax) {
      this.#arrivalsMs[this.#end] = atMs;
      this.#counts[this.#end++] = 0;
    }
    this.#endsBytes[this.#end - 1] = endBytes;
  }

  /** A command has been parsed that ends at `endBytes` of the input. */
  parsed(endBytes: number): void {
    while (this.#parsing + 1 < this.#end && this.#endsBytes[this.#parsing]! < endBytes) this.#parsing++;
    this.#counts[this.#parsing]!++;
    this.#openCount++;
  }

  /** All parsed commands but the last `openCount` have replies. The one at `blockedAt` among those is blocked; -1 for none. */
  answered(openCount: number, blockedAt: number): void {
    let count = this.#openCount - openCount;
    if (count > 0) {
      const nowMs = this.#clock.monotonicMs();
      if (this.#blockedAt >= 0 && count > this.#blockedAt) {
        this.#close(this.#blockedAt, nowMs);
        this.#close(1, null);
        this.#unblockedMs = nowMs;
        count -= this.#blockedAt + 1;
        this.#blockedAt = -1;
      } else if (this.#blockedAt >= 0) this.#blockedAt -= count;
      this.#close(count, nowMs);
    }
    if (blockedAt >= 0) this.#blockedAt = blockedAt;
  }

  /** The first `closedCount` open commands were answered at `nowMs`; with null they are not measured. */
  #close(closedCount: number, nowMs: number | null): void {
    this.#openCount -= closedCount;
    for (let left = closedCount; left > 0;) {
      while (this.#counts[this.#head] === 0) this.#head++;
      const count = Math.min(left, this.#counts[this.#head]!);
      const sinceMs = Math.max(this.#arrivalsMs[this.#head]!, this.#unblockedMs);
      if (nowMs !== null) this.#times.record((nowMs - sinceMs) * 1000, count);
      this.#counts[this.#head]! -= count;
      left -= count;
    }
  }

  #compact(): void {
    const head = this.#head;
    this.#arrivalsMs.copyWithin(0, head, this.#end);
    this.#endsBytes.copyWithin(0, head, this.#end);
    this.#counts.copyWithin(0, head, this.#end);
    this.#end -= head;
    this.#parsing -= head;
    this.#head = 0;
  }
}
