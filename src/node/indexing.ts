// Keeps this node's search indexes up to date, in short steps between other work, and says which commands have to wait for them.
//
// A query indexes what is left before it runs, so it is right whenever it runs; it is held only so that this takes no long time. Writes to
// indexed keys are held while the indexes are far behind, which bounds what a query waits for.

import type { Clock, Timer } from "../base/clock.ts";
import type { Invocation } from "../engine/call-refusal.ts";
import { foundCalls, isTransaction } from "../engine/slots/footprint.ts";
import { keysTouched } from "../engine/slots/ownership.ts";
import type { CommandTable } from "../engine/table.ts";
import { transactionOf } from "../engine/transactions/codec.ts";
import type { Keyspace } from "../keyspace/keyspace.ts";
import { hasFencedSlots } from "../search/index-view.ts";
import { indexesOf } from "../search/indexes.ts";
import { indexingBacklogMsMax } from "../search/limits.ts";
import { coversKey } from "../search/schema.ts";
import type { SearchIndex } from "../search/search-index.ts";
import { IndexMemory, type IndexMemoryOptions } from "./index-memory.ts";
import type { Request, Requester } from "./requests/request.ts";

export interface IndexingOptions extends IndexMemoryOptions {
  readonly clock: Clock;
  readonly commands: CommandTable;
  /** The current keyspace. */
  readonly keyspace: () => Keyspace;
  /** Offers all commands that are held again. */
  readonly offerHeld: () => void;
}

const stepMs = 4;
const keysPerStepMax = 4000;
const graphChangesPerStepMax = 200;
const none: readonly string[] = [];

/** One for each member. */
export class Indexing {
  /** Whether the last call of `holds` held its command. That wait has its own limit, and ends without an error. */
  isHolding = false;
  readonly #options: IndexingOptions;
  readonly #memory: IndexMemory;
  readonly #heldSinceMs = new WeakMap<Requester, number>();
  #timer: Timer | null = null;
  /** Whether any index existed at the last poll. */
  isActive = false;
  #isAwaited = false;
  /** Writes that were let through since the last poll, and may not have been applied. */
  #admittedCount = 0;
  /** Indexes take turns. */
  #turn = 0;
  #graphTurn = 0;
  #isStopped = false;

  constructor(options: IndexingOptions) {
    this.#options = options;
    this.#memory = new IndexMemory(options);
    options.config.onChange("search-max-memory", () => this.poll());
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
    this.#memory.stop();
  }

  /** To be called when entries have been applied, and periodically. */
  poll(): void {
    if (!this.isActive && !this.#isAwaited && this.#options.keyspace().definitions.count("index") === 0)
      return;
    this.#admittedCount = 0;
    this.#continue();
  }

  /** Whether a leader must hold the request. The wait ends before a follower that has forwarded the request would time out. */
  holds(request: Request): boolean {
    this.isHolding = false;
    if (!this.isActive || request.command.queriedIndex !== undefined) return false;
    const { requester, isWrite } = request;
    if (
      isWrite ? this.#isBehindForWrite(request) : this.#isBehindForRead(request, requester.pendingWrites > 0)
    ) {
      const nowMs = this.#options.clock.monotonicMs();
      const sinceMs = this.#heldSinceMs.get(requester) ?? nowMs;
      this.#heldSinceMs.set(requester, sinceMs);
      this.isHolding = nowMs - sinceMs < this.#options.config.get("proxy-response-timeout") / 2;
    }
    if (this.isHolding) this.#isAwaited = true;
    else this.#heldSinceMs.delete(requester);
    if (isWrite && !this.isHolding) this.#admittedCount++;
    return this.isHolding;
  }

  /** Whether a follower has to leave the read to the leader. */
  isBehindFor(read: Invocation): boolean {
    if (!this.isActive && read.command.queriedIndex === undefined) return false;
    const isSuspended = (name: string): boolean =>
      typeof indexesOf(this.#options.keyspace()).find(name)?.suspension === "string";
    return this.#isBehindForRead(read, false) || this.#queriedNames(read).some(isSuspended);
  }

  #queriedNames(read: Invocation): readonly string[] {
    if (!isTransaction(read)) return read.command.queriedIndex === undefined ? none : namesIn([read]);
    return namesIn(foundCalls(this.#options.commands, transactionOf(read.args)?.calls ?? []));
  }

  /** `followsWrites`: open writes of the same requester may create the index, or change many keys. */
  #isBehindForRead(read: Invocation, followsWrites: boolean): boolean {
    const { keyspace } = this.#options;
    return this.#queriedNames(read).some((name) => {
      if (followsWrites) return true;
      const index = indexesOf(keyspace()).find(name);
      return (
        index !== undefined &&
        (index.isBuilding || index.backlogMs > indexingBacklogMsMax || hasFencedSlots(keyspace()))
      );
    });
  }

  #isBehindForWrite(write: Request): boolean {
    const { commands, keyspace } = this.#options;
    // The steps of migrations and cross-shard transactions hold locks that others wait for.
    if (write.command.internal === true && !isTransaction(write)) return false;
    const { all } = indexesOf(keyspace());
    for (let at = 0; at < all.length; at++) {
      if (!isFarBehind(all[at]!, this.#admittedCount)) continue;
      for (const key of keysTouched(commands, write.command, write.args))
        if (coversKey(all[at]!.schema, key)) return true;
    }
    return false;
  }

  #continue(): void {
    const { all } = indexesOf(this.#options.keyspace());
    this.isActive = all.length > 0;
    const isLimitNew = this.#memory.followOption(all);
    if (this.#timer === null && !this.#isStopped && (isLimitNew || all.some(hasWork)))
      this.#timer = this.#options.clock.after(0, this.#step);
    if (!this.#isAwaited) return;
    this.#isAwaited = false;
    this.#options.offerHeld();
  }

  readonly #step = (): void => {
    const { clock, keyspace } = this.#options;
    const monotonicMs = (): number => clock.monotonicMs();
    this.#timer = null;
    const waiting = indexesOf(keyspace()).all.filter(hasWork);
    const untilMs = monotonicMs() + stepMs;
    for (let count = 0; count < waiting.length && monotonicMs() < untilMs; count++)
      waiting[this.#turn++ % waiting.length]!.advance(monotonicMs, untilMs, keysPerStepMax);
    // Graphs get the time that is left: no query waits for them.
    const growing = waiting.filter(({ contents }) => contents.graphBacklog > 0);
    for (
      let count = 0;
      growing.length > 0 && count < graphChangesPerStepMax && monotonicMs() < untilMs;
      count++
    )
      growing[this.#graphTurn++ % growing.length]!.contents.maintainGraphs();
    this.#memory.check(keyspace());
    this.#continue();
  };
}

function namesIn(calls: readonly Invocation[]): readonly string[] {
  return calls.flatMap(({ command, args }) => command.queriedIndex?.(args) ?? []);
}

function hasWork({ contents, hasKeysToIndex }: SearchIndex): boolean {
  return hasKeysToIndex || contents.graphBacklog > 0;
}

/** Whether writes have to wait. They never wait for a build, or for the changes that it has left. */
function isFarBehind(
  { changedCount, inheritedCount, isBuilding, msPerKey }: SearchIndex,
  comingCount: number,
): boolean {
  return !isBuilding && (changedCount - inheritedCount + comingCount) * msPerKey > indexingBacklogMsMax;
}
