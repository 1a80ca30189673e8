// Replaying in a subcommand: on the real disk, with a progress line, and with garbage collected before it doubles the memory.

import { fullGC } from "bun:jsc";
import { allCommands } from "../../commands/all-commands.ts";
import { CommandTable } from "../../engine/table.ts";
import { systemClock } from "../../platform/system-clock.ts";
import { ReadOnlyDisk } from "../../storage/disk/read-only-disk.ts";
import { SystemDisk } from "../../storage/disk/system-disk.ts";
import { YoungGarbage } from "../import/young-garbage.ts";
import type { Progress } from "../progress.ts";
import { printable } from "../terminal.ts";
import type { ReplayContext } from "./replay.ts";
import { wrongTimeMs } from "../../base/problems.ts";

/** A downloaded object outlives the young collections while it is read, so full ones follow at this distance, for a tenth of the time at most. */
const betweenFullBytes = 48 * 1024 * 1024;
const fullTimeFactor = 10;

/** `totalBytes` is how many bytes are expected to pass. */
export function replayContext(scratch: string, progress: Progress, totalBytes: number): ReplayContext {
  const garbage = new YoungGarbage();
  let doneBytes = 0;
  const full = { dueBytes: betweenFullBytes, dueMs: 0 };
  // A shard may be replayed several times.
  const printed = new Set<string>();
  const printOnce = (line: string, print: (line: string) => void): void => {
    progress.clear();
    if (!printed.has(line)) print(printable(line));
    printed.add(line);
  };
  return {
    disk: new SystemDisk(),
    readOnlyDisk: new ReadOnlyDisk(),
    scratch,
    commands: new CommandTable(allCommands),
    passed: (sizeBytes) => {
      doneBytes += sizeBytes;
      garbage.passed(sizeBytes);
      if (doneBytes >= full.dueBytes && systemClock.monotonicMs() >= full.dueMs) {
        const startMs = systemClock.monotonicMs();
        fullGC();
        full.dueBytes = doneBytes + betweenFullBytes;
        full.dueMs = startMs + (systemClock.monotonicMs() - startMs) * fullTimeFactor;
      }
      progress.show(doneBytes, doneBytes <= totalBytes ? totalBytes : null);
    },
    discarded: () => void fullGC(),
    warn: (text) => printOnce(`warning: ${text}`, console.error),
    latestMs: systemClock.wallMs() + wrongTimeMs,
    inform: (text) => printOnce(text, console.log),
  };
}
