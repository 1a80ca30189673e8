// Keeps search indexes within the memory that the process really has left (base/memory-budget.ts). The limits of index-memory.ts are
// computed from sizes, and know nothing of other programs, clients or garbage.
//
// An index can be built again, so it gives way to everything else: it is suspended if it grows while memory is short, or if the node is
// about to be killed. The node builds it again when it has clearly more memory than the index had then.

import type { Clock } from "../../base/clock.ts";
import type { MemoryBudget } from "../../base/memory-budget.ts";
import type { Indexes } from "../../search/indexes.ts";
import type { SearchIndex } from "../../search/search-index.ts";
import { harmlessBytes, lackOfMemory, toSuspend } from "./index-memory.ts";

export interface IndexShortageOptions {
  readonly clock: Pick<Clock, "monotonicMs">;
  readonly memoryBudget: MemoryBudget;
}

/** The last time that an index did not fit. */
interface Failure {
  readonly atMs: number;
  /** The size of the index, and the keys of its database. */
  readonly bytes: number;
  readonly keyCount: number;
}

/** While memory is short, the indexes may grow by this share of what is still available, and always by one step of a large index. */
const growthShare = 1 / 8;
const growthBytesMin = 1024 * 1024;
/** Clients are closed and forks are released before this share of the reserve is in use. Beyond it, complete indexes are suspended too. */
const lastReserveShare = 1 / 2;
/** A new attempt needs the earlier size of the index, and this share of the margin. */
const addedMarginShare = 1 / 2;
/**
 * An index can take much more than its size. So an attempt that begins with about the same memory as the last one waits for so long, and
 * only in case the last one has met a passing shortage.
 */
const repeatMs = 5 * 60_000;
const checkIntervalMs = 1000;
/** While memory is short, an index with more changed keys drops their names, and compares all keys later. */
const changedKeysMax = 20_000;
/** About the most that indexing allocates, with its garbage. */
const bytesPerMs = 1024 * 1024;

/** One for each member. */
export class IndexShortage {
  readonly #options: IndexShortageOptions;
  readonly #failures = new WeakMap<SearchIndex, Failure>();
  /** What was left beyond the reserve when an index was last resumed. */
  readonly #resumedSpareBytes = new WeakMap<SearchIndex, number>();
  /** The least size of the indexes since memory has become short; Infinity while it is not. */
  #shortAtBytes = Infinity;
  /** Infinity while no index waits for memory. */
  #nextCheckMs = Infinity;

  constructor(options: IndexShortageOptions) {
    this.#options = options;
  }

  /** To be called after each step of indexing. */
  worked(indexes: Indexes, tookMs: number): void {
    this.#options.memoryBudget.record(tookMs * bytesPerMs);
    this.relieve(indexes, 0);
  }

  /** Frees memory if that is necessary, before `expectedBytes` are allocated. It may be called within any command. O(indexes). */
  relieve(indexes: Indexes, expectedBytes: number): void {
    const { clock, memoryBudget } = this.#options;
    if (!memoryBudget.isShort) this.#shortAtBytes = Infinity;
    if (!memoryBudget.isShort && expectedBytes === 0) return;
    for (const index of indexes.all) if (index.changedCount > changedKeysMax) index.rebuild();
    if (this.#lacksMemory(indexes, expectedBytes)) memoryBudget.collectIfGrown();
    while (this.#lacksMemory(indexes, expectedBytes)) {
      const index = toSuspend(indexes.all);
      if (index === undefined) return;
      const atMs = clock.monotonicMs();
      const bytes = index.bytes + index.unfinishedBytes;
      this.#failures.set(index, { atMs, bytes, keyCount: Math.max(1, index.keyCount) });
      this.#nextCheckMs = atMs + checkIntervalMs;
      index.suspend(lackOfMemory);
      // The next step logs it.
      indexes.working.add(index);
      memoryBudget.collectGarbage(true);
    }
  }

  /** To be called periodically. Builds one suspended index again if there is memory for it, and no other is being built. */
  resume(indexes: Indexes): void {
    const { clock, memoryBudget } = this.#options;
    if (this.#nextCheckMs === Infinity || clock.monotonicMs() < this.#nextCheckMs) return;
    const suspended = indexes.all.filter(({ suspension }) => suspension === lackOfMemory);
    this.#nextCheckMs = suspended.length === 0 ? Infinity : clock.monotonicMs() + checkIntervalMs;
    if (indexes.all.some(({ isBuilding }) => isBuilding)) return;
    memoryBudget.measure();
    const index = suspended.find((each) => this.#mayFit(each));
    if (index === undefined) return;
    this.#resumedSpareBytes.set(index, memoryBudget.spareBytes);
    index.rebuild();
    indexes.working.add(index);
  }

  #lacksMemory({ all }: Indexes, expectedBytes: number): boolean {
    const { memoryBudget } = this.#options;
    const bytes = all.reduce((sum, index) => sum + index.bytes + index.unfinishedBytes, 0);
    this.#shortAtBytes = memoryBudget.isShort ? Math.min(this.#shortAtBytes, bytes) : Infinity;
    if (bytes - this.#shortAtBytes > Math.max(growthBytesMin, memoryBudget.availableBytes * growthShare))
      return true;
    return bytes > harmlessBytes && memoryBudget.usedReserveShareAfter(expectedBytes) > lastReserveShare;
  }

  #mayFit(index: SearchIndex): boolean {
    const { clock, memoryBudget } = this.#options;
    const { marginBytes, spareBytes } = memoryBudget;
    const { atMs, bytes, keyCount } = this.#failures.get(index)!;
    const isRecent = clock.monotonicMs() - atMs < repeatMs;
    const hadBytes = Math.max(bytes, isRecent ? (this.#resumedSpareBytes.get(index) ?? 0) : 0);
    return spareBytes >= hadBytes * Math.min(1, index.keyCount / keyCount) + marginBytes * addedMarginShare;
  }
}
