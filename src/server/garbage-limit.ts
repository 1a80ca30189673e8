// Keeps the runtime's garbage in proportion to maxmemory, or to the data, and within the memory that is left. Garbage does not count towards the limit, but it takes the machine's memory,
// and left to itself the runtime lets it grow as large as the data. A cache at its limit produces it as fast as it is written to.
//
// A collection stalls the node: 10 ms with ten million strings, 0.1 s with a million elements in large collections.

import type { Clock } from "../base/clock.ts";
import type { Config } from "../config/config.ts";

/** As in node/space/memory-space.ts. */
export interface GarbageSpace {
  readonly processBytes: number;
  readonly garbageBytesMax: number;
}

export interface GarbageLimitOptions {
  readonly clock: Pick<Clock, "monotonicMs">;
  /** The lower of maxmemory and a share of tier-memory; 0 for no limit. */
  readonly limitBytes: () => number;
  readonly dataBytes: () => number;
  /** Bytes of removed values and closed clients that only a collection frees, since the start. */
  readonly removedBytes: () => number;
  /** Null on a gateway, and on a node without a cluster. */
  readonly space: () => GarbageSpace | null;
  /** Collects all garbage. `isShort`: the machine needs the memory back. */
  readonly collect: (isShort: boolean) => void;
  /** Collects young garbage, if that is due. */
  readonly collectYoung: () => void;
}

/** Large arguments are young garbage at hundreds of MB a second, too much to wait for the next round of housekeeping. */
const youngIntervalMs = 10;
/** Garbage is collected when it is this share of maxmemory, or without that as large as the data, and at least so many bytes. */
const garbageShare = 0.25;
const garbageBytesMin = 16 * 1024 * 1024;
/** The pause after a collection is so many times its duration. */
const pauseFactor = 20;
/** With so many times that garbage the shorter pause applies: slower writes are better than running out of memory. */
const urgentFactor = 4;
const urgentPauseFactor = 3;

/** A tier replaces its values far more often than eviction does, so its garbage is mostly at the urgent limit. */
const tierShare = 0.25;

/** One for each server. */
export class GarbageLimit {
  readonly #options: GarbageLimitOptions;
  /** `removedBytes` at the last collection, when that ended, and how long it took. */
  #collectedBytes = 0;
  #endedMs = 0;
  #tookMs = 0;
  #youngDueMs = 0;
  /** The smallest size of the process since the last collection. */
  #processBytesMin = Infinity;

  constructor(options: GarbageLimitOptions) {
    this.#options = options;
  }

  /** Collects garbage if there is enough. Cheap otherwise: to be called after each turn of applying the log. */
  check(): void {
    const { clock, collect, collectYoung, removedBytes } = this.#options;
    const startedMs = clock.monotonicMs();
    if (startedMs >= this.#youngDueMs) {
      this.#youngDueMs = startedMs + youngIntervalMs;
      collectYoung();
    }
    const garbageBytes = removedBytes() - this.#collectedBytes;
    const spaceExcess = this.#excessOfSpace(garbageBytes);
    const excess = Math.max(spaceExcess, this.#excessOfLimit(garbageBytes));
    if (excess < 1) return;
    if (startedMs - this.#endedMs < this.#tookMs * (excess < urgentFactor ? pauseFactor : urgentPauseFactor))
      return;
    collect(spaceExcess >= 1);
    this.#processBytesMin = Infinity;
    this.#collectedBytes = removedBytes();
    this.#endedMs = clock.monotonicMs();
    this.#tookMs = this.#endedMs - startedMs;
  }

  /** The garbage as a multiple of what maxmemory or the size of the data allows. */
  #excessOfLimit(garbageBytes: number): number {
    if (garbageBytes < garbageBytesMin) return 0;
    const { dataBytes, limitBytes } = this.#options;
    const allowedBytes = limitBytes() === 0 ? dataBytes() : limitBytes() * garbageShare;
    return garbageBytes / Math.max(allowedBytes, garbageBytesMin);
  }

  /** The same for what the machine has left, so that garbage gets no write refused. Any growth of the process may be garbage. */
  #excessOfSpace(garbageBytes: number): number {
    const space = this.#options.space();
    if (space === null || space.garbageBytesMax === Infinity) return 0;
    this.#processBytesMin = Math.min(this.#processBytesMin, space.processBytes);
    return Math.max(garbageBytes, space.processBytes - this.#processBytesMin) / space.garbageBytesMax;
  }
}

/** For `GarbageLimitOptions.limitBytes`. */
export function memoryLimitOf(config: Config): () => number {
  const [dataBytesMax, tierBytes] = [config.watch("maxmemory"), config.watch("tier-memory")];
  const ofTier = (): number => tierBytes() * tierShare;
  return () => Math.min(dataBytesMax() || ofTier(), ofTier() || dataBytesMax());
}
