// Keeps this node's search indexes up to date, in short steps between other work, and says which commands have to wait for them.
//
// A query runs only on an index that has all changes, and waits for that by itself (replica/open-queries.ts). A transaction cannot, so it is
// held here. Writes to indexed keys are held while the indexes are far behind, which bounds what a query waits for. While a large
// document is indexed, only large writes are held.

import { argumentsOf, givenIn } from "../../base/argument-views.ts";
import type { Clock, Timer } from "../../base/clock.ts";
import { type Invocation, refusalOfCalls } from "../../engine/call-refusal.ts";
import { type FoundCall, foundCalls, isTransaction } from "../../engine/slots/footprint.ts";
import { keysOf } from "../../engine/keys-of.ts";
import { keysTouched, specifiesAllKeys } from "../../engine/slots/ownership.ts";
import type { CommandTable } from "../../engine/table.ts";
import { transactionOf } from "../../engine/transactions/codec.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import { hasFencedSlots } from "../../search/index-view.ts";
import { type Indexes, indexesOf } from "../../search/indexes.ts";
import { indexingBacklogMsMax } from "../../search/limits.ts";
import type { SearchIndex } from "../../search/search-index.ts";
import { IndexMemory, type IndexMemoryOptions, isBeingBuilt } from "./index-memory.ts";
import { IndexShortage, type IndexShortageOptions } from "./index-shortage.ts";
import type { Request, Requester } from "../../engine/requests/request.ts";
import { needsMemory } from "../../engine/limits/memory-guard.ts";
import type { IndexFiles } from "./index-files.ts";
import type { TemporaryIndexes } from "./temporary-indexes.ts";

export interface IndexingOptions extends IndexMemoryOptions, IndexShortageOptions {
  readonly clock: Clock;
  readonly commands: CommandTable;
  /** The current keyspace. */
  readonly keyspace: () => Keyspace;
  /** Offers all commands that are held again. */
  readonly offerHeld: () => void;
  /** Runs the queries that have waited for their index. */
  readonly runWaitingQueries?: () => void;
  /** Left out where nothing is kept across restarts. */
  readonly indexFiles?: Pick<IndexFiles, "changed" | "giveWay" | "hasFiles" | "tick" | "stop">;
  readonly temporaryIndexes?: Pick<TemporaryIndexes, "follow" | "stop">;
  /** Is told when `isIncomplete` changes. */
  readonly completenessChanged?: (isIncomplete: boolean) => void;
}

const stepMs = 4;
const keysPerStepMax = 4000;
const graphChangesPerStepMax = 200;
/** A shorter build does not make a node unfit to lead. */
const longBuildMs = 2000;
/** A write with more bytes in its arguments or its key can make an index work for more than one step. */
const largeWriteBytes = 16 * 1024;
/** Of the indexes that need more temporary memory for a document, only one works at a time. */
const largeUpdateBytes = 1024 * 1024;
const none: readonly QueriedIndex[] = [];

interface QueriedIndex {
  readonly dbIndex: number;
  readonly name: string;
}

/** One for each member. */
export class Indexing {
  /** Whether the last call of `holds` held its command. That wait has its own limit, and ends without an error. */
  isHolding = false;
  readonly #options: IndexingOptions;
  readonly #memory: IndexMemory;
  readonly #shortage: IndexShortage;
  readonly #stopWatchingMemory: () => void;
  readonly #heldSinceMs = new WeakMap<Requester, number>();
  #timer: Timer | null = null;
  /** Whether any index existed at the last poll. */
  isActive = false;
  /** An index has been being built for some time, so another node would be the better leader. */
  isIncomplete = false;
  #isAwaited = false;
  /** Writes that were let through since the last poll, and may not have been applied. */
  #admittedCount = 0;
  /** Indexes take turns. */
  #turn = 0;
  #indexes: Indexes | null = null;
  /** `Indexes.all` when the memory was last checked. */
  #checked: readonly SearchIndex[] = [];
  /** Since when some index has been being built; Infinity while none is. */
  #buildingSinceMs = Infinity;
  #isStopped = false;

