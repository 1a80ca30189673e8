// What a process may still allocate for its clients: the memory that its machine and its cgroups have left, less a reserve for Raft,
// snapshots, deletions and an operator's connection. It is measured and not counted, so nothing has to be given back, and garbage and other
// processes count too.
//
//   │ in use │ for more data │ for requests, commands and replies │ reserve │
//                            └────────────────── margin ────────────────────┘

import type { Clock } from "./clock.ts";

export interface SystemMemory {
  /** The memory of the machine, or the smallest limit of the process's cgroups. */
  readonly limitBytes: number;
  /** What the process can still get, including swap and what the kernel can reclaim. */
  readonly availableBytes: number;
}

/** Both give null if the figures are not known. */
export interface MemoryGauge {
  /** `nowMs` is the monotonic clock. */
  readonly systemMemory: (nowMs: number) => SystemMemory | null;
  /** The resident memory of this process that no file backs. */
  readonly processBytes: () => number | null;
}

export interface MemoryBudgetOptions {
  readonly clock: Pick<Clock, "monotonicMs">;
  readonly gauge: MemoryGauge;
  /** Frees all garbage at once. Unless `isUrgent`, the system may get the memory back only 100 ms later. */
  readonly collectGarbage: (isUrgent: boolean) => void;
  /** Stalls the process, so that the allocator returns the free parts of its partly used blocks to the system. */
  readonly returnFreeMemory?: () => void;
  /** Is told how much garbage a command may leave before that is collected, and `check` is called. */
  readonly limitGarbage?: (bytes: number) => void;
  /** `oom-protection`. */
  readonly isOn: () => boolean;
}

const megabyte = 1024 * 1024;
const marginBytesMin = 64 * megabyte;
const marginShare = 1 / 16;
const marginLimitShare = 1 / 7;
/** The margin counts the memory of other processes, which may be nodes too, until the sum is so many times this one's. */
const sharingFactor = 4;
/** The share of the margin that is the reserve. */
export const reserveShare: number = 1 / 3;
/** So much may be taken between two measurements, each of which takes 0.1 ms; or that share of what is left, if it is more. */
const creditBytesMax = 8 * megabyte;
const creditShare = 1 / 64;
/** Small allocations are added up to this, so that a process without memory does not measure after each. */
const recordedBytesMin = 256 * 1024;
/** The pause after a collection is so many times its duration. */
const pauseFactor = 3;
const urgentShare = 1 / 4;
/** With less than this share of the margin beyond the reserve, the process gives up what it can do without. */
const shortShare = 1 / 4;
const reliefIntervalMs = 20;
/** After a call of `returnFreeMemory` that has brought less than so much, the next one waits. */
const inVain = { bytes: 4 * megabyte, waitMs: 2000 } as const;

/** One for each process. */
export class MemoryBudget {
  /** These are as of the last `measure`. The limit is Infinity while it is not known, and with `oom-protection no`. */
  limitBytes = Infinity;
  availableBytes = Infinity;
  marginBytes = 0;
  processBytes = 0;
  /** What requests in flight take now, and will free. Whoever holds them keeps it up to date. */
  transientBytes = 0;
  readonly gauge: MemoryGauge;
  readonly #options: MemoryBudgetOptions;
  /** What may be taken without a measurement. */
  #creditBytes = 0;
  #recordedBytes = 0;
  #nextCollectionMs = -Infinity;
  #nextReturnMs = -Infinity;
  readonly #reliefs = new Set<(expectedBytes: number) => void>();
  /** Infinity while it runs. */
  #nextReliefMs = -Infinity;
  /** The least `usedReserveShare` since the last collection. */
  #collectedShare = -Infinity;

  constructor(options: MemoryBudgetOptions) {
    this.#options = options;
    this.gauge = options.gauge;
  }

  /** What is left beyond the reserve, as of the last `measure`. Negative while the reserve is in use. */
  get spareBytes(): number {
    return this.availableBytes - this.marginBytes * reserveShare;
  }

  /** Whether `bytes` more may be allocated now. Later calls know of them only once they have been written to. */
  take(bytes: number): boolean {
    this.#creditBytes -= bytes;
    return this.#creditBytes >= 0 || this.#takeMeasured(bytes);
  }

  /** As `take`, for memory that will be allocated in any case. */
  expect(bytes: number): void {
    if (bytes < recordedBytesMin) this.record(bytes);
    else if (!this.take(bytes)) this.#relieve(bytes);
  }

  /** For memory that has been allocated already. */
  record(bytes: number): void {
    this.#recordedBytes += bytes;
    if (this.#recordedBytes < recordedBytesMin) return;
    this.#creditBytes -= this.#recordedBytes;
    this.#recordedBytes = 0;
    this.take(0);
  }

  /** Little is left beyond the reserve, as of the last `measure`. */
  get isShort(): boolean {
    return this.spareBytes < this.marginBytes * shortShare;
  }

  /**
   * `relieve` is called while the memory `isShort` and more is wanted, which may be within any command. It is also called with the size of
   * an `expect` that does not fit; otherwise that size is 0. The result ends the calls.
   */
  onShortage(relieve: (expectedBytes: number) => void): () => void {
    this.#reliefs.add(relieve);
    return () => void this.#reliefs.delete(relieve);
  }

