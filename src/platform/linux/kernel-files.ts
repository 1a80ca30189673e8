// What /proc and /sys say about this process and its machine. Any of these files may be missing, and none can be opened while the process is
// out of descriptors.

import { readFileSync, writeFileSync } from "node:fs";
import { basename } from "node:path";
import type { AddressSpaceLimit } from "../calls.ts";
import { pageBytes } from "../posix.ts";

/** Leads to the file that this process runs, also after that was renamed or removed. */
export const runningImage = "/proc/self/exe";

/** "" if the file cannot be read. */
export function textOf(path: string): string {
  try {
    return readFileSync(path, "latin1");
  } catch (error) {
    if (error instanceof Error && "syscall" in error) return "";
    throw error;
  }
}

/** The soft limit on open files in the text of /proc/<pid>/limits; null when there is none. */
export function openFilesIn(limits: string): number | null {
  const soft = /^Max open files\s+(\d+)/m.exec(limits)?.[1];
  return soft === undefined ? null : Number(soft);
}

/** See `ProcessCalls`; from the same text. */
export function addressSpaceLimitIn(limits: string): AddressSpaceLimit | null {
  const found = (["address space", "data size"] as const).flatMap((kind) => {
    const soft = new RegExp(`^Max ${kind}\\s+(\\d+)`, "m").exec(limits)?.[1];
    return soft === undefined ? [] : { kind, bytes: Number(soft) };
  });
  return found.toSorted((one, other) => one.bytes - other.bytes)[0] ?? null;
}

/** A KVM host stops the clock source `kvm-clock` together with its guest. */
export function isClockPausedWithMachine(): boolean {
  return textOf("/sys/devices/system/clocksource/clocksource0/current_clocksource").trim() === "kvm-clock";
}

/** See `ProcessCalls`. */
export function cpuTime(): { usedMs: number; waitedMs: number } | null {
  const text = textOf("/proc/self/schedstat");
  if (text === "") return null;
  const [usedNs = 0, waitedNs = 0] = text.split(" ").map(Number);
  return { usedMs: usedNs / 1e6, waitedMs: waitedNs / 1e6 };
}

/** See `MemoryCalls`. */
export function residentFileShare(): number {
  const { resident, shared } = residentPages();
  return resident > 0 ? shared / resident : 0;
}

/** See `MemoryGauge`. */
export function processBytes(): number | null {
  const { resident, shared } = residentPages();
  return resident > 0 ? (resident - shared) * pageBytes() : null;
}

/** All resident pages, and those that are backed by files. */
function residentPages(): { resident: number; shared: number } {
  const [, resident = 0, shared = 0] = textOf("/proc/self/statm").split(" ").map(Number);
  return { resident, shared };
}

/** See `ProcessCalls`. */
export function hugePagesMode(): string {
  return /\[(\w+)\]/.exec(textOf("/sys/kernel/mm/transparent_hugepage/enabled"))?.[1] ?? "";
}

/** A process that was started from `runningImage` is called `exe`. */
export function nameProcess(): void {
  const path = "/proc/self/comm";
  try {
    if (textOf(path) === `${basename(runningImage)}\n`) writeFileSync(path, basename(process.argv0));
  } catch (error) {
    // It works as well under any name.
    if (!(error instanceof Error)) throw error;
  }
}
