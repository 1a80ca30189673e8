// The memory that the process uses, for INFO and for garbage collection.

import { fullGC, gcAndSweep } from "bun:jsc";
import { bytesLeftBehind } from "../../keyspace/left-behind.ts";
import { platform } from "../../platform/platform.ts";
import { OldGarbage, PromotedGarbage } from "./old-garbage.ts";
import { collectYoungGarbage } from "./young-garbage.ts";

/** Bytes. */
export interface MemoryUsage {
  /** Objects, and the texts and buffers that belong to them. While the data grow it lags behind by up to a third; garbage counts. */
  readonly used: number;
  /** Resident set size. */
  readonly rss: number;
  /** The part of that which is mapped files: the executable's code and the log. */
  readonly files: number;
}

/** Where a server learns of its memory. */
export interface Memory {
  /** As {@link memoryUsage}. */
  usage(mappedBytes: number): MemoryUsage;
  /** As {@link collectGarbage}. */
  collect(sweeps?: boolean): void;
  /** As {@link collectYoungGarbage}, and collects all garbage if many objects have survived. */
  collectYoung(): void;
  /** Collects all garbage if removed keys have left enough of it among the `heapBytes` that are in use outside of blocks. */
  collectOld(heapBytes: number): void;
}

const returnMs = 100;

const oldGarbage = new OldGarbage();
const promotedGarbage = new PromotedGarbage();
let lastKnown: MemoryUsage = { used: 0, rss: 0, files: 0 };

/**
 * `mappedBytes` are those of memory-mapped files, which the runtime counts as buffers. Asking the system opens a file, so the last answer is
 * reused if the process may open no more.
 */
export function memoryUsage(mappedBytes: number): MemoryUsage {
  try {
    // Not heapUsed, which reflects a newly mapped file or many new strings only after the next collection.
    const { external, heapTotal, rss } = process.memoryUsage();
    const files = Math.floor(rss * platform.residentFileShare());
    // The runtime goes on counting files that are not mapped any more; the system does not.
    const used = Math.min(heapTotal + Math.max(0, external - mappedBytes), rss - files);
    lastKnown = { used, rss, files };
  } catch (error) {
    if (!isSystemError(error)) throw error;
  }
  return lastKnown;
}

/**
 * Collects all garbage. Nothing else runs meanwhile: 0.1 s for 300 MB of large collections. `Bun.gc(true)` takes twice as long, as it throws
 * away compiled code, too; `Bun.gc(false)` frees nothing in an idle process. With `sweeps` it takes longer, and frees the memory of dead
 * strings at once, which a busy process otherwise does much later.
 */
export function collectGarbage(sweeps = false): void {
  if (sweeps) gcAndSweep();
  else fullGC();
}

/** Collects all garbage, and returns its memory to the system at once. After `collectGarbage`, the allocator keeps it for another 100 ms. */
export function returnGarbage(): void {
  Bun.gc(true);
}

/**
 * The allocator returns the free parts of partly used blocks only while the main thread sleeps, about 1 MB in a millisecond. A process that
 * is never idle would keep them: loading a list of 60 MB from a snapshot leaves as much again.
 */
export function returnFreeMemory(): void {
  Bun.sleepSync(returnMs);
}

/** The runtime's figures agree with each other only right after a collection. */
function hasPromotedGarbage(): boolean {
  try {
    const { external, heapUsed } = process.memoryUsage();
    return promotedGarbage.takeTurn(heapUsed - external);
  } catch (error) {
    if (!isSystemError(error)) throw error;
    return false;
  }
}

function isSystemError(error: unknown): boolean {
  return error instanceof Error && "syscall" in error;
}

/** That of this process. */
export const processMemory: Memory = {
  usage: memoryUsage,
  collect: collectGarbage,
  collectYoung(): void {
    if (collectYoungGarbage() && hasPromotedGarbage()) collectGarbage();
  },
  collectOld(heapBytes: number): void {
    if (oldGarbage.takeTurn(bytesLeftBehind(), heapBytes)) collectGarbage();
  },
};