  /** Measures, and frees all garbage if the process is using its reserve. */
  check(): void {
    this.#takeMeasured(0);
  }

  /** How much of the reserve is in use, as of the last `measure`: up to 0 if none, 1 if all. */
  get usedReserveShare(): number {
    return this.usedReserveShareAfter(0);
  }

  /** The same, once `bytes` more have been allocated. */
  usedReserveShareAfter(bytes: number): number {
    return this.availableBytes === Infinity
      ? -Infinity
      : (bytes - this.spareBytes) / (this.marginBytes * reserveShare);
  }

  /** A process that is out of file descriptors keeps its last figures. */
  measure(): void {
    if (!this.#options.isOn()) this.limitBytes = this.availableBytes = Infinity;
    else this.#adopt(this.gauge.systemMemory(this.#options.clock.monotonicMs()));
    this.#collectedShare = Math.min(this.#collectedShare, this.usedReserveShare);
    this.#creditBytes = Math.min(
      this.spareBytes / 4,
      Math.max(creditBytesMax, this.#finiteSpareBytes * creditShare),
    );
    this.#options.limitGarbage?.(Math.max(this.spareBytes / 4, (this.marginBytes * reserveShare) / 8));
  }

  /** Protection may be turned on later, so a process without a limit measures too. */
  get #finiteSpareBytes(): number {
    return this.availableBytes === Infinity ? 0 : this.spareBytes;
  }

  /** Frees all garbage at once, and measures. */
  collectGarbage(isUrgent: boolean = false): void {
    const { clock, collectGarbage } = this.#options;
    const startedMs = clock.monotonicMs();
    collectGarbage(isUrgent);
    const endedMs = clock.monotonicMs();
    this.#nextCollectionMs = endedMs + (endedMs - startedMs) * pauseFactor;
    this.measure();
    if (isUrgent && this.isShort && endedMs >= this.#nextReturnMs) this.#returnFreeMemory();
    this.#collectedShare = this.usedReserveShare;
  }

  #returnFreeMemory(): void {
    const { clock, returnFreeMemory } = this.#options;
    if (returnFreeMemory === undefined) return;
    const { processBytes } = this;
    returnFreeMemory();
    this.measure();
    if (processBytes - this.processBytes < inVain.bytes)
      this.#nextReturnMs = clock.monotonicMs() + inVain.waitMs;
  }

  /**
   * As `collectGarbage`, if the process has grown by a quarter of its reserve since the last time. Returns whether it has collected. With
   * `keepsPause`, it does not during the pause after a collection.
   */
  collectIfGrown(keepsPause: boolean = false): boolean {
    if (keepsPause && this.#options.clock.monotonicMs() < this.#nextCollectionMs) return false;
    const hasGrown = this.usedReserveShare > this.#collectedShare + urgentShare;
    if (hasGrown) this.collectGarbage(true);
    return hasGrown;
  }

  #takeMeasured(bytes: number): boolean {
    this.measure();
    const mayHelp = bytes > this.spareBytes && bytes < this.spareBytes + this.processBytes;
    if (mayHelp && this.#mayCollect) this.collectGarbage(true);
    if (this.isShort) this.#relieve(0);
    if (bytes > this.spareBytes) return false;
    this.#creditBytes = Math.min(this.#creditBytes, (this.spareBytes - bytes) / 4);
    return true;
  }

  #relieve(expectedBytes: number): void {
    const { clock } = this.#options;
    const isUrgent = expectedBytes > 0 || this.usedReserveShare > urgentShare;
    const isDue = isUrgent || clock.monotonicMs() >= this.#nextReliefMs;
    if (!isDue || this.#nextReliefMs === Infinity) return;
    this.#nextReliefMs = Infinity;
    for (const relieve of this.#reliefs) relieve(expectedBytes);
    this.#nextReliefMs = clock.monotonicMs() + reliefIntervalMs;
  }

  /** The pause ends early if the reserve goes on shrinking. */
  get #mayCollect(): boolean {
    const isShrinking = this.usedReserveShare > Math.max(0, this.#collectedShare) + urgentShare;
    return isShrinking || this.#options.clock.monotonicMs() >= this.#nextCollectionMs;
  }

  #adopt(system: SystemMemory | null): void {
    if (system === null) return;
    const { limitBytes, availableBytes } = system;
    const processBytes = this.gauge.processBytes() ?? this.processBytes;
    const usedBytes = Math.min(
      Math.max(processBytes, limitBytes - availableBytes),
      sharingFactor * processBytes,
    );
    this.limitBytes = limitBytes;
    this.availableBytes = availableBytes;
    this.processBytes = processBytes;
    this.marginBytes = Math.min(limitBytes * marginLimitShare, marginBytesMin + usedBytes * marginShare);
  }
}

/** For a process whose memory is not measured. */
export const unlimitedMemory: MemoryBudget = new MemoryBudget({
  clock: { monotonicMs: (): number => 0 },
  gauge: { systemMemory: (): null => null, processBytes: (): null => null },
  collectGarbage: (): void => undefined,
  isOn: (): boolean => false,
});
