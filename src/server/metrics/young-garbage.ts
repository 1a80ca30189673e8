// Collects what the last commands have left behind before the runtime does. That waits until the garbage is a good part of all memory in
// use, data included: gigabytes at last, each page of which the system has to give first. A young collection looks at little else than
// new objects, of which hardly any live, and what it frees is used again at once.
//
// Measured with a million keys of 100 bytes and pipelines of 16: 9 % less processor time a SET, 7 % less a GET, and a fifth less memory in
// use between two full collections.

import { edenGC, fullGC } from "bun:jsc";
import { recordCollection, setCommandGarbageCollector } from "../../base/command-garbage.ts";

/** Processor time between two collections, each of which takes a millisecond or two. */
const workMsMin = 50;
/** They take no more than one part in so many of the processor time, however long one lasts. */
const workShare = 50;

/** Processor time of this process at which the next one is due. */
let dueMs = workMsMin;

/** During a command, a full collection is due when the heap has grown by this much, and by this share of the resident memory. */
const commandGrowth = { bytesMin: 32 * 1024 * 1024, share: 0.25 } as const;
/** The heap's smallest size during the running command, since its last full collection. */
let commandHeapBytes = 0;

// Both the engines and the garbage collector exist once in a process, however many nodes it runs.
setCommandGarbageCollector(collectWithinCommand);

/** To be called now and then; does nothing in a process that has hardly worked since. */
export function collectYoungGarbage(): void {
  const startedMs = workedMs();
  if (startedMs < dueMs) return;
  edenGC();
  recordCollection();
  const endedMs = workedMs();
  dueMs = endedMs + Math.max(workMsMin, (endedMs - startedMs) * workShare);
}

/**
 * No timer fires while a command runs, so the script engine and the budget ask for this. What is in use during a young collection, such as the value
 * that a loop has written last, is freed only by a full one.
 */
function collectWithinCommand(isSameRun: boolean): void {
  const heapBytes = edenGC();
  if (!isSameRun || heapBytes < commandHeapBytes) commandHeapBytes = heapBytes;
  const grownBytes = heapBytes - commandHeapBytes;
  if (grownBytes >= commandGrowth.bytesMin && grownBytes >= process.memoryUsage.rss() * commandGrowth.share) {
    commandHeapBytes = fullGC();
  }
}

function workedMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
}
