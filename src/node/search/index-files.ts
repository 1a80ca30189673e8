// Decides when a node's indexes are saved, and lets them start from their files after a restart.
//
// A file names the log entry at which it was written. Once that entry is applied again, the index takes the file's contents and builds from
// there, by the versions of the keys. A file whose entry is not in this node's log may have versions that were given to other changes
// since, and is not used.

import type { Clock, Timer } from "../../base/clock.ts";
import type { MemoryBudget } from "../../base/memory-budget.ts";
import type { Logger } from "../../base/logger.ts";
import { type RunningTask, startTask, type Task } from "../../base/task.ts";
import type { IndexContents } from "../../search/index-contents.ts";
import { IndexFileError, type IndexFileHead } from "../../search/index-file.ts";
import type { Indexes } from "../../search/indexes.ts";
import type { SearchIndex } from "../../search/search-index.ts";
import type { NodeFiles } from "../../storage/data-directory.ts";
import { type Disk, DiskError } from "../../storage/disk/disk.ts";
import type { DiskSpace } from "../snapshots/disk-space.ts";
import type { Replica } from "../replica/replica.ts";
import { fileNameOf, IndexStore } from "./index-store.ts";
import { escapedBytes } from "../../base/byte-strings.ts";
import { describedName } from "../../search/index-names.ts";

export interface IndexFilesOptions {
  readonly clock: Clock;
  readonly disk: Disk;
  readonly logger: Logger;
  readonly memoryBudget: MemoryBudget;
  readonly files: Pick<NodeFiles, "identity" | "indexesPath" | "log">;
  readonly member: {
    readonly isLoading: boolean;
    readonly replica: Pick<Replica, "isDiskFull" | "stateMachine">;
    readonly space: Pick<DiskSpace, "marginBytes" | "slackBytes">;
  };
  /** For simulations. */
  readonly indexFilePace?: IndexFilePace | undefined;
  /** To be called when an index may have work again. */
  readonly wake: () => void;
}

interface IndexFilePace {
  /** An index with fewer changes since its last file is not saved. */
  readonly changesMin: number;
  readonly checkMs: number;
  /** Between two files of one index, if it is quiet and if it is not. After a failure, no file is written for the longer time. */
  readonly quietIntervalMs: number;
  readonly busyIntervalMs: number;
}

interface Loaded {
  readonly head: IndexFileHead;
  readonly contents: IndexContents;
}

/** An index is saved when this share of its documents has changed, and no more change; or at `busyShare` in any case. */
const quietShare = 0.01;
const busyShare = 0.1;
const usualPace: IndexFilePace = {
  changesMin: 1000,
  checkMs: 1000,
  quietIntervalMs: 10_000,
  busyIntervalMs: 60_000,
};

const noMemory = "there is no memory for it";

/** One for each member. */
export class IndexFiles {
  readonly #options: IndexFilesOptions;
  readonly #pace: IndexFilePace;
  readonly #store: IndexStore;
  /** Files that were there at the start, and that no index has asked for. */
  readonly #unclaimed: Set<string>;
  /** By the name of the index: its file, or null until that has been read. */
  readonly #claimed = new Map<string, Loaded | null>();
  readonly #states = new WeakMap<SearchIndex, { savedCount: number; seenCount: number; savedMs: number }>();
  #indexes: Indexes | null = null;
  #freeBytes = (): number => 0;
  #known: readonly SearchIndex[] = [];
  #task: RunningTask | null = null;
  #timer: Timer | null = null;
  #failedMs = -Infinity;
  #isStopped = false;

  constructor(options: IndexFilesOptions) {
    this.#options = options;
    this.#pace = options.indexFilePace ?? usualPace;
    this.#store = new IndexStore({ ...options, directory: options.files.indexesPath });
    this.#unclaimed = new Set(this.#store.names);
  }

  /** Whether `tick` has work even if no index is defined. */
  get hasFiles(): boolean {
    return this.#store.names.size > 0;
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
    this.#task?.cancel();
    this.#store.close();
  }

