// Orders one node's transactions that need the same locks, before they ask any shard. A transaction waits here without holding a lock, so a
// leader's queue for a hot key has at most one transaction of each node, however many clients there are.

import { callback, type Task } from "../../../archive/task.ts";
import type { Clock, Timer } from "../../../base/clock.ts";
import { crossShardErrors } from "../../../resp/cross-shard-errors.ts";
import type { Plan } from "../../entries/cross-shard/plan.ts";
import type { ShardId } from "../../state/slot-table.ts";

/** One attempt of a transaction, from its arrival until it has ended. */
export interface Queued {
  /** Ascends with the order of arrival. */
  readonly number: number;
  /** Names of keys, each once. */
  readonly keys: readonly string[];
  readonly shardIds: readonly ShardId[];
  /** The shards that it locks as a whole. */
  readonly wholeShardIds: readonly ShardId[];
  /** Lets it begin; null once it has begun. */
  start: (() => void) | null;
  /** On the monotonic clock. */
  startedMs: number;
}

/** The median of this many recent attempts predicts how long a queue takes. */
const durationCount = 31;
/**
 * The share of its remaining time that a transaction may be expected to wait. It grows from the first to the second with the time for which
 * its client has been refused, and is halfway after `halfwayTimeouts` times `leader-wait-timeout`. So the clients that have tried for
 * longest get the free places.
 */
const waitShares = { least: 0.4, most: 0.9 } as const;
const halfwayTimeouts = 2;
/**
 * A client's first refusal is immediate. Further ones are delayed by as long as it has been refused, and at most by this share of its time.
 * Otherwise the retries of many clients take the CPU time that the queue needs to advance.
 */
const refusalDelayShare = 0.25;

export class ConflictQueue {
  readonly #clock: Pick<Clock, "after" | "endOfTurn" | "monotonicMs">;
  /** Each has the attempts in the order of their arrival. */
  readonly #byKey = new Queues();
  readonly #byShard = new Queues();
  readonly #byWholeShard = new Queues();
  readonly #durationsMs: number[] = [];
  /** By client: since when all its transactions were refused, on the monotonic clock. */
  readonly #refusedSinceMs = new WeakMap<object, number>();
  #count = 0;

  constructor(clock: Pick<Clock, "after" | "endOfTurn" | "monotonicMs">) {
    this.#clock = clock;
  }

  /** Waits until all earlier attempts that conflict with the plan have left. Returns what to give to `leave`, or the text of an error. */
  *enter({ shares }: Plan, client: object, untilMs: number): Task<Queued | string> {
    const names = [...shares.values()].flatMap(({ keys }) => Array.from(keys.values(), ({ key }) => key));
    const shardIds = [...shares.keys()];
    const queued: Queued = {
      number: ++this.#count,
      keys: [...new Set(names)],
      shardIds,
      wholeShardIds: shardIds.filter((id) => shares.get(id)!.isWhole),
      start: null,
      startedMs: 0,
    };
    const nowMs = this.#clock.monotonicMs();
    const refusedSinceMs = this.#refusedSinceMs.get(client) ?? nowMs;
    this.#refusedSinceMs.set(client, refusedSinceMs);
    if (this.#isTooLong(queued, untilMs - nowMs, nowMs - refusedSinceMs)) {
      const delayMs = Math.min(nowMs - refusedSinceMs, (untilMs - nowMs) * refusalDelayShare);
      if (delayMs > 0) yield* callback<void>((done) => this.#clock.after(delayMs, done));
      return crossShardErrors.tooManyWaiting;
    }
    this.#byKey.add(queued.keys, queued);
    this.#byShard.add(queued.shardIds, queued);
    this.#byWholeShard.add(queued.wholeShardIds, queued);
    if (!this.#isFirst(queued) && !(yield* this.#wait(queued, untilMs))) {
      this.leave(queued, false);
      return crossShardErrors.keysLocked;
    }
    this.#refusedSinceMs.delete(client);
    queued.startedMs = this.#clock.monotonicMs();
    return queued;
  }

  /** `isTypical`: the attempt has run to its end, so later ones will take about as long. */
  leave(queued: Queued, isTypical: boolean): void {
    if (isTypical && this.#durationsMs.push(this.#clock.monotonicMs() - queued.startedMs) > durationCount)
      this.#durationsMs.shift();
    this.#byKey.delete(queued.keys, queued);
    this.#byShard.delete(queued.shardIds, queued);
    this.#byWholeShard.delete(queued.wholeShardIds, queued);
    const candidates = new Set([
      ...queued.keys.flatMap((key) => this.#byKey.first(key) ?? []),
      ...queued.shardIds.flatMap((id) => this.#byShard.first(id) ?? []),
      ...queued.wholeShardIds.flatMap((id) => [...this.#byShard.all(id)]),
    ]);
    for (const next of candidates) if (next.start !== null && this.#isFirst(next)) next.start();
  }

  /** Whether the queues ahead are expected to take too much of `leftMs`, for a client that has been refused for `refusedMs`. */
  #isTooLong({ keys, shardIds }: Queued, leftMs: number, refusedMs: number): boolean {
    let aheadCount = 0;
    for (const key of keys) aheadCount = Math.max(aheadCount, this.#byKey.all(key).size);
    for (const id of shardIds) aheadCount = Math.max(aheadCount, this.#byWholeShard.all(id).size);
    // The first attempt of a queue is under way already.
    if (aheadCount <= 1) return false;
    const medianMs = this.#durationsMs.toSorted((one, other) => one - other)[this.#durationsMs.length >> 1];
    const seniority = refusedMs / Math.max(1, refusedMs + halfwayTimeouts * leftMs);
    const share = waitShares.least + (waitShares.most - waitShares.least) * seniority;
    return (aheadCount - 1) * (medianMs ?? 0) > leftMs * share;
  }

  #isFirst(queued: Queued): boolean {
    return (
      queued.shardIds.every((id) => (this.#byWholeShard.first(id)?.number ?? Infinity) >= queued.number) &&
      queued.wholeShardIds.every((id) => this.#byShard.first(id) === queued) &&
      queued.keys.every((key) => this.#byKey.first(key) === queued)
    );
  }

  /** False if the time is up. */
  #wait(queued: Queued, untilMs: number): Task<boolean> {
    const clock = this.#clock;
    return callback((done) => {
      const timer: Timer = clock.after(Math.max(0, untilMs - clock.monotonicMs()), () => {
        queued.start = null;
        done(false);
      });
      queued.start = () => {
        queued.start = null;
        timer.cancel();
        // Not within `leave`: a queue of attempts that end at once would deepen the stack.
        clock.endOfTurn(() => done(true));
      };
    });
  }
}

const nobody: ReadonlySet<Queued> = new Set();

/** A queue for each name. */
class Queues {
  readonly #byName = new Map<string, Set<Queued>>();

  all(name: string): ReadonlySet<Queued> {
    return this.#byName.get(name) ?? nobody;
  }

  first(name: string): Queued | undefined {
    return this.#byName.get(name)?.values().next().value;
  }

  add(names: readonly string[], queued: Queued): void {
    for (const name of names)
      this.#byName.set(name, (this.#byName.get(name) ?? new Set<Queued>()).add(queued));
  }

  delete(names: readonly string[], queued: Queued): void {
    for (const name of names) {
      const queue = this.#byName.get(name)!;
      queue.delete(queued);
      if (queue.size === 0) this.#byName.delete(name);
    }
  }
}
