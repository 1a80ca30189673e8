// Replaying in a subcommand: on the real disk, with a progress line, and with garbage collected before it doubles the memory.

import { fullGC } from "bun:jsc";
import { allCommands } from "../../commands/all-commands.ts";
import { CommandTable } from "../../commands/table.ts";
import { ReadOnlyDisk } from "../../storage/disk/read-only-disk.ts";
import { SystemDisk } from "../../storage/disk/system-disk.ts";
import { YoungGarbage } from "../import/young-garbage.ts";
import { printable } from "../printable.ts";
import type { Progress } from "../progress.ts";
import type { ReplayContext } from "./replay.ts";

/** `totalBytes` is how many bytes are expected to pass. */
export function replayContext(scratch: string, progress: Progress, totalBytes: number): ReplayContext {
  const garbage = new YoungGarbage();
  let doneBytes = 0;
  return {
    disk: new SystemDisk(),
    readOnlyDisk: new ReadOnlyDisk(),
    scratch,
    commands: new CommandTable(allCommands),
    passed: (sizeBytes) => {
      doneBytes += sizeBytes;
      garbage.passed(sizeBytes);
      progress.show(doneBytes, doneBytes <= totalBytes ? totalBytes : null);
    },
    discarded: () => void fullGC(),
    warn: (text) => {
      progress.clear();
      console.error(printable(`warning: ${text}`));
    },
  };
}