  /** To be called before the indexes do any work, and periodically. `freeBytes` tells how much more memory they may take. */
  tick(indexes: Indexes, freeBytes: () => number): void {
    const { isLoading, replica } = this.#options.member;
    if (this.#isStopped) return;
    this.#indexes = indexes;
    this.#freeBytes = freeBytes;
    if (indexes.all !== this.#known || (!isLoading && this.#unclaimed.size > 0))
      this.#follow(indexes.all, isLoading);
    for (const [name, loaded] of this.#claimed) this.#offer(name, loaded);
    if ((replica.isDiskFull || this.#spareBytes < 0) && this.#claimed.size === 0) this.#makeSpace();
  }

  /** To be called when an index has done work. */
  changed(): void {
    if (!this.#isStopped) this.#timer ??= this.#options.clock.after(this.#pace.checkMs, this.#check);
  }

  /** To be called when memory is short. Drops the contents that are being read, or wait for the replay of the log. */
  giveWay(): void {
    const { memoryBudget } = this.#options;
    if (this.#claimed.size === 0) return;
    if (memoryBudget.collectIfGrown() && !memoryBudget.isShort) return;
    this.#task?.cancel();
    this.#task = null;
    for (const name of this.#claimed.keys()) this.#discard(name, noMemory);
    memoryBudget.collectGarbage(true);
  }

  #follow(all: readonly SearchIndex[], isLoading: boolean): void {
    const store = this.#store;
    this.#known = all;
    if (store.names.size === 0) return;
    const wanted = new Set<string>();
    for (const { name } of all) {
      const fileName = fileNameOf(name);
      wanted.add(fileName);
      if (this.#unclaimed.delete(fileName)) this.#claimed.set(name, null);
    }
    if (!isLoading) {
      this.#unclaimed.clear();
      for (const name of store.names) if (!wanted.has(name)) store.remove(name);
    }
    if (this.#claimed.size > 0) this.#run(this.#loadAll());
  }

  /** While the log is replayed, an index of that name may be dropped, created and altered. */
  #offer(name: string, loaded: Loaded | null): void {
    const { files, member } = this.#options;
    const index = this.#indexes!.named(name);
    const { appliedIndex } = member.replica.stateMachine;
    if (index !== undefined) index.awaitsContents = true;
    if (loaded === null) return;
    const { definition, index: at, term } = loaded.head;
    if (at > appliedIndex && (member.isLoading || at <= files.log.lastIndex)) return;
    if (at > appliedIndex || (at >= files.log.firstIndex - 1 && files.log.termAt(at) !== term))
      return this.#discard(name, "its log entry is not in this node's log");
    if (index?.definition !== definition) return this.#discard(name, "the index has been changed since");
    this.#claimed.delete(name);
    index.startFrom(loaded.contents);
    this.#indexes!.working.add(index);
    this.#options.logger.notice(
      `Loaded the search index ${quoted(name)} from its file, as of log index ${at}`,
    );
    this.#options.wake();
  }

  #discard(name: string, why: string): void {
    const index = this.#indexes!.named(name);
    this.#claimed.delete(name);
    this.#store.remove(fileNameOf(name));
    if (index?.awaitsContents === true) {
      index.startFrom(index.contents);
      this.#indexes!.working.add(index);
    }
    this.#options.logger.notice(`The file of the search index ${quoted(name)} is not used, because ${why}`);
    this.#options.wake();
  }

  *#loadAll(): Task<void> {
    // Names that are claimed meanwhile are visited too.
    for (const [name, known] of this.#claimed) {
      if (known !== null) continue;
      const heads: IndexFileHead[] = [];
      const accept = (head: IndexFileHead, sizeBytes: number): void => {
        if (head.owner !== this.#owner || head.name !== name)
          throw new IndexFileError("it belongs to another node or index");
        const waitingBytes = [...this.#claimed.values()].reduce(
          (sum, each) => sum + (each?.contents.bytes ?? 0),
          0,
        );
        if (waitingBytes + sizeBytes > this.#freeBytes())
          throw new IndexFileError("it exceeds the memory limit of indexes");
        if (!this.#options.memoryBudget.take(sizeBytes)) throw new IndexFileError(noMemory);
        heads.push(head);
      };
      try {
        const contents = yield* this.#store.load(fileNameOf(name), accept);
        this.#claimed.set(name, { head: heads[0]!, contents });
        this.#options.wake();
      } catch (error) {
        if (!(error instanceof IndexFileError || error instanceof DiskError)) throw error;
        this.#discard(name, error instanceof DiskError ? `it cannot be read (${error.code})` : error.message);
      }
    }
  }

  readonly #check = (): void => {
    const { clock, member } = this.#options;
    const { busyIntervalMs, changesMin, quietIntervalMs } = this.#pace;
    const nowMs = clock.monotonicMs();
    const mayWrite =
      !member.isLoading && !member.replica.isDiskFull && nowMs - this.#failedMs >= busyIntervalMs;
    const due: SearchIndex[] = [];
    this.#timer = null;
    for (const index of this.#known) {
      const state = this.#states.get(index) ?? { savedCount: 0, seenCount: 0, savedMs: -Infinity };
      const isQuiet = state.seenCount === index.changeCount;
      const countMin = (share: number): number => Math.max(changesMin, share * index.contents.keys.size);
      const unsavedCount = index.changeCount - state.savedCount;
      state.seenCount = index.changeCount;
      this.#states.set(index, state);
      if (unsavedCount < countMin(quietShare) || index.suspension !== null) continue;
      this.changed();
      if (index.isBuilding || !(isQuiet || unsavedCount >= countMin(busyShare))) continue;
      if (mayWrite && nowMs - state.savedMs >= (isQuiet ? quietIntervalMs : busyIntervalMs)) due.push(index);
    }
    if (due.length > 0 && this.#claimed.size === 0) this.#run(this.#saveAll(due));
  };

  *#saveAll(due: readonly SearchIndex[]): Task<void> {
    const { clock, files, logger, member } = this.#options;
    for (const index of due) {
      const { name, definition } = index;
      const { appliedIndex, appliedTerm, isWithinEntry } = member.replica.stateMachine;
      if (this.#indexes!.named(name) !== index || index.suspension !== null) continue;
      if (index.unfinishedKey !== null || index.contents.bytes > this.#spareBytes) continue;
      const head = {
        owner: this.#owner,
        name,
        definition,
        index: appliedIndex + Number(isWithinEntry),
        term: appliedTerm,
      };
      const state = this.#states.get(index)!;
      const savedCount = index.changeCount;
      try {
        yield* this.#store.save(index.contents, head);
        Object.assign(state, { savedCount, savedMs: clock.monotonicMs() });
        if (this.#indexes!.named(name) === undefined) this.#store.remove(fileNameOf(name));
      } catch (error) {
        if (!(error instanceof DiskError)) throw error;
        this.#failedMs = clock.monotonicMs();
        return logger.warning(
          `Could not save the search index ${quoted(name)} in ${files.indexesPath}: ${error.code}. No data are lost, but it will take longer to build after a restart.`,
        );
      } finally {
        this.#options.wake();
      }
    }
  }

  /** The disk space that the files may take before the data would need it. */
  get #spareBytes(): number {
    const { marginBytes, slackBytes } = this.#options.member.space;
    return slackBytes - marginBytes;
  }

  /** The log needs the space more. */
  #makeSpace(): void {
    this.#failedMs = this.#options.clock.monotonicMs();
    this.#task?.cancel();
    this.#task = null;
    if (!this.hasFiles) return;
    for (const name of this.#store.names) this.#store.remove(name);
    for (const index of this.#known) this.#states.delete(index);
    this.#unclaimed.clear();
    this.changed();
  }

  /** Does nothing while another task runs. */
  #run(task: Task<void>): void {
    if (this.#task !== null) return;
    let hasEnded = false;
    const ended = (): void => {
      hasEnded = true;
      this.#task = null;
    };
    const running = startTask(thenCall(task, ended));
    if (!hasEnded) this.#task = running;
  }

  get #owner(): string {
    const { clusterId, nodeId } = this.#options.files.identity;
    return `${clusterId} ${nodeId}`;
  }
}

function* thenCall(task: Task<void>, ended: () => void): Task<void> {
  yield* task;
  ended();
}

function quoted(name: string): string {
  return `"${escapedBytes(describedName(name), 128)}"`;
}
