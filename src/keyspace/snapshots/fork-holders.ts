// The jobs of one node that hold forks of a keyspace while commands change it: snapshots, queries, cursors and slot migrations.
//
// No allowance covers the copies that are made for them, because each replica has other jobs. So when those copies leave the node without
// memory, the jobs give way: they release their forks, even within a command, and fail or start over. The command cannot notice that.

import { type MemoryBudget, unlimitedMemory } from "../../base/memory-budget.ts";
import { beforeNextCopy, cancelBeforeNextCopy } from "../../values/pages/before-copy.ts";
import { pageGrowth } from "../../values/pages/page.ts";
import type { Keyspace } from "../keyspace.ts";

export interface ForkHolder {
  /** Releases the forks. It is called at most once, and mostly within a command, so anything else has to follow later. */
  giveWay(): void;
  /** The job itself is running, and cannot give way now. */
  isRunning?(): boolean;
  /** The memory that giving way would free beside the old values. */
  ownBytes?(): number;
}

/** The figures at the start of a hold. */
interface Start {
  readonly copiedBytes: number;
  readonly reserveShareMax: number;
}

/**
 * A job gives way shortly before the memory reserve is used, because scripts are refused and clients are closed then. These are shares of
 * the reserve: what is still left before it at that point, and by how much the process has grown at least since the start of the job.
 */
const leftShare = 1 / 2;
const grownShareMin = 1 / 4;
/** To end a job for which less was copied would not help. */
const copiedBytesMin = 2 * 1024 * 1024;

const byKeyspace = new WeakMap<Keyspace, ForkHolders>();

/** Has the jobs that hold forks of `keyspace` from now on give way when `memory` runs out. Without this call they never do. */
export function limitForks(keyspace: Keyspace, memory: MemoryBudget): void {
  if (memory !== unlimitedMemory) byKeyspace.set(keyspace, new ForkHolders(keyspace, memory));
}

/** To be called when a job takes its forks. Call the result when the job has released them; further calls do nothing. */
export function holdForks(keyspace: Keyspace, holder: ForkHolder): () => void {
  return byKeyspace.get(keyspace)?.add(holder) ?? ((): void => undefined);
}

class ForkHolders {
  readonly #keyspace: Keyspace;
  readonly #memory: MemoryBudget;
  readonly #holders = new Map<ForkHolder, Start>();
  /** Null without holders, so that the budget does not keep a keyspace that was replaced. */
  #stopWatching: (() => void) | null = null;
  /** What is about to be allocated. */
  #expectedBytes = 0;

  constructor(keyspace: Keyspace, memory: MemoryBudget) {
    this.#keyspace = keyspace;
    this.#memory = memory;
  }

  add(holder: ForkHolder): () => void {
    const reserveShareMax = Math.max(-leftShare, this.#memory.usedReserveShare + grownShareMin);
    this.#holders.set(holder, { copiedBytes: pageGrowth.copiedBytes, reserveShareMax });
    this.#stopWatching ??= this.#memory.onShortage((expectedBytes) => {
      this.#expectedBytes = expectedBytes;
      beforeNextCopy(this.#relieve);
    });
    return () => this.#remove(holder);
  }

  #remove(holder: ForkHolder): void {
    if (!this.#holders.delete(holder) || this.#holders.size > 0) return;
    this.#stopWatching!();
    this.#stopWatching = null;
    cancelBeforeNextCopy(this.#relieve);
  }

  readonly #relieve = (): void => {
    let costly = this.#costly();
    if (costly.length > 0 && this.#memory.collectIfGrown()) costly = this.#costly();
    if (costly.length === 0) return;
    for (const holder of costly) this.#remove(holder);
    this.#keyspace.freeKeptAtOnce(() => costly.forEach((holder) => holder.giveWay()));
    this.#memory.collectGarbage(true);
  };

  /** Those that have to give way. Jobs can share old values, so each is blamed for the copies of all. */
  #costly(): ForkHolder[] {
    const reserveShare = this.#memory.usedReserveShareAfter(this.#expectedBytes);
    const bytes = this.#keyspace.keptBytes + pageGrowth.copiedBytes + this.#expectedBytes;
    const costly: ForkHolder[] = [];
    for (const [holder, { copiedBytes, reserveShareMax }] of this.#holders) {
      if (reserveShare <= reserveShareMax || holder.isRunning?.() === true) continue;
      if (bytes - copiedBytes + (holder.ownBytes?.() ?? 0) >= copiedBytesMin) costly.push(holder);
    }
    return costly;
  }
}
