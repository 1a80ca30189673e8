// Keeps this node's search indexes up to date, in short steps between other work, and says which commands have to wait for them.
//
// A query indexes what is left before it runs, so it is right whenever it runs; it is held only so that this takes no long time. Writes to
// indexed keys are held while the indexes are far behind, which bounds what a query waits for.

import type { Clock, Timer } from "../base/clock.ts";
import type { Invocation } from "../commands/call-refusal.ts";
import { foundCalls, isTransaction } from "../commands/cross-shard/footprint.ts";
import { keysTouched } from "../commands/shard-entries/ownership.ts";
import type { CommandTable } from "../commands/table.ts";
import { transactionOf } from "../commands/transactions/execute.ts";
import type { Keyspace } from "../keyspace/keyspace.ts";
import { searchErrors } from "../resp/search-errors.ts";
import { shardErrors } from "../resp/shard-errors.ts";
import { hasFencedSlots } from "../search/index-view.ts";
import { indexesOf } from "../search/indexes.ts";
import { coversKey } from "../search/schema.ts";
import type { SearchIndex } from "../search/search-index.ts";
import type { Request } from "./requests/request.ts";

export interface IndexingOptions {
  readonly clock: Clock;
  readonly commands: CommandTable;
  /** The one that is in use. */
  readonly keyspace: () => Keyspace;
  /** Offers all commands that are held again. */
  readonly offerHeld: () => void;
}

const stepMs = 4;
const keysPerStepMax = 4000;
/** So much work on changed keys makes an index far behind. */
const backlogMsMax = 50;

/** One for each member. */
export class Indexing {
  /** The error reply for the command that `holds` was last asked about, should it wait too long; null if it was not held. */
  refusal: string | null = null;
  readonly #options: IndexingOptions;
  #timer: Timer | null = null;
  /** Some index existed at the last look. */
  #isActive = false;
  #isAwaited = false;
  /** Indexes take turns. */
  #turn = 0;
  #isStopped = false;

  constructor(options: IndexingOptions) {
    this.#options = options;
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  /** To be called when entries have been applied, and now and then. */
  look(): void {
    if (!this.#isActive && !this.#isAwaited && this.#options.keyspace().definitions.count("index") === 0)
      return;
    const { all } = indexesOf(this.#options.keyspace());
    this.#isActive = all.length > 0;
    if (this.#timer === null && !this.#isStopped && all.some(({ isCurrent }) => !isCurrent))
      this.#timer = this.#options.clock.after(0, this.#step);
    if (!this.#isAwaited) return;
    this.#isAwaited = false;
    this.#options.offerHeld();
  }

  /** Whether a leader has to hold the request back. */
  holds(request: Request): boolean {
    this.refusal = null;
    if (!this.#isActive && request.command.queriedIndex === undefined) return false;
    this.refusal = request.isWrite ? this.#obstacleToWrite(request) : this.#obstacleToRead(request);
    // The requester's open writes may create the index, or change many keys.
    if (request.command.queriedIndex !== undefined && request.requester.pendingWrites > 0)
      this.refusal ??= searchErrors.writesWait;
    if (this.refusal !== null) this.#isAwaited = true;
    return this.refusal !== null;
  }

  /** Whether a follower has to leave the read to the leader. */
  isBehindFor(read: Invocation): boolean {
    return (this.#isActive || read.command.queriedIndex !== undefined) && this.#obstacleToRead(read) !== null;
  }

  #obstacleToRead(read: Invocation): string | null {
    const { commands, keyspace } = this.#options;
    if (read.command.queriedIndex === undefined && !isTransaction(read)) return null;
    const calls = isTransaction(read) ? foundCalls(commands, transactionOf(read.args)?.calls ?? []) : [read];
    for (const { command, args } of calls) {
      const name = command.queriedIndex?.(args);
      const index = name === undefined ? undefined : indexesOf(keyspace()).find(name);
      if (index === undefined) continue;
      if (hasFencedSlots(keyspace())) return shardErrors.slotWaits;
      if (index.isBuilding || isFarBehind(index)) return searchErrors.notCurrent(index.name, index.progress);
    }
    return null;
  }

  #obstacleToWrite(write: Request): string | null {
    const { commands, keyspace } = this.#options;
    // The steps of migrations and cross-shard transactions hold locks that others wait for.
    if (write.command.internal === true && !isTransaction(write)) return null;
    for (const index of indexesOf(keyspace()).all) {
      if (!isFarBehind(index)) continue;
      for (const key of keysTouched(commands, write.command, write.args))
        if (coversKey(index.schema, key)) return searchErrors.writesWait;
    }
    return null;
  }

  readonly #step = (): void => {
    const { clock, keyspace } = this.#options;
    this.#timer = null;
    const waiting = indexesOf(keyspace()).all.filter(({ isCurrent }) => !isCurrent);
    const untilMs = clock.monotonicMs() + stepMs;
    for (let count = 0; count < waiting.length && clock.monotonicMs() < untilMs; count++)
      this.#advance(waiting[this.#turn++ % waiting.length]!, untilMs);
    this.look();
  };

  #advance(index: SearchIndex, untilMs: number): void {
    const { clock } = this.#options;
    const startMs = clock.monotonicMs();
    let nowMs = startMs;
    let count = 0;
    do {
      index.indexNext();
      nowMs = clock.monotonicMs();
    } while (++count < keysPerStepMax && nowMs < untilMs && !index.isCurrent);
    index.indexingMs += nowMs - startMs;
    index.msPerKey += ((nowMs - startMs) / count - index.msPerKey) / 4;
  }
}

function isFarBehind({ changedCount, msPerKey }: SearchIndex): boolean {
  return changedCount * msPerKey > backlogMsMax;
}