  constructor(options: IndexingOptions) {
    this.#options = options;
    this.#memory = new IndexMemory(options);
    this.#shortage = new IndexShortage(options);
    this.#stopWatchingMemory = options.memoryBudget.onShortage((expectedBytes) => {
      options.indexFiles?.giveWay();
      if (this.#indexes !== null) this.#shortage.relieve(this.#indexes, expectedBytes);
    });
    for (const name of ["search-max-memory", "strict-redis-modules"] as const)
      options.config.onChange(name, () => this.tick());
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
    this.#stopWatchingMemory();
    this.#memory.stop();
    this.#options.indexFiles?.stop();
    this.#options.temporaryIndexes?.stop();
  }

  applied(): void {
    this.tick();
  }

  tick(): void {
    if (!this.isInUse) return;
    this.#admittedCount = 0;
    this.#continue();
  }

  /** There are indexes, or what is left of them. */
  get isInUse(): boolean {
    const { indexFiles, keyspace } = this.#options;
    const hasRemains = this.isActive || this.#isAwaited || indexFiles?.hasFiles === true;
    return hasRemains || keyspace().definitions.count("index") > 0;
  }

  /** Whether a leader must hold the request. The wait ends before a follower that has forwarded the request would time out. */
  holds(request: Request): boolean {
    this.isHolding = false;
    if (!this.isActive || request.command.queriedIndex !== undefined) return false;
    const { requester, isWrite } = request;
    if (
      isWrite ? this.#isBehindForWrite(request) : this.#isBehindForRead(request, requester.open.hasBatched)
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

  /** The error reply to a write that would add to indexes which are at their memory limit; null for any other. */
  refusalOf(write: Invocation): string | null {
    const { refusal } = this.#memory;
    return refusal === null ? null : refusalOfCalls(write, this.#options.commands, refusal, this.#growsIndex);
  }

  readonly #growsIndex = (call: Invocation): boolean =>
    needsMemory(call) && this.#changesIndex(call, ({ suspension }) => suspension === null);

  /** Whether a follower has to leave the read to the leader. */
  isBehindFor(read: FoundCall): boolean {
    if (!this.isActive && read.command.queriedIndex === undefined) return false;
    return this.#isBehindForRead(read, false) || this.#queriedNames(read).some(this.#isForLeader);
  }

  readonly #isForLeader = ({ dbIndex, name }: QueriedIndex): boolean => {
    const index = indexesOf(this.#options.keyspace()).find(dbIndex, name);
    return index !== undefined && (index.suspension !== null || index.schema.idleSecondsMax !== null);
  };

  #queriedNames(read: FoundCall): readonly QueriedIndex[] {
    if (!isTransaction(read)) return read.command.queriedIndex === undefined ? none : namesIn([read]);
    return namesIn(foundCalls(this.#options.commands, transactionOf(read.args)?.calls ?? []));
  }

  /** `followsWrites`: open writes of the same requester may create the index, or change many keys. */
  #isBehindForRead(read: FoundCall, followsWrites: boolean): boolean {
    const names = this.#queriedNames(read);
    return names.length > 0 && (followsWrites || names.some(this.#isBehindForQuery));
  }

  readonly #isBehindForQuery = ({ dbIndex, name }: QueriedIndex): boolean => {
    const keyspace = this.#options.keyspace();
    const index = indexesOf(keyspace).find(dbIndex, name);
    return (
      index !== undefined &&
      (index.isBuilding || index.backlogMs > indexingBacklogMsMax || hasFencedSlots(keyspace))
    );
  };

  #isBehindForWrite(write: Request): boolean {
    // The steps of migrations and cross-shard transactions hold locks that others wait for.
    if (write.command.internal === true && !isTransaction(write)) return false;
    this.#recordUse(write);
    return this.#mayChangeIndex(write) && this.#changesLateIndex(write);
  }

  /** False for most writes to keys that no index covers. Allocates nothing. */
  #mayChangeIndex(write: Request): boolean {
    if (!specifiesAllKeys(write.command)) return true;
    const indexes = indexesOf(this.#options.keyspace());
    const args = givenIn(write);
    const places = keysOf(write.command, args);
    for (let at = 0; at < places.length; at++)
      if (indexes.mayCover(argumentsOf(args)[places[at]!]!)) return true;
    return false;
  }

  #changesLateIndex(write: Request): boolean {
    return this.#changesIndex(
      write,
      (index, key) => this.#isFarBehind(index) || (index.isDelayed && this.#delaysFurther(write, index, key)),
    );
  }

  /** Whether the write would give the index another large document. Steady writes of that kind would keep all queries waiting. */
  #delaysFurther(
    { args }: Invocation,
    { dbIndex, isBuilding, unfinishedKey }: SearchIndex,
    key: string,
  ): boolean {
    if (isBuilding) return false;
    const storedBytes = this.#options.keyspace().db(dbIndex).peekStored(key, true)?.recordBytes ?? 0;
    return (
      key === unfinishedKey ||
      args.reduce((bytes, { length }) => bytes + length, storedBytes) > largeWriteBytes
    );
  }

  /** A TEMPORARY index must not be dropped while a command that may define it again is under way. */
  #recordUse(write: FoundCall): void {
    const { commands, keyspace } = this.#options;
    if (write.command.usesAllKeys === undefined && !isTransaction(write)) return;
    const calls = isTransaction(write)
      ? foundCalls(commands, transactionOf(write.args)?.calls ?? [])
      : [write];
    for (const { args, command, dbIndex } of calls) {
      const index =
        command.group === "search" ? indexesOf(keyspace()).find(dbIndex, args[1] ?? "") : undefined;
      if (index !== undefined) index.activity++;
    }
  }

  /** Whether all writes have to wait for the index. They never wait for a build or one long document, or for the changes that those have left. */
  readonly #isFarBehind = ({
    changedCount,
    hasLongWork,
    inheritedCount,
    msPerKey,
    suspension,
  }: SearchIndex): boolean =>
    !hasLongWork &&
    suspension === null &&
    (changedCount - inheritedCount + this.#admittedCount) * msPerKey > indexingBacklogMsMax;

  /** Whether a key of the write is covered by an index for which `test` holds. */
  #changesIndex({ args, command }: Invocation, test: (index: SearchIndex, key: string) => boolean): boolean {
    const { commands, keyspace } = this.#options;
    const indexes = indexesOf(keyspace());
    for (const key of keysTouched(commands, command, args)) if (indexes.someCovering(key, test)) return true;
    return false;
  }

  /** Those of the current keyspace, with the contents that they can start from. */
  #currentIndexes(): Indexes {
    const indexes = indexesOf(this.#options.keyspace());
    indexes.setStrict(this.#options.config.get("strict-redis-modules"));
    if (this.#indexes !== null && this.#indexes !== indexes) indexes.continueFrom(this.#indexes);
    this.#indexes = indexes;
    this.#options.indexFiles?.tick(indexes, this.#freeBytes);
    this.#options.temporaryIndexes?.follow(indexes.all);
    return indexes;
  }

  readonly #freeBytes = (): number => this.#memory.freeBytes(this.#options.keyspace());

  #continue(): void {
    const { clock, completenessChanged } = this.#options;
    const indexes = this.#currentIndexes();
    this.isActive = indexes.all.length > 0;
    this.#shortage.resume(indexes);
    let isDue = this.#memory.followOption(indexes) || indexes.all !== this.#checked;
    let isBuilding = false;
    for (const index of indexes.working) {
      // One that a query has brought up to date has to be accounted for too.
      isDue ||= canWork(index) || !hasWork(index);
      isBuilding ||= isBeingBuilt(index);
    }
    if (this.#timer === null && !this.#isStopped && isDue) this.#timer = clock.after(0, this.#step);
    this.#buildingSinceMs = isBuilding ? Math.min(this.#buildingSinceMs, clock.monotonicMs()) : Infinity;
    const isIncomplete = isBuilding && clock.monotonicMs() - this.#buildingSinceMs >= longBuildMs;
    if (isIncomplete !== this.isIncomplete) completenessChanged?.((this.isIncomplete = isIncomplete));
    if (!this.#isAwaited) return;
    this.#isAwaited = false;
    this.#options.offerHeld();
  }

  readonly #step = (): void => {
    const { clock, indexFiles, keyspace } = this.#options;
    const monotonicMs = (): number => clock.monotonicMs();
    const indexes = this.#currentIndexes();
    const postponed = this.#memory.postponed(indexes);
    const waiting = withOneLargeUpdate(
      [...indexes.working].filter((index) => canWork(index) && !postponed.includes(index)),
    );
    const delayed = waiting.filter(({ isDelayed }) => isDelayed);
    const startMs = monotonicMs();
    const untilMs = startMs + stepMs;
    const takeTurns = (work: (index: SearchIndex) => void): void => {
      for (let count = 0; count < waiting.length && monotonicMs() < untilMs; count++)
        work(waiting[this.#turn++ % waiting.length]!);
    };
    takeTurns((index) => index.advance(monotonicMs, untilMs, keysPerStepMax));
    // Graphs get the time that is left: no query waits for them.
    takeTurns((index) => index.maintainGraphs(monotonicMs, untilMs, graphChangesPerStepMax));
    this.#shortage.worked(indexes, monotonicMs() - startMs);
    this.#memory.check(keyspace());
    this.#checked = indexes.all;
    for (const index of indexes.working) if (!hasWork(index)) indexes.working.delete(index);
    indexFiles?.changed();
    // Before the held writes, which may start the next large document.
    if (delayed.some(({ isCurrent }) => isCurrent)) this.#options.runWaitingQueries?.();
    this.#timer = null;
    this.#continue();
  };
}

function namesIn(calls: readonly FoundCall[]): readonly QueriedIndex[] {
  return calls.flatMap(({ command, args, dbIndex }) => {
    const name = command.queriedIndex?.(args);
    return name === undefined ? [] : [{ dbIndex, name }];
  });
}

function withOneLargeUpdate(indexes: readonly SearchIndex[]): readonly SearchIndex[] {
  const bytesMax = indexes.reduce((most, { unfinishedBytes }) => Math.max(most, unfinishedBytes), 0);
  const largest = indexes.find(({ unfinishedBytes }) => unfinishedBytes === bytesMax);
  return indexes.filter((index) => index === largest || index.unfinishedBytes <= largeUpdateBytes);
}

function hasWork({ contents, hasKeysToIndex }: SearchIndex): boolean {
  return hasKeysToIndex || contents.graphBacklog > 0;
}

function canWork({ awaitsContents, contents, hasKeysToIndex }: SearchIndex): boolean {
  return (
    !awaitsContents && (hasKeysToIndex || (contents.graphBacklog > 0 && !contents.generations.isBeingSaved))
  );
}
