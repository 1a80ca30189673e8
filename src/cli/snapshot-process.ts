// The process beside the server that makes its snapshots: this program once more, with a subcommand of its own. The server
// hands it a task and hears how it ended; they share nothing but files. However it ends, the server's own files are
// untouched: what it writes counts only after the server has read it back.
//
// It runs at the lowest priority and rests half of the time, unless the log grows too fast. It ends when the server does: one
// that was left alone would write for nobody, into a directory that may have another server by then.

import { messageOf } from "../base/message-of.ts";
import { allCommands } from "../commands/all-commands.ts";
import { CommandTable } from "../engine/table.ts";
import { ConfigError, damagedExitStatus, startExitStatus, usageExitStatus } from "../config/config-error.ts";
import { makeSnapshot, type SnapshotTask } from "../node/snapshots/snapshot-maker.ts";
import type {
  SnapshotFailure,
  SnapshotJob,
  SnapshotResult,
  SnapshotWorker,
} from "../node/snapshots/snapshot-worker.ts";
import { systemClock } from "../platform/system-clock.ts";
import { DiskError } from "../storage/disk/disk.ts";
import { isDamage, StorageError } from "../storage/errors.ts";
import { ReadOnlyDisk } from "../storage/disk/read-only-disk.ts";
import { SystemDisk } from "../storage/disk/system-disk.ts";
import { lowerPriority } from "./lower-priority.ts";
import { selfCommand } from "./self-command.ts";
import { useTemporaryTier } from "../node/tier/temporary-tier.ts";

export const makeSnapshotCommand = "make-snapshot";
/** So long it works at least before it rests. */
const stretchMs = 4;

type Child = Bun.Subprocess<"ignore", "pipe", "pipe">;

/** Starts a process for each snapshot. One that cannot be started has failed like one that ends too early. */
export const snapshotProcesses: SnapshotWorker = {
  make(task: SnapshotTask, done: (result: SnapshotResult) => void): SnapshotJob {
    let isCancelled = false;
    const end = (result: SnapshotResult): void => {
      if (!isCancelled) done(result);
    };
    const child = started(task);
    if (typeof child === "string") systemClock.endOfTurn(() => end(failure(child)));
    else void outcomeOf(child).then(end, (error) => end(failure(messageOf(error))));
    return {
      cancel: () => {
        isCancelled = true;
        if (typeof child !== "string") child.kill("SIGKILL");
      },
    };
  },
};

/** The process, or why there is none: the system is out of processes, open files or memory. */
function started(task: SnapshotTask): Child | string {
  try {
    const command = selfCommand([makeSnapshotCommand, JSON.stringify(task)]);
    return Bun.spawn({ ...command, stdin: "ignore", stdout: "pipe", stderr: "pipe" });
  } catch (error) {
    return `could not start the snapshot process: ${messageOf(error)}`;
  }
}

async function outcomeOf(child: Child): Promise<SnapshotResult> {
  const [answer, complaint] = await Promise.all([
    new Response(child.stdout).text(),
    new Response(child.stderr).text(),
  ]);
  const status = await child.exited;
  const size = /^(\d+) (\d+)\n$/.exec(answer);
  if (status === 0 && size !== null) return { sizeBytes: Number(size[1]), checksum: Number(size[2]) };
  const end = child.signalCode === null ? `status ${status}` : child.signalCode;
  return {
    ...failure(complaint.trim() || `the snapshot process exited with ${end}`),
    foundDamage: status === damagedExitStatus,
  };
}

function failure(error: string): SnapshotFailure {
  return { error, foundDamage: false };
}

/** The subcommand: makes one snapshot and prints its size and checksum. */
export async function runSnapshotProcess(args: readonly string[]): Promise<number> {
  const parent = process.ppid;
  const task = taskOf(args[0] ?? "");
  if (!task.isUrgent) lowerPriority();
  if (task.tier != null)
    useTemporaryTier(task.tier, (error) => {
      console.error(error.message);
      process.exit(startExitStatus);
    });
  try {
    // Without mapping the log: the node shortens segments that it has removed.
    const steps = makeSnapshot(new SystemDisk(), new CommandTable(allCommands), task, new ReadOnlyDisk());
    let startedMs = systemClock.monotonicMs();
    for (;;) {
      const step = steps.next();
      if (step.done === true) {
        process.stdout.write(`${step.value.sizeBytes} ${step.value.checksum}\n`);
        return 0;
      }
      if (process.ppid !== parent) return 1;
      if (!task.isUrgent) startedMs = await rest(startedMs);
    }
  } catch (error) {
    if (!(error instanceof DiskError || error instanceof StorageError)) throw error;
    console.error(error instanceof StorageError ? error.finding : messageOf(error));
    return isDamage(error) ? damagedExitStatus : startExitStatus;
  }
}

/** Sleeps as long as it has worked since `startedMs`, if that is worth it: disk and caches are the server's too. */
async function rest(startedMs: number): Promise<number> {
  const workedMs = systemClock.monotonicMs() - startedMs;
  if (workedMs < stretchMs) return startedMs;
  await new Promise<void>((resolve) => void systemClock.after(workedMs, resolve));
  return systemClock.monotonicMs();
}

/** Only the server writes tasks, so they are not taken apart further. */
function taskOf(text: string): SnapshotTask {
  try {
    return JSON.parse(text);
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
    throw new ConfigError(
      "BAD_ARGUMENTS",
      `vlot ${makeSnapshotCommand} is for internal use by the server`,
      usageExitStatus,
    );
  }
}
