// Orders one node's transactions that need the same locks, before they ask any shard. A transaction waits here without holding a lock, so a
// leader's queue for a hot key has at most one attempt of each node, however many clients there are. The waiting has no time limit: an
// attempt that needs a shard which does not answer leaves the queue, and waits outside of it.

import type { Clock } from "../../base/clock.ts";
import { callback, type Task } from "../../base/task.ts";
import type { Plan } from "../../shard-entries/cross-shard/plan.ts";
import type { ShardId } from "../../shard-state/slot-table.ts";
import type { AttemptResult } from "./attempt.ts";
import type { BatchMember } from "./transaction-batches.ts";

/** One attempt of a transaction, from its arrival until it has ended. */
export interface Queued {
  /** Ascends with the order of arrival. */
  readonly number: number;
  /** Names of keys, each once. */
  readonly keys: readonly string[];
  readonly shardIds: readonly ShardId[];
  /** The shards that it locks as a whole. */
  readonly wholeShardIds: readonly ShardId[];
  /** Null unless it may commit together with others. */
  readonly member: BatchMember | null;
  /** Ends its waiting: with null when it has its turn, or with the result of another attempt that has run it. Null once that is settled. */
  resume: ((result: AttemptResult | null) => void) | null;
}

/** One for each node. */
export class ConflictQueue {
  readonly #clock: Pick<Clock, "endOfTurn">;
  /** Each has the attempts in the order of their arrival. */
  readonly #byKey = new Queues();
  readonly #byShard = new Queues();
  readonly #byWholeShard = new Queues();
  #count = 0;

  constructor(clock: Pick<Clock, "endOfTurn">) {
    this.#clock = clock;
  }

  /** Returns what to give to `wait` and to `leave`. */
  enter({ shares }: Plan, member: BatchMember | null): Queued {
    const names = [...shares.values()].flatMap(({ keys }) => Array.from(keys.values(), ({ key }) => key));
    const shardIds = [...shares.keys()];
    const queued: Queued = {
      number: ++this.#count,
      keys: [...new Set(names)],
      shardIds,
      wholeShardIds: shardIds.filter((id) => shares.get(id)!.isWhole),
      member,
      resume: null,
    };
    this.#byKey.add(queued.keys, queued);
    this.#byShard.add(queued.shardIds, queued);
    this.#byWholeShard.add(queued.wholeShardIds, queued);
    return queued;
  }

  /** Waits until all earlier attempts that conflict with it have left, or one of them has run it. Returns as `Queued.resume`. */
  *wait(queued: Queued): Task<AttemptResult | null> {
    if (this.#isFirst(queued)) return null;
    return yield* callback((done) => {
      // Not within `leave`: a queue of attempts that end at once would deepen the stack.
      queued.resume = (result) => (result === null ? this.#clock.endOfTurn(() => done(null)) : done(result));
    });
  }

  /** The attempts that wait for a key of `queued`, oldest first. */
  waitingBehind(queued: Queued): readonly Queued[] {
    const waiting = new Set<Queued>();
    for (const key of queued.keys)
      for (const other of this.#byKey.all(key)) if (other.resume !== null) waiting.add(other);
    return [...waiting].sort((one, other) => one.number - other.number);
  }

  leave(queued: Queued): void {
    this.#byKey.delete(queued.keys, queued);
    this.#byShard.delete(queued.shardIds, queued);
    this.#byWholeShard.delete(queued.wholeShardIds, queued);
    const candidates = new Set([
      ...queued.keys.flatMap((key) => this.#byKey.first(key) ?? []),
      ...queued.shardIds.flatMap((id) => this.#byShard.first(id) ?? []),
      ...queued.wholeShardIds.flatMap((id) => [...this.#byShard.all(id)]),
    ]);
    for (const next of candidates) if (next.resume !== null && this.#isFirst(next)) claim(next)(null);
  }

  #isFirst(queued: Queued): boolean {
    return (
      queued.shardIds.every((id) => (this.#byWholeShard.first(id)?.number ?? Infinity) >= queued.number) &&
      queued.wholeShardIds.every((id) => this.#byShard.first(id) === queued) &&
      queued.keys.every((key) => this.#byKey.first(key) === queued)
    );
  }
}

/** Returns the `resume` of a waiting attempt, which nobody else calls from now on. */
export function claim(queued: Queued): (result: AttemptResult | null) => void {
  const resume = queued.resume!;
  queued.resume = null;
  return resume;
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
